package io.sinkron.spring;

import io.sinkron.queue.Delivery;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.handler.annotation.ValueConstants;
import org.springframework.util.Assert;

/** Makes the arguments of a {@link QueueListener} method from a delivery. */
@NullMarked
final class ListenerParameters {
    private static final String FORM = "give the method one parameter: the value or its Delivery; others need @Header";

    private final List<Function<Delivery<?>, @Nullable Object>> arguments = new ArrayList<>();
    private final Type valueType;

    /** @throws IllegalArgumentException if the parameters are wrong */
    ListenerParameters(Method method, Class<?> beanClass, Function<String, String> resolver) {
        List<Type> contents = new ArrayList<>();
        // These parameters have the annotations of the method's interfaces, too.
        for (MethodParameter parameter : new AnnotatedMethod(method).getMethodParameters()) {
            Header header = parameter.getParameterAnnotation(Header.class);
            if (header != null) {
                arguments.add(header(parameter, header, resolver));
            } else if (parameter.hasParameterAnnotation(Headers.class)) {
                Assert.isTrue(parameter.getParameterType() == Map.class, "@Headers needs a Map<String, String>");
                arguments.add(Delivery::headers);
            } else {
                ResolvableType type = ResolvableType.forType(
                        GenericTypeResolver.resolveType(parameter.getGenericParameterType(), beanClass));
                boolean isDelivery = type.toClass() == Delivery.class;
                ResolvableType value = isDelivery ? type.getGeneric() : type;
                Assert.isTrue(value.resolve() != null, "name the type of the value, as in Delivery<Order>");
                contents.add(value.getType());
                arguments.add(isDelivery ? delivery -> delivery : Delivery::value);
            }
        }
        Assert.isTrue(contents.size() == 1, FORM);
        this.valueType = contents.get(0);
    }

    private static Function<Delivery<?>, @Nullable Object> header(
            MethodParameter parameter, Header set, Function<String, String> resolver) {
        String[] parameterNames =
                new DefaultParameterNameDiscoverer().getParameterNames((Method) parameter.getExecutable());
        String named = resolver.apply(set.name().isEmpty() ? set.value() : set.name());
        String name = named.isEmpty() && parameterNames != null ? parameterNames[parameter.getParameterIndex()] : named;
        Assert.isTrue(!name.isEmpty(), "name the header in @Header, or compile with javac -parameters");
        String otherwise =
                set.defaultValue().equals(ValueConstants.DEFAULT_NONE) ? null : resolver.apply(set.defaultValue());
        Class<?> type = parameter.getParameterType();
        boolean isRequired = (set.required() && type != Optional.class) || type.isPrimitive();
        ConversionService conversions = ApplicationConversionService.getSharedInstance();
        TypeDescriptor from = TypeDescriptor.valueOf(String.class);
        TypeDescriptor to = new TypeDescriptor(parameter);
        Assert.isTrue(
                conversions.canConvert(from, to), "the header '" + name + "' is a text, and can't become a " + to);
        return delivery -> {
            String text = delivery.headers().getOrDefault(name, otherwise);
            Assert.isTrue(text != null || !isRequired, () -> "the header '" + name + "' is missing");
            try {
                return conversions.convert(text, from, to);
            } catch (ConversionException wrong) {
                throw new IllegalArgumentException("the header '" + name + "' is not a " + type.getName(), wrong);
            }
        };
    }

    Type valueType() {
        return valueType;
    }

    /**
     * @throws io.sinkron.CodecException if the value doesn't decode
     * @throws IllegalArgumentException if a header is missing or wrong
     */
    @Nullable
    Object[] of(Delivery<?> delivery) {
        return arguments.stream().map(argument -> argument.apply(delivery)).toArray();
    }
}
