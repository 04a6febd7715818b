package io.sinkron.examples.json;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** Writes one JSON object as UTF-8, in the order of the calls. Not thread-safe. */
public final class JsonWriter {
    private static final JsonFactory FACTORY = new JsonFactory();

    private final JsonGenerator out;

    private JsonWriter(JsonGenerator out) {
        this.out = out;
    }

    /** An object with what {@code members} writes. */
    public static byte[] object(Consumer<JsonWriter> members) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);
        try (JsonGenerator generator = FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
            JsonWriter writer = new JsonWriter(generator);
            generator.writeStartObject();
            members.accept(writer);
            generator.writeEndObject();
        }
        return bytes.toByteArray();
    }

    /** A text, or null. */
    public JsonWriter text(String name, String value) {
        out.writeStringProperty(name, value);
        return this;
    }

    /** An integer. */
    public JsonWriter integer(String name, long value) {
        out.writeNumberProperty(name, value);
        return this;
    }

    /** A number. */
    public JsonWriter number(String name, double value) {
        out.writeNumberProperty(name, value);
        return this;
    }

    /** True or false. */
    public JsonWriter flag(String name, boolean value) {
        out.writeBooleanProperty(name, value);
        return this;
    }

    /** Bytes: as a text in {@code name} if they are well-formed UTF-8, otherwise as base64 in {@code name_base64}. */
    public JsonWriter bytes(String name, byte[] value) {
        return isText(value) ? text(name, new String(value, StandardCharsets.UTF_8)) : base64(name, value);
    }

    /** Whether bytes are well-formed UTF-8. */
    public static boolean isText(byte[] value) {
        try {
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(value));
            return true;
        } catch (CharacterCodingException e) {
            return false;
        }
    }

    /** Writes bytes as base64 to {@code name_base64}. */
    public JsonWriter base64(String name, byte[] value) {
        return text(name + "_base64", Base64.getEncoder().encodeToString(value));
    }

    /** An object. */
    public JsonWriter object(String name, Consumer<JsonWriter> members) {
        out.writeObjectPropertyStart(name);
        members.accept(this);
        out.writeEndObject();
        return this;
    }

    /** A list of objects, each written by {@code item}. */
    public <T> JsonWriter objects(String name, Iterable<? extends T> items, BiConsumer<JsonWriter, T> item) {
        out.writeArrayPropertyStart(name);
        for (T each : items) {
            out.writeStartObject();
            item.accept(this, each);
            out.writeEndObject();
        }
        out.writeEndArray();
        return this;
    }

    /** A list of texts. */
    public JsonWriter texts(String name, Iterable<String> items) {
        out.writeArrayPropertyStart(name);
        for (String each : items) {
            out.writeString(each);
        }
        out.writeEndArray();
        return this;
    }
}
