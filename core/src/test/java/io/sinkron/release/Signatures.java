package io.sinkron.release;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.Target;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes all that a program in another package can rely on in a type, one line for each fact. */
final class Signatures {
    private static final int ACCESS = Modifier.PUBLIC | Modifier.PROTECTED;

    private Signatures() {}

    static SortedSet<String> of(Class<?> type) {
        SortedSet<String> lines = new TreeSet<>();
        lines.add("is " + modifiers(type.getModifiers(), Modifier.STATIC) + kind(type)
                + variables(type.getTypeParameters()));
        addSupertypes(type, lines);
        if (isExtensible(type)) {
            lines.add("can be extended");
        }
        if (lambdaMethod(type).isPresent()) {
            lines.add("can be a lambda");
        }
        if (type.isAnnotation()) {
            addUse(type, lines);
        }
        for (Class<?> owner = type; owner != null && !isOfJdk(owner); owner = owner.getSuperclass()) {
            Stream.concat(Arrays.stream(owner.getFields()), Arrays.stream(owner.getDeclaredFields()))
                    .filter(Signatures::isVisible)
                    .forEach(field -> lines.add(line(field)));
        }
        executables(type).forEach(executable -> lines.add(line(executable)));
        return lines;
    }

    /** Returns the visible constructors and methods. Of the JDK's methods only the abstract ones count, as the rest differs from JDK to JDK. */
    private static List<Executable> executables(Class<?> type) {
        List<Executable> all = new ArrayList<>(List.of(type.getDeclaredConstructors()));
        all.addAll(List.of(type.getMethods()));
        Map<String, Method> nearest = new LinkedHashMap<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Method method : owner.getDeclaredMethods()) {
                nearest.putIfAbsent(method.getName() + Arrays.toString(method.getParameterTypes()), method);
            }
        }
        nearest.values().stream()
                .filter(method -> Modifier.isProtected(method.getModifiers()))
                .forEach(all::add);
        return all.stream()
                .filter(member -> isVisible(member) && !isOfObject(member))
                .filter(member -> !isOfJdk(member.getDeclaringClass()) || Modifier.isAbstract(member.getModifiers()))
                .toList();
    }

    /** Returns the method that a lambda of this type implements. */
    private static Optional<Method> lambdaMethod(Class<?> type) {
        if (!type.isInterface() || type.isSealed() || type.isAnnotation()) {
            return Optional.empty();
        }
        List<Method> open = Arrays.stream(type.getMethods())
                .filter(method -> Modifier.isAbstract(method.getModifiers()) && !isOfObject(method))
                .toList();
        return open.size() == 1 ? Optional.of(open.get(0)) : Optional.empty();
    }

    static boolean isVisible(Class<?> type) {
        return (type.getModifiers() & ACCESS) != 0;
    }

    private static boolean isVisible(Member member) {
        return (member.getModifiers() & ACCESS) != 0;
    }

    private static String line(Executable member) {
        String parameters = names(Arrays.stream(member.getGenericParameterTypes()), ", ");
        String checked = names(Arrays.stream(member.getGenericExceptionTypes()).filter(Signatures::isChecked), ", ");
        String rest = "(" + (member.isVarArgs() ? parameters.replaceAll("\\[]$", "...") : parameters) + ")"
                + (checked.isEmpty() ? "" : " throws " + checked);
        String variables = member.getTypeParameters().length == 0 ? "" : variables(member.getTypeParameters()) + " ";
        if (member instanceof Method method) {
            int shown = Modifier.STATIC | Modifier.FINAL | (method.getDefaultValue() == null ? Modifier.ABSTRACT : 0);
            return modifiers(method.getModifiers(), shown) + variables + name(method.getGenericReturnType()) + " "
                    + method.getName() + rest;
        }
        boolean isAbstract = Modifier.isAbstract(member.getDeclaringClass().getModifiers());
        return modifiers(member.getModifiers(), 0) + variables + (isAbstract ? "super" : "new") + rest;
    }

    private static String line(Field field) {
        return modifiers(field.getModifiers(), Modifier.STATIC | Modifier.FINAL) + name(field.getGenericType()) + " "
                + field.getName();
    }

    /** Adds where an annotation may stand, how long it is kept, and what its elements are if a program omits them. */
    private static void addUse(Class<?> type, SortedSet<String> lines) {
        Target target = type.getAnnotation(Target.class);
        for (ElementType place : target == null ? ElementType.values() : target.value()) {
            lines.add("stands on " + place);
        }
        Optional.ofNullable(type.getAnnotation(Retention.class))
                .ifPresent(kept -> lines.add("is kept in " + kept.value()));
        for (Method element : type.getDeclaredMethods()) {
            if (element.getDefaultValue() != null) {
                lines.add("default of " + element.getName() + " is "
                        + Arrays.deepToString(new Object[] {element.getDefaultValue()}));
            }
        }
    }

    private static boolean isExtensible(Class<?> type) {
        Constructor<?>[] constructors = type.getDeclaredConstructors();
        return !type.isSealed()
                && !Modifier.isFinal(type.getModifiers())
                && (type.isInterface() || Arrays.stream(constructors).anyMatch(Signatures::isVisible));
    }

    private static void addSupertypes(Class<?> type, SortedSet<String> lines) {
        Stream.concat(Stream.ofNullable(type.getGenericSuperclass()), Arrays.stream(type.getGenericInterfaces()))
                .filter(parent -> !parent.equals(Object.class))
                .forEach(parent -> {
                    Class<?> raw =
                            (Class<?>) (parent instanceof ParameterizedType generic ? generic.getRawType() : parent);
                    if (isVisible(raw)) {
                        lines.add("extends " + name(parent));
                    }
                    if (!isOfJdk(raw) || Throwable.class.isAssignableFrom(raw)) {
                        addSupertypes(raw, lines);
                    }
                });
    }

    private static boolean isOfJdk(Class<?> type) {
        return type.getName().startsWith("java.");
    }

    /** Returns whether every object has this method, so that its override may come and go. */
    private static boolean isOfObject(Executable member) {
        return Arrays.stream(Object.class.getMethods())
                .anyMatch(method -> method.getName().equals(member.getName())
                        && Arrays.equals(method.getParameterTypes(), member.getParameterTypes()));
    }

    private static boolean isChecked(Type thrown) {
        return !(thrown instanceof Class<?> type
                && (RuntimeException.class.isAssignableFrom(type) || Error.class.isAssignableFrom(type)));
    }

    private static String kind(Class<?> type) {
        if (type.isInterface()) {
            return type.isAnnotation() ? "annotation" : "interface";
        }
        return "class";
    }

    /** Returns these modifiers, each followed by a space. Public is the rule and isn't written. */
    private static String modifiers(int all, int shown) {
        String words = Modifier.toString(all & (shown | Modifier.PROTECTED));
        return words.isEmpty() ? "" : words + " ";
    }

    private static String variables(TypeVariable<?>[] variables) {
        return variables.length == 0
                ? ""
                : Arrays.stream(variables)
                        .map(variable ->
                                variable.getName() + " extends " + names(Arrays.stream(variable.getBounds()), " & "))
                        .map(variable -> variable.replaceAll(" extends Object$", ""))
                        .collect(Collectors.joining(", ", "<", ">"));
    }

    private static String names(Stream<Type> types, String separator) {
        return types.map(Signatures::name).collect(Collectors.joining(separator));
    }

    private static String name(Type type) {
        return type.getTypeName()
                .replaceAll("\\b(java\\.lang|java\\.util|java\\.time|java\\.util\\.concurrent)\\.(?=[A-Z])", "");
    }
}
