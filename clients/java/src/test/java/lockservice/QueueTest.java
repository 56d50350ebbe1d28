package lockservice;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;

class QueueTest extends TestService {
    private final DistributedQueue<Mail> queue = client.queue(name, Mail.class);
    private final DistributedQueue<JsonNode> raw = other.queue(name, JsonNode.class);

    record Mail(String to) {}

    /** Declared like JSpecify's. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.TYPE_USE)
    @interface Nullable {}

    record Order(long id, List<Mail> mails, @Nullable String note, @JsonSetter(nulls = Nulls.SET) String coupon) {}

    @Test
    void bodyWithAMissingOrNullFieldIsRejectedAtAnyDepthUnlessTheFieldIsOptional() {
        Function<String, Order> read =
                json -> client.json.read(json.replace('\'', '"').getBytes(UTF_8), Json.WIRE.constructType(Order.class));

        assertEquals(new Order(1, List.of(), null, null), read.apply("{'id':1,'mails':[],'unknown':2}"));
        for (String invalid : List.of(
                "null",
                "{'mails':[]}",
                "{'id':null,'mails':[]}",
                "{'id':1.5,'mails':[]}",
                "{'id':1}",
                "{'id':1,'mails':[{'recipient':'x'}]}",
                "{'id':1,'mails':[{'to':null}]}")) {
            assertThrows(IllegalArgumentException.class, () -> read.apply(invalid), invalid);
        }
    }

    @Test
    void handlerThatHangsIsInterruptedAfterMaxHoldUntilItsMessageIsDead() throws Exception {
        QueueSettings settings = QueueSettings.DEFAULT.withMaxHold(Duration.ofSeconds(4)).withMaxDeliveries(2);
        queue.set(settings.withBackoff(Duration.ZERO).withContinueOnDeadLetter());
        List.of("hung", "next").forEach(to -> queue.enqueue(new Mail(to), MessageOptions.DEFAULT.withGroupId("g")));
        List<String> events = new CopyOnWriteArrayList<>();
        MessageHandler<Mail> handler = message -> {
            events.add(message.body().to());
            if (message.body().to().equals("hung")) {
                assertThrows(InterruptedException.class, TestService::block);
                events.add("interrupted");
            }
        };

        for (int i = 0; i < 3; i++) {
            queue.worker(handler).lease(Duration.ofSeconds(15)).start();
        }

        eventually(() -> events.contains("next"));
        assertEquals(List.of("hung", "interrupted", "hung", "interrupted", "next"), events);
        assertEquals(1, queue.get().deadLettered());
    }

    @Test
    void oneGroupIsListedAndPurged() {
        List.of("a&b", "other").forEach(group -> queue.enqueue(new Mail("ann"), MessageOptions.DEFAULT.withGroupId(group)));

        assertEquals(1, queue.messages(DistributedQueue.MessageState.READY, "a&b").size());
        assertThrows(NullPointerException.class, () -> queue.purgeGroup(null, null));
        assertEquals(1, queue.purgeGroup("a&b", null));
        assertEquals(1, queue.get().ready());
    }

    @Test
    void purgeOfAGroupReportsTheLeasedMessageThatRemains() throws Exception {
        queue.enqueueAll(Collections.nCopies(2, new NewMessage<>(new Mail("ann"), MessageOptions.DEFAULT.withGroupId("g"))));
        queue.dequeue(1, LONG, LONG);

        try (Warnings warnings = new Warnings("group 'g' of " + queue + " skipped 1 leased message(s)")) {
            assertEquals(1, queue.purgeGroup("g", null));

            assertEquals(1, warnings.messages.size());
        }
    }

    @Test
    void bodyOfTheWrongShapeFailsWithoutReachingTheHandler() throws Exception {
        List<String> handled = new CopyOnWriteArrayList<>();
        queue.set(QueueSettings.DEFAULT.withMaxDeliveries(1));
        raw.enqueue(Json.WIRE.valueToTree(Map.of("recipient", "x")));
        String valid = queue.enqueue(new Mail("ann")).messageId();

        queue.worker(message -> handled.add(message.id())).start();

        eventually(() -> queue.get().deadLettered() == 1 && !handled.isEmpty());
        assertEquals(List.of(valid), handled);
    }

    @Test
    void numbersInBodiesKeepAllTheirDigits() throws Exception {
        String json = "[9007199254740993,0.10000000000000000000000001,1.50]";
        DistributedQueue<List<java.math.BigDecimal>> numbers = client.queue(name, new TypeReference<>() {});
        raw.enqueue(Json.WIRE.readTree(json));

        assertEquals(json, numbers.dequeue(1, LONG).get(0).body().toString().replace(" ", ""));
    }

    @Test
    void failedMessageIsDelayedByDefaultWhateverTheExceptionSays() throws Exception {
        queue.enqueue(new Mail("ann"));

        queue.worker(message -> {
                    throw new AssertionError("two\nlines \u202e\ud800" + "\ud83d\ude00".repeat(2000));
                })
                .lease(LONG)
                .start();

        // Each further failure doubles the delay, so a slow machine cannot miss this state.
        eventually(() -> queue.get().delayed() == 1);
    }

    @Test
    void handlerThatReturnsWithItsInterruptStatusSetDoesNotAcknowledge() throws Exception {
        queue.set(QueueSettings.DEFAULT.withMaxDeliveries(1));
        queue.enqueue(new Mail("ann"));

        queue.worker(message -> Thread.currentThread().interrupt()).lease(LONG).start();

        eventually(() -> isEmpty() || queue.get().deadLettered() == 1);
        assertFalse(isEmpty());
    }

    @Test
    void handlersRunConcurrentlyUpToTheLimit() throws Exception {
        Semaphore proceed = new Semaphore(0);
        queue.enqueueAll(Collections.nCopies(5, new NewMessage<>(new Mail("ann"))));

        queue.worker(message -> proceed.acquire()).concurrency(3).start();

        eventually(() -> proceed.getQueueLength() == 3);
        assertEquals(2, queue.get().ready());
        proceed.release(5);
        eventually(this::isEmpty);
    }

    @Test
    void closingTheClientLetsARunningHandlerFinishAndUseTheClient() throws Exception {
        CompletableFuture<BackgroundTask> worker = new CompletableFuture<>();
        CountDownLatch started = new CountDownLatch(1);
        queue.enqueue(new Mail("ann"));
        worker.complete(queue.worker(message -> {
                    started.countDown();
                    eventually(worker.get()::isStopping);
                    CountDownLatch watching = new CountDownLatch(1);
                    client.lock(name).watch(event -> watching.countDown());
                    watching.await();
                    client.lock(name).run(lease -> client.counter(name).increment());
                })
                .start());
        started.await();

        client.close();

        assertEquals(1, other.counter(name).get().value());
        assertTrue(isEmpty());
    }

    @Test
    void afterTheShutdownTimeoutEachMessageIsReturnedWhenItsHandlerEnds() throws Exception {
        Semaphore never = new Semaphore(0);
        CountDownLatch interrupted = new CountDownLatch(1);
        queue.enqueueAll(List.of(new NewMessage<>(new Mail("swallows")), new NewMessage<>(new Mail("ignores"))));
        MessageHandler<Mail> handler = message -> {
            if (message.body().to().equals("ignores")) {
                never.acquireUninterruptibly();
            }
            try {
                never.acquire();
            } catch (InterruptedException e) {
                interrupted.countDown();
            }
        };
        BackgroundTask worker = queue.worker(handler).concurrency(2).lease(LONG).shutdownTimeout(Duration.ZERO).start();
        eventually(() -> never.getQueueLength() == 2);

        worker.close();

        interrupted.await();
        eventually(() -> queue.get().ready() > 0);
        assertEquals(1, queue.get().leased());
        never.release();
        eventually(() -> queue.get().ready() == 2);
    }

    @Test
    void handlerThatClosesTheClientDoesNotWaitForItself() throws Exception {
        queue.enqueue(new Mail("ann"));

        queue.worker(message -> client.close()).shutdownTimeout(Duration.ofMinutes(1)).start().join();

        assertTrue(isEmpty());
    }

    @Test
    void ackInATransactionCausesNoWarning() throws Exception {
        queue.enqueue(new Mail("ann"));
        MessageHandler<Mail> handler = message -> {
            Object ack = Map.of("ack", Map.of("queue", name, "leaseIds", List.of(message.leaseId())));
            client.transact(List.of(), List.of(ack), List.of());
        };
        try (Warnings warnings = new Warnings(" of " + queue)) {
            BackgroundTask worker = queue.worker(handler).lease(LONG).start();
            eventually(this::isEmpty);
            worker.close();

            assertEquals(List.of(), warnings.messages);
        }
    }

    @Test
    void workerOutlastsErrorsThatAnOperatorCanFixButEndsOnAnInvalidRequest() throws Exception {
        Iterator<Reply> replies = List.of(
                        Reply.problem(403, "forbidden"),
                        new Reply(404, "No such site"),
                        Reply.problem(500, "internal"),
                        Reply.problem(400, "invalid-request"))
                .iterator();
        try (FakeService service = new FakeService(request -> replies.next());
                LockServiceClient consumer = service.client().build()) {
            BackgroundTask worker = consumer.queue(name, String.class).worker(message -> {}).start();

            assertEquals("invalid-request", assertThrows(LockServiceException.class, worker::join).code());
            assertFalse(worker.isRunning());
        }
    }

    @Test
    void messagesCanBeSettledAndManagedByHand() throws Exception {
        queue.set(QueueSettings.DEFAULT.withMaxDeliveries(1).withMaxLength(1).withDeduplicationUntilAcked().withStopOnDeadLetter());
        MessageOptions options = MessageOptions.DEFAULT.withPriority(3).withDeduplicationKey("a").withGroupId("g").withTtl(LONG);
        String id = queue.enqueue(new Mail("ann"), options).messageId();
        assertThrows(QueueFullException.class, () -> queue.enqueue(new Mail("bob")));

        Message<Mail> first = queue.dequeue(1, LONG, LONG).get(0);
        assertEquals(3, first.priority());
        first.extend();
        first.nack("no paper");
        assertThrows(LeaseLostException.class, first::ack);
        assertEquals(id, queue.messages(DistributedQueue.MessageState.DEAD).get(0).messageId());

        queue.pause("test");
        assertEquals(1, queue.redrive());
        assertEquals(List.of(), queue.dequeue(1, Duration.ZERO));
        queue.resume(null);
        queue.dequeue(1, LONG).get(0).ack();
        queue.removeMessage(queue.enqueue(new Mail("bob")).messageId(), null);
        assertEquals(0, queue.purge(DistributedQueue.MessageState.READY, null));
        queue.remove(null);
        assertEquals(List.of(), client.queues(name));
    }

    private boolean isEmpty() {
        DistributedQueue.State state = raw.get();
        return state.ready() + state.delayed() + state.leased() + state.deadLettered() == 0;
    }
}
