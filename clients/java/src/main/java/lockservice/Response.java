package lockservice;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jetbrains.annotations.Nullable;

/**
 * The response to one attempt.
 *
 * @param sentAt when the attempt was sent, which is the time from which leases are counted
 * @param mayBeDuplicate whether an earlier attempt may also have been applied
 */
record Response(long sentAt, int status, HttpHeaders headers, byte[] body, boolean mayBeDuplicate) {
    /** The result of a call that ends a lease, if a retry finds that an earlier attempt may have done so. It has no body. */
    static Response ofEndedLease(long sentAt) {
        return new Response(sentAt, 204, HttpHeaders.of(Map.of(), (name, value) -> true), new byte[0], true);
    }

    private static boolean hasHeartbeats(int status, HttpHeaders headers) {
        return status == 202 && headers.firstValue("Preference-Applied").orElse("").contains("heartbeat");
    }

    Response asDuplicate() {
        return new Response(sentAt, status, headers, body, true);
    }

    /** Unwraps a heartbeat response, which consists of empty lines, a line with the real status and headers, and the real body. */
    Response afterHeartbeats() throws IOException {
        if (!hasHeartbeats(status, headers)) {
            return this;
        }
        // This character set maps each byte to one character, so it preserves a binary body.
        String[] parts = new String(body, ISO_8859_1).stripLeading().split("\n", 2);
        JsonNode head = Json.WIRE.readTree(parts[0].getBytes(ISO_8859_1));
        if (parts.length < 2 || !head.path("status").isInt()) {
            throw new IOException("The heartbeats ended without a response.");
        }
        Map<String, List<String>> fields = new HashMap<>();
        head.path("headers").fieldNames().forEachRemaining(name -> fields.put(name, List.of(head.get("headers").get(name).asText())));
        HttpHeaders realHeaders = HttpHeaders.of(fields, (name, value) -> true);
        return new Response(sentAt, head.get("status").asInt(), realHeaders, parts[1].getBytes(ISO_8859_1), mayBeDuplicate);
    }

    /** Returns the header's value, or the empty string. */
    String header(String name) {
        return headers.firstValue(name).orElse("");
    }

    /** Returns the body as JSON, or a missing node if it is not JSON. */
    JsonNode parse() {
        try {
            return Json.WIRE.readTree(body);
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }

    JsonNode json() {
        if (parse() instanceof ObjectNode json) {
            return json;
        }
        throw unexpected("is not a JSON object", null);
    }

    JsonNode field(String name) {
        JsonNode value = json().get(name);
        if (value == null) {
            throw unexpected("has no field '" + name + "'", null);
        }
        return value;
    }

    <T> T as(Class<T> type) {
        return convert(json(), type);
    }

    <T> List<T> list(String field, Class<T> type) {
        List<T> items = new ArrayList<>();
        field(field).forEach(item -> items.add(convert(item, type)));
        return items;
    }

    LockServiceException unexpected(String what, @Nullable Throwable cause) {
        String detail = "The response " + what + ". Check the URL and any proxy in between.";
        return new Problem("http-" + status, status, detail, null, Json.WIRE.createObjectNode()).toException(cause);
    }

    private <T> T convert(JsonNode json, Class<T> type) {
        try {
            return Json.WIRE.treeToValue(json, type);
        } catch (JsonProcessingException e) {
            throw unexpected("has unexpected fields", e);
        }
    }
}
