package io.sinkron.spring;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.beans.PropertyDescriptor;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ResolvableType;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.impl.SetterlessProperty;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedConstructor;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.AnnotationIntrospectorPair;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Makes a mapper read the JSON that Jackson 2 wrote, as well as its own. Stored messages and cache values don't say
 * which version wrote them. With its own defaults, Jackson 3 refuses some of the older ones, and silently drops
 * properties of others.
 */
@NullMarked
final class Jackson2Formats {
    private Jackson2Formats() {}

    /** Returns a copy of a mapper that is only for reading. */
    static JsonMapper acceptedBy(JsonMapper own) {
        DeserializationConfig config = own.deserializationConfig();
        boolean hasOldDefaults = own.isEnabled(MapperFeature.USE_GETTERS_AS_SETTERS);
        JsonMapper lenient = own.rebuild()
                .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS, MapperFeature.USE_GETTERS_AS_SETTERS)
                // Spring Boot 3 found these names with a module, but spring.jackson.use-jackson2-defaults ignores them.
                .enable(MapperFeature.DETECT_PARAMETER_NAMES)
                .constructorDetector(config.getConstructorDetector()
                        .withAllowImplicitWithDefaultConstructor(!hasOldDefaults
                                && config.getConstructorDetector().allowImplicitWithDefaultConstructor()))
                .annotationIntrospector(AnnotationIntrospectorPair.create(
                        AnnotationIntrospectorPair.create(new EnumNames(), config.getAnnotationIntrospector()),
                        new DefaultConstructors()))
                .build();
        JsonMapper withOldNames = lenient.rebuild()
                .disable(MapperFeature.FIX_FIELD_NAME_UPPER_CASE_PREFIX)
                .annotationIntrospector(
                        AnnotationIntrospectorPair.create(config.getAnnotationIntrospector(), new AccessorNames()))
                .build();
        SimpleModule module = new SimpleModule("sinkron-jackson2")
                .setDeserializerModifier(new Properties(withOldNames, hasOldDefaults));
        return lenient.rebuild().addModule(module).build();
    }

    /** Accepts the name of an enum constant, where Jackson 3 expects its {@code toString()}. */
    private static final class EnumNames extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public void findEnumAliases(
                MapperConfig<?> config, AnnotatedClass type, Enum<?>[] constants, String[][] aliases) {
            for (int i = 0; i < constants.length; i++) {
                if (!constants[i].name().equals(constants[i].toString())) {
                    aliases[i] = ObjectUtils.addObjectToArray(aliases[i], constants[i].name());
                }
            }
        }
    }

    /**
     * Prefers a default constructor, with which a missing property keeps the initial value of its field. Jackson 3's
     * choice stays if another constructor has an annotated parameter, or one for a property without a setter. A
     * constructor with a single parameter stays too, because it may take the whole value.
     */
    private static final class DefaultConstructors extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public JsonCreator.@Nullable Mode findCreatorAnnotation(MapperConfig<?> config, Annotated member) {
            if (!(member instanceof AnnotatedConstructor constructor) || constructor.getParameterCount() == 0) {
                return null;
            }
            Class<?> type = constructor.getDeclaringClass();
            List<Constructor<?>> all = List.of(type.getDeclaredConstructors());
            boolean isNeeded = type.isRecord()
                    || KotlinDetector.isKotlinType(type)
                    || all.stream().allMatch(each -> each.getParameterCount() > 0);
            if (!isNeeded && constructor.getParameterCount() == 1) {
                return takesJsonValue(constructor.getAnnotated()) ? JsonCreator.Mode.DELEGATING : null;
            }
            isNeeded |= all.stream()
                    .flatMap(each -> Stream.of(each.getParameters()))
                    .anyMatch(each -> each.getAnnotations().length > 0 || isReadOnly(type, each.getName()));
            return isNeeded ? null : JsonCreator.Mode.DISABLED;
        }

        /** Jackson 3 would expect an object if the parameter has the name of a property. */
        private static boolean takesJsonValue(Constructor<?> constructor) {
            Class<?> type = constructor.getDeclaringClass();
            List<AccessibleObject> members = Stream.of(
                            type.getDeclaredFields(), type.getDeclaredMethods(), type.getDeclaredConstructors())
                    .<AccessibleObject>flatMap(Stream::of)
                    .toList();
            return Stream.of(type.getConstructors())
                            .filter(each -> each.getParameterCount() == 1)
                            .toList()
                            .equals(List.of(constructor))
                    && members.stream().anyMatch(each -> each.isAnnotationPresent(JsonValue.class))
                    && members.stream().noneMatch(each -> each.isAnnotationPresent(JsonCreator.class));
        }

        private static boolean isReadOnly(Class<?> type, String name) {
            PropertyDescriptor property = BeanUtils.getPropertyDescriptor(type, name);
            return property != null
                    ? property.getWriteMethod() == null
                    : ReflectionUtils.findMethod(type, name) != null && ReflectionUtils.findField(type, name) == null;
        }
    }

    /** Names accessors as Jackson 2 did: {@code getURL} is {@code url}, and {@code geteTag} is {@code eTag}. */
    private static final class AccessorNames extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1L;
        private static final Pattern ACCESSOR = Pattern.compile("(get|set|is)(?=.)(\\p{Lu}*)(.*)");

        @Override
        public @Nullable String findImplicitPropertyName(MapperConfig<?> config, AnnotatedMember member) {
            Matcher name = ACCESSOR.matcher(member.getName());
            return member instanceof AnnotatedMethod && name.matches()
                    ? name.group(2).toLowerCase(Locale.ROOT) + name.group(3)
                    : null;
        }
    }

    /** Adds the properties that Jackson 2 named differently, and limits which getters may be used as setters. */
    private static final class Properties extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1L;

        private final JsonMapper withOldNames;
        private final boolean usesAllGetters;

        Properties(JsonMapper withOldNames, boolean usesAllGetters) {
            this.withOldNames = withOldNames;
            this.usesAllGetters = usesAllGetters;
        }

        @Override
        public List<BeanPropertyDefinition> updateProperties(
                DeserializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyDefinition> usual) {
            Set<String> names = bean.get().findProperties().stream()
                    .map(BeanPropertyDefinition::getName)
                    .collect(Collectors.toSet());
            List<BeanPropertyDefinition> all = new ArrayList<>(usual);
            withOldNames._deserializationContext().introspectBeanDescription(bean.getType()).findProperties().stream()
                    .filter(old -> !names.contains(old.getName()) && old.hasGetter() && !old.hasConstructorParameter())
                    .filter(old -> old.hasSetter() || old.hasField())
                    .forEach(all::add);
            return all;
        }

        /** Jackson 3 ignores a getter that computes its collection, and adding to that collection could fail. */
        @Override
        public BeanDeserializerBuilder updateBuilder(
                DeserializationConfig config, BeanDescription.Supplier bean, BeanDeserializerBuilder builder) {
            List<SettableBeanProperty> properties = new ArrayList<>();
            builder.getProperties().forEachRemaining(properties::add);
            for (SettableBeanProperty property : properties) {
                if (property instanceof SetterlessProperty
                        && !usesAllGetters
                        && property.getMetadata().getMergeInfo() == null) {
                    List<Field> fields = fieldsFor((AnnotatedMethod) property.getMember(), bean.get());
                    if (!fields.isEmpty()) {
                        builder.addOrReplaceProperty(new KeptCollection(property, fields), true);
                    } else {
                        builder.removeProperty(property.getFullName());
                        builder.addIgnorable(property.getName());
                    }
                }
            }
            return builder;
        }

        /** Returns the fields that belong to no property, and could hold the getter's collection. */
        private static List<Field> fieldsFor(AnnotatedMethod getter, BeanDescription bean) {
            List<@Nullable AnnotatedField> taken = bean.findProperties().stream()
                    .map(BeanPropertyDefinition::getField)
                    .toList();
            ResolvableType result = ResolvableType.forMethodReturnType(getter.getAnnotated());
            return StreamSupport.stream(bean.getClassInfo().fields().spliterator(), false)
                    .filter(field -> !taken.contains(field) && !field.isTransient())
                    .map(AnnotatedField::getAnnotated)
                    .filter(field -> result.isAssignableFrom(ResolvableType.forField(field)))
                    .toList();
        }
    }

    /**
     * Replaces the content of a getter's collection, which another property may already have filled. It leaves the
     * collection alone if that is immutable, or if the object doesn't keep it. It then also resets the fields that the
     * getter has initialized, because it has computed them from a half-read object.
     */
    private static final class KeptCollection extends SettableBeanProperty.Delegating {
        private final List<Field> fields;

        KeptCollection(SettableBeanProperty setterless, List<Field> fields) {
            super(setterless);
            this.fields = fields.stream().filter(Field::trySetAccessible).toList();
        }

        @Override
        protected SettableBeanProperty withDelegate(SettableBeanProperty other) {
            return new KeptCollection(other, fields);
        }

        @Override
        public void deserializeAndSet(JsonParser parser, DeserializationContext context, Object bean) {
            fill(bean, () -> deserialize(parser, context));
            parser.skipChildren();
        }

        @Override
        public void set(DeserializationContext context, Object bean, @Nullable Object value) {
            fill(bean, () -> value);
        }

        private void fill(Object bean, Supplier<@Nullable Object> value) {
            List<Field> unset = fields.stream()
                    .filter(field -> ReflectionUtils.getField(field, bean) == null)
                    .toList();
            Object kept = keptBy(bean);
            if (kept == null || !replace(kept, value.get())) {
                unset.forEach(field -> ReflectionUtils.setField(field, bean, null));
            }
        }

        @SuppressWarnings("unchecked") // both have the getter's type
        private static boolean replace(Object kept, @Nullable Object value) {
            try {
                if (kept instanceof Collection<?> elements && value instanceof Collection<?> read) {
                    // This fails for a view such as a map's keys, which would allow clear().
                    ((Collection<Object>) elements).addAll(read);
                    elements.clear();
                    ((Collection<Object>) elements).addAll(read);
                } else if (kept instanceof Map<?, ?> entries && value instanceof Map<?, ?> read) {
                    entries.clear();
                    ((Map<Object, Object>) entries).putAll(read);
                }
                return true;
            } catch (UnsupportedOperationException _) {
                return false; // Jackson 2 couldn't fill it either.
            }
        }

        @SuppressWarnings("ReferenceEquality") // asks for the same instance
        private @Nullable Object keptBy(Object bean) {
            try {
                Object collection = getMember().getValue(bean);
                return collection == getMember().getValue(bean) ? collection : null;
            } catch (IllegalArgumentException _) {
                return null; // The getter needs a property that comes later.
            }
        }
    }
}
