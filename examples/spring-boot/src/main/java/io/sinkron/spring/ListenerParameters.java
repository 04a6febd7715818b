package io.sinkron.spring;

import io.sinkron.queue.Delivery;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.spring.reactive.ResultKind;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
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
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.handler.annotation.ValueConstants;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.Assert;

/** Makes the arguments of a {@link QueueListener} method from a delivery. */
@NullMarked
final class ListenerParameters {
    private static final String FORM = "give the method one parameter: the value or its Delivery; others need @Header";

    private final List<Function<Delivery<?>, @Nullable Object>> arguments = new ArrayList<>();
    private final Type valueType;

    /** @throws IllegalArgumentException if the method's parameters aren't valid for a listener */
    ListenerParameters(Method method, Class<?> beanClass, Function<String, String> resolver) {
        List<Type> contents = new ArrayList<>();
        // Spring's AnnotatedMethod also finds the parameter annotations that are declared in the method's interfaces.
        MethodParameter[] all = new AnnotatedMethod(method).getMethodParameters();
        for (MethodParameter parameter : Arrays.copyOf(all, ResultKind.declaredParameters(method))) {
            Header header = parameter.getParameterAnnotation(Header.class);
            if (header != null) {
                arguments.add(header(parameter, header, resolver));
            } else if (parameter.getParameterType() == MessageHeaders.class) {
                arguments.add(ListenerParameters::springHeaders);
            } else if (parameter.hasParameterAnnotation(Headers.class)) {
                Assert.isTrue(parameter.getParameterType() == Map.class, "@Headers needs a Map<String, String>");
                arguments.add(Delivery::headers);
            } else {
                ResolvableType type = ResolvableType.forType(
                        GenericTypeResolver.resolveType(parameter.getGenericParameterType(), beanClass));
                Assert.isTrue(
                        type.toClass() != io.sinkron.queue.Message.class,
                        "Sinkron's Message is for sending; take a Delivery, or org.springframework.messaging.Message");
                Function<Delivery<?>, @Nullable Object> envelope = envelope(type.toClass());
                ResolvableType value = envelope != null ? type.getGeneric() : type;
                Assert.isTrue(value.resolve() != null, "name the type of the value, as in Delivery<Order>");
                contents.add(value.getType());
                arguments.add(envelope != null ? envelope : Delivery::value);
            }
        }
        Assert.isTrue(contents.size() == 1, FORM);
        this.valueType = contents.get(0);
    }

    /**
     * Returns the function that builds an argument of a wrapper type, such as {@code Delivery}; null for other types.
     */
    private static @Nullable Function<Delivery<?>, @Nullable Object> envelope(Class<?> type) {
        if (type == Delivery.class || type == QueuedMessage.class) {
            return delivery -> delivery;
        } else if (type == Message.class || type == GenericMessage.class) {
            return delivery -> new GenericMessage<Object>(delivery.value(), springHeaders(delivery));
        }
        return null;
    }

    private static MessageHeaders springHeaders(Delivery<?> delivery) {
        return new MessageHeaders(Collections.<String, Object>unmodifiableMap(delivery.headers()));
    }

    private static Function<Delivery<?>, @Nullable Object> header(
            MethodParameter parameter, Header set, Function<String, String> resolver) {
        String[] parameterNames =
                new DefaultParameterNameDiscoverer().getParameterNames((Method) parameter.getExecutable());
        String named = resolver.apply(set.name().isEmpty() ? set.value() : set.name());
        String name = named.isEmpty() && parameterNames != null ? parameterNames[parameter.getParameterIndex()] : named;
        Assert.isTrue(!name.isEmpty(), "name the header in @Header, or compile with javac -parameters");
        Class<?> type = parameter.getParameterType();
        boolean isOptional = !set.required() || parameter.isOptional();
        String otherwise = !set.defaultValue().equals(ValueConstants.DEFAULT_NONE)
                ? resolver.apply(set.defaultValue())
                : isOptional && type == boolean.class ? "false" : null;
        boolean isRequired = !isOptional || type.isPrimitive();
        ConversionService conversions = ApplicationConversionService.getSharedInstance();
        TypeDescriptor from = TypeDescriptor.valueOf(String.class);
        TypeDescriptor to = new TypeDescriptor(parameter);
        Assert.isTrue(
                conversions.canConvert(from, to),
                "the header '" + name + "' is a string, and can't be converted to " + to);
        return delivery -> {
            String sent = delivery.headers().get(name);
            String text =
                    sent == null || (sent.isEmpty() && type.isPrimitive() && otherwise != null) ? otherwise : sent;
            Assert.isTrue(text != null || !isRequired, () -> "the header '" + name + "' is missing");
            try {
                return conversions.convert(text, from, to);
            } catch (ConversionException wrong) {
                throw new IllegalArgumentException(
                        "the header '" + name + "' is not a " + type.getName()
                                + ", which the listener's @Header parameter needs",
                        wrong);
            }
        };
    }

    Type valueType() {
        return valueType;
    }

    /**
     * @throws io.sinkron.CodecException if the value doesn't decode
     * @throws IllegalArgumentException if a required header is missing, or a header can't be converted to its
     *     parameter's type
     */
    @Nullable
    Object[] of(Delivery<?> delivery) {
        return arguments.stream().map(argument -> argument.apply(delivery)).toArray();
    }
}
