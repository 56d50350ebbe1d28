package lockservice;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ValuesTest extends TestService {
    private final DistributedQueue<Object> queue = client.queue(name, Object.class);

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Paid.class))
    interface OrderEvent {}

    record Paid(long cents) implements OrderEvent {}

    record Mail(Optional<String> copyTo) {}

    @Test
    void valueThatJsonWouldDamageIsNotSent() {
        Stream<Object> values = Stream.of(
                new Mail(Optional.of("ann")),
                BitSet.valueOf(new long[] {5}),
                Stream.of(1),
                MessageOptions.DEFAULT,
                List.of(new NewMessage<>(1)),
                Map.of(1, "a", "1", "b"),
                List.of(Double.NaN),
                new float[] {Float.POSITIVE_INFINITY},
                "\ud83d");

        assertAll(values.map(value -> () -> {
            assertThrows(IllegalArgumentException.class, () -> queue.enqueue(value), value.getClass().getName());
            assertThrows(IllegalArgumentException.class, () -> queue.enqueueAll(List.of(new NewMessage<>(1), new NewMessage<>(value))));
            assertThrows(IllegalArgumentException.class, () -> enqueueInATransaction(value));
            assertThrows(IllegalArgumentException.class, () -> client.config(name).put(value));
            assertThrows(IllegalArgumentException.class, () -> client.once(name).get(Object.class, lease -> value));
        }));
    }

    @Test
    void subclassKeepsItsTypeInACollectionAndInATransaction() throws Exception {
        DistributedQueue<List<OrderEvent>> lists = client.queue(name, new TypeReference<>() {});

        lists.enqueue(List.of(new Paid(4711)));
        assertEquals(List.of(new Paid(4711)), lists.dequeue(1, LONG, LONG).get(0).body());

        enqueueInATransaction(new Paid(4711));
        assertEquals(new Paid(4711), client.queue(name, OrderEvent.class).dequeue(1, LONG).get(0).body());
    }

    @Test
    void iteratorInACollectionKeepsItsElements() {
        client.config(name).put(Map.of("ids", List.of(1, 2).iterator()));

        assertEquals(Map.of("ids", List.of(1, 2)), client.config(name).get().as(Object.class));
    }

    @Test
    void collectionMayOccurTwiceButNotInsideItself() {
        List<Object> list = new ArrayList<>();
        queue.enqueue(List.of(list, list));

        list.add(Map.of("parent", list));
        assertThrows(IllegalArgumentException.class, () -> queue.enqueue(list));
    }

    @Test
    void untypedNumbersKeepAllTheirDigits() throws Exception {
        List<Number> numbers = List.of(new BigDecimal("0.100000000000000000000000010"), BigInteger.TEN.pow(30), (1L << 53) + 1);

        queue.enqueueAll(List.of(new NewMessage<>(numbers)));
        client.config(name).put(numbers);

        assertEquals(numbers, queue.dequeue(1, LONG).get(0).body());
        assertEquals(numbers.toString().replace(" ", ""), client.config(name).get().as(JsonNode.class).toString());
    }

    @Test
    void ownMapperKeepsItsRulesForNumbers() {
        try (LockServiceClient custom = LockServiceClient.builder().objectMapper(new ObjectMapper()).build()) {
            custom.config(name).put(List.of(0.5, Double.NaN));

            assertEquals(List.of(0.5, "NaN"), custom.config(name).get().as(Object.class));
        }
    }

    private void enqueueInATransaction(Object body) {
        client.transact(List.of(), List.of(Map.of("enqueue", Map.of("queue", name, "body", body))), List.of());
    }
}
