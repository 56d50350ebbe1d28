package lockservice;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import lockservice.FakeService.Reply;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransportTest extends TestService {
    private static final Reply ONE = Reply.ok("{'value':1}");
    private static final Reply REJECTED = Reply.problem(401, "unauthenticated");

    @TempDir
    Path directory;

    @Test
    void replacedKeyFileIsReadAgainAfterA401AndTheRetryHasTheSameIdempotencyKey() throws Exception {
        Path file = Files.writeString(directory.resolve("token"), "old\n");
        FakeService.Script script = request -> {
            Files.writeString(file, "new\n");
            return request.header("Authorization").equals("Bearer new") ? ONE : REJECTED;
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient caller = service.client().keyFile(file).build()) {
            assertEquals(1, caller.counter(name).increment());
            assertEquals(service.requests.get(0).header("Idempotency-Key"), service.requests.get(1).header("Idempotency-Key"));
        }
    }

    @Test
    void replacedKeyFileIsUsedWithoutA401AndAMissingFileKeepsTheLastKey() throws Exception {
        Path file = Files.writeString(directory.resolve("token"), "1");
        try (FakeService service = new FakeService(request -> Reply.ok("{'value':" + request.header("Authorization").substring(7) + "}"));
                LockServiceClient caller = service.client().keyFile(file).build()) {
            Files.writeString(file, "2");
            eventually(() -> caller.counter(name).increment() == 2);

            Files.delete(file);
            assertFalse(caller.requester.credentials.hasReplaced(caller.requester.credentials.current()));
            assertEquals(2, caller.counter(name).increment());
        }
    }

    @Test
    void tokenCallbackGetsOneRetryAfterA401() throws Exception {
        try (FakeService service = new FakeService(request -> REJECTED);
                LockServiceClient caller = service.client().tokenSupplier(() -> UUID.randomUUID().toString()).build()) {
            assertThrows(UnauthorizedException.class, () -> caller.counter(name).increment());
            assertEquals(2, service.requests.size());
        }
    }

    @Test
    void failingTokenCallbackMeansThatNothingWasSent() throws Exception {
        IllegalStateException failure = new IllegalStateException("The identity provider is down.");
        Supplier<String> failing = () -> {
            throw failure;
        };
        try (FakeService service = new FakeService(request -> ONE);
                LockServiceClient caller = service.client().tokenSupplier(failing).retryTimeout(Duration.ZERO).build()) {
            // On a busy machine, the only attempt can time out before the callback has run. The cause is then that timeout.
            eventually(() -> assertThrows(UnavailableException.class, () -> caller.counter(name).increment()).getCause() == failure);
            assertEquals(0, service.requests.size());
        }
    }

    @Test
    void tokenCallbackThatFailsAfterA401IsAskedAgain() throws Exception {
        AtomicInteger calls = new AtomicInteger();
        Supplier<String> flaky = () -> {
            if (calls.incrementAndGet() == 2) {
                throw new IllegalStateException("The identity provider is down.");
            }
            return "token-" + calls.get();
        };
        try (FakeService service = new FakeService(request -> request.header("Authorization").endsWith("-1") ? REJECTED : ONE);
                LockServiceClient caller = service.client().tokenSupplier(flaky).build()) {
            assertEquals(1, caller.counter(name).increment());
        }
    }

    @Test
    void rejectedCredentialsAfterALostResponseLeaveTheOutcomeUnknown() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        try (FakeService service = new FakeService(request -> attempts.incrementAndGet() == 1 ? FakeService.LOST : REJECTED);
                LockServiceClient caller = service.client().build()) {
            assertThrows(OutcomeUnknownException.class, () -> caller.counter(name).increment());
        }
    }

    @Test
    void replacedClientCertificateIsPresentedAfterA401ButNotWhileOnlyOneFileIsReplaced() throws Exception {
        for (String subject : List.of("server", "old", "new")) {
            createCertificate(subject);
        }
        Path authorities = Files.writeString(file("authorities"), Files.readString(file("old.crt")) + Files.readString(file("new.crt")));
        HttpsServer https = HttpsServer.create();
        SSLContext context = new PemFiles(file("server.crt"), file("server.key"), authorities).loadIfChanged();
        https.setHttpsConfigurator(new HttpsConfigurator(context) {
            @Override
            public void configure(HttpsParameters parameters) {
                SSLParameters tls = getSSLContext().getDefaultSSLParameters();
                tls.setNeedClientAuth(true);
                parameters.setSSLParameters(tls);
            }
        });
        FakeService.Script script = request -> {
            String subject = ((HttpsExchange) request.exchange()).getSSLSession().getPeerPrincipal().getName();
            return subject.equals("CN=new") ? ONE : REJECTED;
        };
        try (FakeService service = new FakeService(https, script);
                LockServiceClient caller =
                        service.client().caFile(file("server.crt")).clientCertificate(file("old.crt"), file("old.key")).build()) {
            Files.copy(file("new.crt"), file("old.crt"), StandardCopyOption.REPLACE_EXISTING);
            assertThrows(UnauthorizedException.class, () -> caller.counter(name).increment());
            assertThrows(UnauthorizedException.class, () -> RenewalPoolTest.renew(caller));

            Files.copy(file("new.key"), file("old.key"), StandardCopyOption.REPLACE_EXISTING);
            assertEquals(1, caller.counter(name).increment());
            assertEquals(1, RenewalPoolTest.renew(caller));
        }
    }

    @Test
    void handshakeMayTakeLongerThanATcpConnect() throws Exception {
        createCertificate("server");
        HttpsServer https = HttpsServer.create();
        https.setHttpsConfigurator(new HttpsConfigurator(new PemFiles(file("server.crt"), file("server.key"), null).loadIfChanged()) {
            @Override
            public void configure(HttpsParameters parameters) {
                assertDoesNotThrow(() -> Thread.sleep(1800));
                super.configure(parameters);
            }
        });
        try (FakeService service = new FakeService(https, request -> ONE);
                LockServiceClient caller = service.client().caFile(file("server.crt")).retryTimeout(LONG).build()) {
            assertEquals(1, caller.counter(name).increment());
        }
    }

    @Test
    void interruptDuringAnOutageHasTheLastFailureAsItsCause() throws Exception {
        try (FakeService service = new FakeService(request -> Reply.problem(503, "store-unavailable"));
                LockServiceClient caller = service.client().build()) {
            Background<Lease> waiter = inThread(() -> caller.lock(name).acquire());
            eventually(() -> service.requests.size() >= 2);

            waiter.thread().interrupt();

            // An attempt that was in flight adds an OutcomeUnknownException in between.
            Throwable cause = waiter.failure().getCause();
            assertInstanceOf(UnavailableException.class, cause instanceof OutcomeUnknownException ? cause.getCause() : cause);
        }
    }

    @Test
    void interruptedWriteIsOutcomeUnknownAndKeepsTheInterruptStatus() throws Exception {
        Thread thread = Thread.currentThread();
        FakeService.Script script = request -> {
            thread.interrupt();
            block();
            return ONE;
        };
        try (FakeService service = new FakeService(script);
                LockServiceClient caller = service.client().build()) {
            assertThrows(OutcomeUnknownException.class, () -> caller.counter(name).increment());
            assertTrue(Thread.interrupted());
        }
    }

    @Test
    void invalidSettingsAreRejectedWithoutRevealingSecrets() {
        for (ClientBuilder builder : List.of(
                LockServiceClient.builder().key("sec\nret"),
                LockServiceClient.builder().urls("http://ann:secret@localhost"),
                LockServiceClient.builder().urls("localhost:8080"),
                LockServiceClient.builder().keyFile(file("missing")))) {
            assertFalse(assertThrows(IllegalArgumentException.class, builder::build).getMessage().contains("ret"));
        }
        assertThrows(IllegalArgumentException.class, () -> client.lock("a\ud800"));
    }

    @Test
    void urlWithAPasswordIsRejectedWithoutShowingAnyPartOfIt() {
        for (String start : List.of("http://", "", "ftp://", "http:/", "invalid,http://")) {
            for (char character : ",/?#@% [:".toCharArray()) {
                for (String prefix : List.of("secret", "123")) {
                    ClientBuilder builder = LockServiceClient.builder().urls(start + "user:" + prefix + character + "secret@host");
                    String message = assertThrows(IllegalArgumentException.class, builder::build).getMessage();
                    assertFalse(message.contains("secret"), message);
                    assertTrue(message.contains("password"), message);
                }
            }
        }
    }

    @Test
    void hostNameWithAnUnderscoreIsRejectedWithTheReason() {
        ClientBuilder builder = LockServiceClient.builder().urls("http://lock_service:8080");

        assertTrue(assertThrows(IllegalArgumentException.class, builder::build).getMessage().contains("underscore"));
    }

    private Path file(String fileName) {
        return directory.resolve(fileName);
    }

    private void createCertificate(String subject) throws Exception {
        String command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=%1$s"
                + " -keyout %1$s.key -out %1$s.crt -addext subjectAltName=IP:127.0.0.1";
        assertEquals(0, new ProcessBuilder(command.formatted(subject).split(" ")).directory(directory.toFile()).start().waitFor());
    }
}
