package io.sinkron.spring;

import java.io.File;
import java.io.FileNotFoundException;
import java.net.URL;
import java.security.CodeSource;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.Environment;
import org.springframework.util.ResourceUtils;

/** The way in which the application has been started. It decides whether a node may run alone and in memory. */
@NullMarked
enum Stage {
    /** A run for class data sharing, which exits before the application serves anything. */
    TRAINING,
    TEST,
    /** A build tool or an IDE runs the classes of a project. */
    DEVELOPMENT,
    /** Any other start, such as that of a jar or an image. */
    PRODUCTION;

    private static final List<String> TEST_FRAMEWORKS =
            List.of("org.junit.", "org.testng.", "org.springframework.test.");
    private static final List<String> BUILD_FILES = List.of("pom.xml", "build.gradle", "build.gradle.kts");

    static boolean isTraining() {
        return "onRefresh".equalsIgnoreCase(SpringProperties.getProperty("spring.context.exit"));
    }

    /** Derives the stage from the classes on this thread's stack, so call it on the thread that starts the application. */
    static Stage of(Environment environment) {
        if (isTraining()) {
            return TRAINING;
        }
        List<? extends Class<?>> callers = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.map(StackWalker.StackFrame::getDeclaringClass)
                        .distinct()
                        .toList());
        if (callers.stream().anyMatch(type -> TEST_FRAMEWORKS.stream().anyMatch(type.getName()::startsWith))) {
            return TEST;
        }
        // Some platforms build a project, and then run its class folder.
        CloudPlatform platform = CloudPlatform.getActive(environment);
        boolean isHosted = platform != null && platform != CloudPlatform.NONE;
        return !isHosted && callers.stream().anyMatch(Stage::isInProject) ? DEVELOPMENT : PRODUCTION;
    }

    /** Whether a class comes from a folder within a project. The folders of an unpacked archive don't count. */
    private static boolean isInProject(Class<?> type) {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        URL location = source == null ? null : source.getLocation();
        if (location == null
                || !ResourceUtils.isFileURL(location)
                || location.getPath().endsWith("-INF/classes/")) {
            return false;
        }
        File classes;
        try {
            classes = ResourceUtils.getFile(location);
        } catch (FileNotFoundException notAFile) {
            return false;
        }
        return classes.isDirectory()
                && Stream.iterate(classes.getParentFile(), Objects::nonNull, File::getParentFile)
                        .anyMatch(folder -> BUILD_FILES.stream().anyMatch(name -> new File(folder, name).isFile()));
    }
}
