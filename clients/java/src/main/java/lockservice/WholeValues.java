package lockservice;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializable;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializer;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.impl.UnsupportedTypeSerializer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jetbrains.annotations.Nullable;

/** Handles the values that Jackson would silently write incompletely, and for which it has no option. */
final class WholeValues {
    private static final int MAX_DEPTH = 500;

    private WholeValues() {}

    /** Rejects a class of {@code java.util} that has no serializer. As a bean, an {@code Optional} becomes {@code {"present":true}}. */
    static SimpleModule module() {
        return new SimpleModule("lockservice-whole-values").setSerializerModifier(new BeanSerializerModifier() {
            @Override
            public JsonSerializer<?> modifySerializer(SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
                JavaType type = bean.getType();
                if (serializer instanceof BeanSerializer && isFromJavaUtil(type.getRawClass()) && !type.isThrowable()) {
                    String advice = " would lose its content. Convert it, or add a Jackson module such as jackson-datatype-jdk8.";
                    return new UnsupportedTypeSerializer(type, type.getRawClass().getName() + advice);
                }
                return serializer;
            }
        });
    }

    /**
     * Makes the elements of plain maps and collections keep their {@code @JsonTypeInfo}. Jackson looks for that annotation on the declared
     * type of the elements, which is erased. A body in a transaction's map would therefore not say which subclass it is.
     */
    static @Nullable Object withTypeIds(@Nullable Object value) {
        return withTypeIds(value, 0);
    }

    private static @Nullable Object withTypeIds(@Nullable Object value, int depth) {
        if (depth > MAX_DEPTH) {
            throw new IllegalArgumentException("The value contains itself, or is nested more than " + MAX_DEPTH + " levels deep.");
        }
        if (value instanceof Map<?, ?> map && isFromJavaUtil(map.getClass())) {
            Map<Object, Object> copy = new LinkedHashMap<>();
            map.forEach((key, element) -> copy.put(key, withTypeIds(element, depth + 1)));
            return copy;
        }
        if (value instanceof Collection<?> elements && isFromJavaUtil(elements.getClass())) {
            List<Object> copy = new ArrayList<>();
            elements.forEach(element -> copy.add(withTypeIds(element, depth + 1)));
            return copy;
        }
        return value == null || value.getClass().getName().startsWith("java.") ? value : new Element(value);
    }

    private static boolean isFromJavaUtil(Class<?> type) {
        return type.getName().startsWith("java.util.");
    }

    /** A value that is written by its own class, as a root value is. */
    private static final class Element extends JsonSerializable.Base {
        private final Object value;

        Element(Object value) {
            this.value = value;
        }

        @Override
        public void serialize(JsonGenerator generator, SerializerProvider provider) throws IOException {
            provider.defaultSerializeValue(value, generator);
        }

        @Override
        public void serializeWithType(JsonGenerator generator, SerializerProvider provider, TypeSerializer unused) throws IOException {
            serialize(generator, provider);
        }
    }
}
