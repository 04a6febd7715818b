package io.sinkron.spring;

import io.sinkron.Codec;
import java.lang.reflect.Type;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * The starter's {@link Codecs} bean. It creates the {@link JacksonCodecs} at their first use, so an application that
 * needs no JSON may exclude Jackson.
 */
@NullMarked
class LazyCodecs implements Codecs {
    private final SingletonSupplier<Codecs> jackson;

    LazyCodecs(BeanFactory beans) {
        jackson = SingletonSupplier.of(() -> {
            Assert.state(
                    ClassUtils.isPresent("tools.jackson.databind.json.JsonMapper", LazyCodecs.class.getClassLoader()),
                    "JSON needs Jackson 3: add spring-boot-starter-jackson, or define a Codecs bean");
            return new JacksonCodecs(beans);
        });
    }

    @Override
    public <T> Codec<T> json(Type type) {
        return jackson.obtain().json(type);
    }
}
