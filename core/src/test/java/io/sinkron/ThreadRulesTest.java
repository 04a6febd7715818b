package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ThreadRulesTest {
    @Test
    void waitsAndInterruptsAreSafe() throws IOException {
        ThreadRules.assertKeptExcept(
                "Interrupter calls Thread.interrupt",
                "Waits calls CompletableFuture.get",
                "Waits calls CompletableFuture.join");
    }

    @Test
    void noServingThreadWaitsForTheLoggingBackend() throws IOException {
        ThreadRules.assertLoggingNeverBlocksExcept(
                "BackupFormat calls Thread.<init>",
                "Log calls LoggerFactory.getLogger",
                "LogWriter calls LoggerFactory.getLogger",
                "LogWriter calls Thread.<init>",
                "LoopThread calls Thread.<init>", // Loop marks it
                "MessageHandler calls LoggerFactory.getLogger");
    }

    @Test
    void callsAndMethodReferencesAreFound() throws IOException {
        Consumer<Thread> call = new Consumer<>() {
            @Override
            public void accept(Thread other) {
                Thread.currentThread().interrupt();
                other.interrupt();
            }
        };
        Function<Thread, List<Runnable>> references = new Function<>() {
            @Override
            public List<Runnable> apply(Thread other) {
                return List.of(other::interrupt, new CompletableFuture<>()::join);
            }
        };
        assertEquals(Set.of("Thread.interrupt"), forbiddenCalls(call));
        assertEquals(Set.of("Thread.interrupt", "CompletableFuture.join"), forbiddenCalls(references));
    }

    private static Set<String> forbiddenCalls(Object code) throws IOException {
        String file = "/" + code.getClass().getName().replace('.', '/') + ".class";
        try (InputStream in = code.getClass().getResourceAsStream(file)) {
            return ThreadRules.forbiddenCalls(in.readAllBytes());
        }
    }
}
