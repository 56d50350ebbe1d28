package lockservice;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.function.Function;
import org.jetbrains.annotations.Nullable;

/** Converts the application's values, such as message bodies, from and to JSON. {@link #WIRE} handles the HTTP API's own fields. */
final class Json {
    /** Keeps all digits of the numbers that pass through it. */
    static final ObjectMapper WIRE = JsonMapper.builder()
            .nodeFactory(new JsonNodeFactory(true))
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS, DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
            .addModule(new SimpleModule("lockservice-times")
                    .addDeserializer(Instant.class, fromText(Instant::parse))
                    .addDeserializer(Duration.class, fromText(text -> Duration.ofMillis(Long.parseLong(text)))))
            .build();

    private final ObjectMapper mapper;

    private record Converted(String text, JsonNode tree) {}

    Json(@Nullable ObjectMapper custom) {
        mapper = (custom != null ? custom.copy() : defaultMapper())
                .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .registerModules(RequiredComponents.module(), WholeValues.module());
    }

    /** Converts a value, or throws {@link IllegalArgumentException} if JSON cannot hold all of it. */
    JsonNode toTree(@Nullable Object value) {
        return convert(value).tree();
    }

    /** Like {@link #toTree}, but keeps the mapper's formatting. */
    byte[] toBytes(@Nullable Object value) {
        return convert(value).text().getBytes(UTF_8);
    }

    private Converted convert(@Nullable Object value) {
        try {
            boolean hasDefaultTyping = mapper.getSerializationConfig().getDefaultTyper(null) != null;
            boolean needsTypeIds = (value instanceof Map || value instanceof Collection) && !hasDefaultTyping;
            String text = mapper.writeValueAsString(needsTypeIds ? WholeValues.withTypeIds(value) : value);
            if (!UTF_8.newEncoder().canEncode(text)) {
                throw new IllegalArgumentException("The value has a string with an unpaired surrogate, which is not valid Unicode.");
            }
            return new Converted(text, WIRE.reader().with(JsonParser.Feature.STRICT_DUPLICATE_DETECTION).readTree(text));
        } catch (IOException e) {
            // Jackson's advice to enable a feature is about the client's own parser.
            String reason = reasonOf(e).replaceFirst(": enable .*", "");
            throw new IllegalArgumentException("The value cannot be written as JSON: " + reason, e);
        }
    }

    <T> T read(JsonNode json, JavaType type) {
        return read(write(json), type);
    }

    <T> T read(byte[] json, JavaType type) {
        T value;
        try {
            value = mapper.readValue(json, type);
        } catch (IOException e) {
            throw new IllegalArgumentException("The JSON value is not a valid " + type.toCanonical() + ": " + reasonOf(e), e);
        }
        if (value == null) {
            throw new IllegalArgumentException("The JSON value is null, which is not a valid " + type.toCanonical() + ".");
        }
        return value;
    }

    static byte[] write(JsonNode json) {
        try {
            return WIRE.writeValueAsBytes(json);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("The value cannot be written as JSON: " + e.getOriginalMessage(), e);
        }
    }

    private static String reasonOf(IOException e) {
        return String.valueOf(e instanceof JsonProcessingException invalid ? invalid.getOriginalMessage() : e.getMessage());
    }

    private static ObjectMapper defaultMapper() {
        return JsonMapper.builder()
                .findAndAddModules()
                .nodeFactory(WIRE.getNodeFactory())
                .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                // NaN would arrive as a string. Without its quotes it is not JSON, so toTree rejects it.
                .disable(JsonWriteFeature.WRITE_NAN_AS_STRINGS)
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES, DeserializationFeature.ACCEPT_FLOAT_AS_INT)
                .build();
    }

    private static <T> JsonDeserializer<T> fromText(Function<String, T> parse) {
        return new JsonDeserializer<>() {
            @Override
            public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
                return parse.apply(parser.getText());
            }
        };
    }
}
