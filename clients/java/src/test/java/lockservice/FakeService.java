package lockservice;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** An HTTP server whose responses a test controls. */
final class FakeService implements AutoCloseable {
    /** Closes the connection instead of responding. */
    static final Reply LOST = new Reply(0, "");

    final List<Received> requests = new CopyOnWriteArrayList<>();

    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    record Received(String path, JsonNode body, HttpExchange exchange) {
        String header(String name) {
            return exchange.getRequestHeaders().getFirst(name);
        }

        List<String> leaseIds() {
            return List.of(Json.WIRE.convertValue(body.get("leaseIds"), String[].class));
        }

        /** Keeps the request waiting, and throws when the client has closed the connection. */
        void sendHeartbeats() throws IOException, InterruptedException {
            exchange.getResponseHeaders().set("Preference-Applied", "heartbeat");
            exchange.sendResponseHeaders(202, 0);
            while (true) {
                exchange.getResponseBody().write('\n');
                exchange.getResponseBody().flush();
                Thread.sleep(100);
            }
        }
    }

    /** Single quotes in the JSON stand for double quotes. */
    record Reply(int status, String json) {
        static Reply ok(String json) {
            return new Reply(200, json);
        }

        static Reply problem(int status, String code) {
            return new Reply(status, "{'code':'" + code + "'}");
        }

        static Reply grant(long ttlMs) {
            return ok("{'leaseId':'a','fencingToken':1,'ttlMs':" + ttlMs + "}");
        }

        static Reply renewed(long ttlMs) {
            return ok("{'renewed':[{'leaseId':'a','ttlMs':" + ttlMs + "}],'lost':[]}");
        }
    }

    interface Script {
        Reply answer(Received request) throws Exception;
    }

    FakeService(Script script) throws IOException {
        this(HttpServer.create(), script);
    }

    FakeService(HttpServer server, Script script) throws IOException {
        this.server = server;
        server.bind(new InetSocketAddress("127.0.0.1", 0), 1024);
        server.setExecutor(threads);
        server.createContext("/", exchange -> serve(exchange, script));
        server.start();
    }

    ClientBuilder client() {
        return LockServiceClient.builder().urls(url());
    }

    String url() {
        String scheme = server instanceof HttpsServer ? "https" : "http";
        return scheme + "://127.0.0.1:" + server.getAddress().getPort();
    }

    List<Received> requestsTo(String suffix) {
        return requests.stream().filter(request -> request.path().endsWith(suffix)).toList();
    }

    /** Counts writes without their retries. */
    long callsTo(String suffix) {
        return requestsTo(suffix).stream().map(request -> request.header("Idempotency-Key")).distinct().count();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }

    private void serve(HttpExchange exchange, Script script) throws IOException {
        String path = exchange.getRequestURI().getPath();
        Received request = new Received(path, new ObjectMapper().readTree(exchange.getRequestBody().readAllBytes()), exchange);
        requests.add(request);
        Reply reply;
        try {
            if (path.endsWith("/leases/revoked")) {
                reply = Reply.problem(403, "forbidden");
            } else {
                reply = path.endsWith("/release") ? Reply.ok("{'lost':[]}") : script.answer(request);
            }
        } catch (Exception e) {
            throw new IOException(e);
        }
        if (reply == LOST) {
            throw new IOException("The script drops the response.");
        }
        byte[] body = reply.json().replace('\'', '"').getBytes(UTF_8);
        exchange.getResponseHeaders().set("Content-Type", reply.status() < 400 ? "application/json" : "application/problem+json");
        exchange.sendResponseHeaders(reply.status(), body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
