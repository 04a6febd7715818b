package io.sinkron.spring.cache;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * Tells which fields the application keeps out of JSON on purpose. In doubt, a field counts as excluded, because a put
 * may be refused only for a certain loss. Annotations are recognized by name, since the application may lack Jackson.
 * Thread-safe.
 */
@NullMarked
final class ExcludedFields {
    /** With these annotations on a class, the application itself decides what the JSON contains. */
    private static final Set<String> OWN_FORM = Set.of("JsonAutoDetect", "JsonFilter", "JsonSerialize");

    private final Function<Class<?>, JacksonCodec.ClassSettings> settings;
    private final Map<Place, List<Field>> remaining = new ConcurrentHashMap<>();
    private final Map<Field, Boolean> customized = new ConcurrentHashMap<>();

    private record Place(Class<?> type, @Nullable Field holder) {}

    /** @param settings returns what the application's mapper has configured for a class */
    ExcludedFields(Function<Class<?>, JacksonCodec.ClassSettings> settings) {
        this.settings = settings;
    }

    /**
     * Returns the fields of a class that are not excluded.
     *
     * @param holder the field that has the object or its collection; null for the value itself
     */
    List<Field> remaining(Class<?> type, @Nullable Field holder) {
        return remaining.computeIfAbsent(
                new Place(type, holder),
                first -> ValueFields.of(type).stream()
                        .filter(field -> DirectCalls.mayBeWritten(field) && !isExcluded(type, field, holder))
                        .toList());
    }

    /**
     * Generated fields and back references count as excluded too. Jackson restores a back reference only when it reads
     * the parent, so a copy of the child lacks it.
     */
    private boolean isExcluded(Class<?> type, Field field, @Nullable Field holder) {
        List<Annotation> own = annotations(type, field);
        List<Annotation> ofClass = annotations(sources(type));
        List<String> names = new ArrayList<>(List.of(field.getName()));
        own.stream()
                .filter(found -> name(found).equals("JsonProperty"))
                .forEach(found -> names.add(String.valueOf(AnnotationUtils.getValue(found))));
        return field.getName().contains("$")
                || has(own, Set.of("JsonIgnore", "JsonBackReference", "JacksonInject"))
                || own.stream()
                        .anyMatch(found -> found.annotationType().getName().equals("java.beans.Transient"))
                || has(ofClass, OWN_FORM)
                || has(annotations(members(type)), Set.of("JsonValue"))
                || has(annotations(sources(field.getType())), Set.of("JsonIgnoreType"))
                || settings.apply(field.getType()).isIgnored()
                || isAmong(names, settings.apply(type).ignoredProperties())
                || omits(ofClass, names)
                || (holder != null && omits(annotations(holder.getDeclaringClass(), holder), names));
    }

    /** Returns whether a field's annotations may leave out parts of its content, or write it in their own way. */
    boolean isCustomized(Field field) {
        return customized.computeIfAbsent(
                field,
                first -> annotations(field.getDeclaringClass(), field).stream()
                        .map(ExcludedFields::name)
                        .anyMatch(name -> name.startsWith("Json") && !name.equals("JsonProperty")));
    }

    private static boolean omits(List<Annotation> annotations, List<String> names) {
        return annotations.stream()
                .anyMatch(found -> AnnotationUtils.getValue(found) instanceof String[] listed
                        && name(found)
                                .equals(
                                        isAmong(names, List.of(listed))
                                                ? "JsonIgnoreProperties"
                                                : "JsonIncludeProperties"));
    }

    private static boolean isAmong(List<String> names, Collection<String> others) {
        return names.stream().anyMatch(name -> others.stream().anyMatch(other -> isSameProperty(other, name)));
    }

    /**
     * Compares the names of fields, accessors or properties, whatever their prefix or naming strategy. The first name may
     * end with the {@code $module} that Kotlin appends to an internal property's accessors.
     */
    private static boolean isSameProperty(String one, String other) {
        String name = plain(other);
        return plain(one).equals(name) || (!name.isEmpty() && plain(one).startsWith(name + "$"));
    }

    private static String plain(String name) {
        return name.replaceFirst("^(get|set|is)(Is)?(?=[A-Z_])", "")
                .replaceAll("[-_.]", "")
                .toLowerCase(Locale.ROOT);
    }

    /** Returns a class, its supertypes and their mix-ins, any of which may have its annotations. */
    private Stream<Class<?>> sources(Class<?> type) {
        return supertypes(type)
                .flatMap(at -> Stream.concat(
                        Stream.of(at), supertypes(settings.apply(at).mixIn())))
                .filter(at -> !ValueFields.isOfJdk(at));
    }

    private static Stream<Class<?>> supertypes(@Nullable Class<?> type) {
        return type == null
                ? Stream.empty()
                : Stream.of(
                                Stream.<Class<?>>of(type),
                                supertypes(type.getSuperclass()),
                                Stream.of(type.getInterfaces()).flatMap(ExcludedFields::supertypes))
                        .flatMap(Function.identity());
    }

    private Stream<AnnotatedElement> members(Class<?> type) {
        return sources(type)
                .flatMap(at -> Stream.<AnnotatedElement>concat(
                        Stream.of(at.getDeclaredFields()), Stream.of(at.getDeclaredMethods())));
    }

    /** Returns the annotations of a field and its accessors. */
    private List<Annotation> annotations(Class<?> type, Field field) {
        return annotations(members(type)
                .filter(member -> member.getAnnotations().length > 0
                        && isSameProperty(((Member) member).getName(), field.getName())));
    }

    /** Includes the annotations of annotations, as Jackson does for a bundle. */
    private static List<Annotation> annotations(Stream<? extends AnnotatedElement> elements) {
        return elements.flatMap(element -> MergedAnnotations.from(element).stream())
                .<Annotation>map(MergedAnnotation::synthesize)
                .toList();
    }

    private static boolean has(List<Annotation> annotations, Set<String> names) {
        return annotations.stream().map(ExcludedFields::name).anyMatch(names::contains);
    }

    private static String name(Annotation annotation) {
        return annotation.annotationType().getSimpleName();
    }
}
