package io.sinkron.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class SurfaceTest {
    @Test
    void aMemberThatMovesToAnotherTypeIsAChange() {
        List<String> listed = List.of("A", "  void m()", "B");
        assertEquals(List.of(), Surface.changes(listed, listed));
        assertEquals(
                List.of("- A: void m()", "+ B: void m()", "+ C"),
                Surface.changes(listed, List.of("A", "B", "  void m()", "C")));
    }
}
