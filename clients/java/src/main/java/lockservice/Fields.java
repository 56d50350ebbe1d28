package lockservice;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import org.jetbrains.annotations.Nullable;

/** An immutable JSON object for a request's body. */
final class Fields {
    static final Fields NONE = new Fields(Json.WIRE.createObjectNode());

    private final ObjectNode json;

    private Fields(ObjectNode json) {
        this.json = json;
    }

    static Fields of(String name, @Nullable Object value) {
        return NONE.with(name, value);
    }

    /** Returns a copy with a field set. A duration is written in milliseconds. A null value removes the field. */
    Fields with(String name, @Nullable Object value) {
        ObjectNode copy = Json.WIRE.createObjectNode().setAll(json);
        if (value == null) {
            copy.remove(name);
        } else if (value instanceof Duration duration) {
            copy.put(name, MILLISECONDS.convert(duration));
        } else {
            copy.set(name, value instanceof JsonNode node ? node : Json.WIRE.valueToTree(value));
        }
        return new Fields(copy);
    }

    JsonNode json() {
        return json;
    }

    byte[] bytes() {
        return Json.write(json);
    }
}
