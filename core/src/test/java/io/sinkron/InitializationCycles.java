package io.sinkron;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaStaticInitializer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds classes whose initializations need each other (JLS 12.4.2). Two threads that first use two such classes at the
 * same time wait for each other forever, and no interrupt or timeout ends that. The usual cause is a constant in an
 * interface with default methods, whose value is an instance of a subtype.
 */
final class InitializationCycles {
    private InitializationCycles() {}

    static List<List<String>> in(Iterable<JavaClass> classes) {
        FileGraph needs = new FileGraph();
        for (JavaClass type : classes) {
            type.getStaticInitializer().ifPresent(code -> follow(type, code, new HashSet<>(), needs));
            if (!type.isInterface() && !isUsedByOneInitializerOnly(type)) {
                type.getRawSuperclass().ifPresent(parent -> needs.add(type.getName(), parent.getName()));
                type.getAllRawInterfaces().stream()
                        .filter(InitializationCycles::hasDefaultMethod)
                        .forEach(parent -> needs.add(type.getName(), parent.getName()));
            }
        }
        return needs.circles();
    }

    /** Adds the classes that this code initializes, directly or through its calls. */
    private static void follow(JavaClass from, JavaCodeUnit code, Set<JavaCodeUnit> seen, FileGraph needs) {
        if (!seen.add(code)) {
            return;
        }
        for (JavaAccess<?> access : code.getAccessesFromSelf()) {
            access.getTarget().resolveMember().ifPresent(member -> {
                if (initializesItsClass(member)) {
                    needs.add(from.getName(), member.getOwner().getName());
                }
                if (member instanceof JavaCodeUnit called) {
                    follow(from, called, seen, needs);
                }
            });
        }
    }

    /** No second thread can begin with such a class, for example with the body of an enum constant. */
    private static boolean isUsedByOneInitializerOnly(JavaClass type) {
        List<JavaCodeUnit> users = type.getMembers().stream()
                .filter(InitializationCycles::initializesItsClass)
                .flatMap(member -> member.getAccessesToSelf().stream())
                .map(JavaAccess::getOrigin)
                .distinct()
                .toList();
        return users.size() == 1 && users.get(0) instanceof JavaStaticInitializer;
    }

    private static boolean initializesItsClass(JavaMember member) {
        return member instanceof JavaConstructor || member.getModifiers().contains(JavaModifier.STATIC);
    }

    private static boolean hasDefaultMethod(JavaClass type) {
        return type.getMethods().stream()
                .map(JavaMember::getModifiers)
                .anyMatch(modifiers ->
                        !modifiers.contains(JavaModifier.ABSTRACT) && !modifiers.contains(JavaModifier.STATIC));
    }
}
