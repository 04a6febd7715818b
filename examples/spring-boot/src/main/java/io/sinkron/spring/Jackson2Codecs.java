package io.sinkron.spring;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.jsontype.PolymorphicTypeValidator;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.sinkron.Codec;
import io.sinkron.spring.cache.JacksonCodec;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactory;

/**
 * Creates codecs from a copy of the application's Jackson 2 mapper. The copy never loads a class that the data names.
 */
@NullMarked
final class Jackson2Codecs implements Codecs {
    private final ObjectMapper mapper;

    Jackson2Codecs(BeanFactory beans) {
        ObjectMapper own = beans.getBeanProvider(ObjectMapper.class)
                .getIfUnique(() -> new ObjectMapper().findAndRegisterModules());
        // This uses the copy constructor, because copy() fails for a subclass of ObjectMapper that doesn't override it.
        mapper = new ObjectMapper(own) {}.deactivateDefaultTyping()
                .setPolymorphicTypeValidator(new NoSubtypesByClassName())
                .registerModule(new SimpleModule("sinkron")
                        .addDeserializer(Class.class, new NoClasses<>())
                        .addDeserializer(JavaType.class, new NoClasses<>())
                        .addKeyDeserializer(Class.class, new NoClassKeys()));
    }

    static boolean hasMapper(BeanFactory beans) {
        return beans.getBeanProvider(ObjectMapper.class).getIfUnique() != null;
    }

    @Override
    public <T> Codec<T> json(Type type) {
        JavaType javaType = mapper.constructType(type);
        return new JacksonCodec<>(
                mapper.writerFor(javaType)::writeValueAsBytes,
                mapper.readerFor(javaType)::readValue,
                () -> decoders(javaType),
                this::settings);
    }

    private JacksonCodec.ClassSettings settings(Class<?> type) {
        var config = mapper.getSerializationConfig();
        var ignorals = config.getDefaultPropertyIgnorals(type);
        return new JacksonCodec.ClassSettings(
                config.findMixInClassFor(type),
                ignorals == null ? Set.of() : ignorals.getIgnored(),
                Boolean.TRUE.equals(config.getConfigOverride(type).getIsIgnoredType()));
    }

    private List<?> decoders(JavaType type) throws IOException {
        var config = mapper.getDeserializationConfig();
        var context = ((DefaultDeserializationContext) mapper.getDeserializationContext()).createDummyInstance(config);
        return Arrays.asList(
                context.findRootValueDeserializer(type), config.getDateFormat(), config.getProblemHandlers());
    }

    private static final class NoSubtypesByClassName extends PolymorphicTypeValidator.Base {
        private static final long serialVersionUID = 1L;

        @Override
        public Validity validateSubClassName(MapperConfig<?> config, JavaType base, String name) {
            return Validity.DENIED;
        }
    }

    private static final class NoClasses<T> extends JsonDeserializer<T> {
        @Override
        public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            return context.reportInputMismatch(this, JacksonCodecs.NO_CLASSES);
        }
    }

    private static final class NoClassKeys extends KeyDeserializer {
        @Override
        public Object deserializeKey(String key, DeserializationContext context) throws IOException {
            return context.reportInputMismatch(Class.class, JacksonCodecs.NO_CLASSES);
        }
    }
}
