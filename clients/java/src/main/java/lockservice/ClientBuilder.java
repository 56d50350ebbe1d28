package lockservice;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jetbrains.annotations.Nullable;

/** Configures a {@link LockServiceClient}. All settings are optional. Not thread-safe. */
public final class ClientBuilder {
    private @Nullable List<String> urls;
    private @Nullable Supplier<String> tokenSupplier;
    private @Nullable String key;
    private @Nullable Path keyFile;
    private @Nullable Path certificateFile = pathVariable("LOCKSERVICE_CLIENT_CERT_FILE");
    private @Nullable Path privateKeyFile = pathVariable("LOCKSERVICE_CLIENT_KEY_FILE");
    private @Nullable Path authorityFile = pathVariable("LOCKSERVICE_CA_FILE");
    private @Nullable SSLContext sslContext;
    private @Nullable String owner;
    private @Nullable ObjectMapper objectMapper;
    private Duration retryTimeout = Duration.ofSeconds(30);

    ClientBuilder() {}

    /**
     * Sets the base URLs of the service's instances, which may include a path. The client routes by resource, and fails over after
     * an error. The default is {@code LOCKSERVICE_URL}, or else {@code http://127.0.0.1:8080}. The variable, and each argument, can be a
     * comma-separated list. The URLs must belong to one installation, because two stores would each grant the same lock.
     *
     * <p>With HTTPS, {@code java.net.http} connects only to the first address of a host name, so list a URL for each instance or use a load
     * balancer. Proxies are set with the JVM's {@code http.proxyHost} and {@code https.proxyHost} properties.
     */
    public ClientBuilder urls(String... baseUrls) {
        return urls(List.of(baseUrls));
    }

    /** Like {@link #urls(String...)}. */
    public ClientBuilder urls(List<String> baseUrls) {
        urls = List.copyOf(baseUrls);
        return this;
    }

    /** Sets an API key or bearer token. The default is {@code LOCKSERVICE_KEY}, or else the file in {@code LOCKSERVICE_KEY_FILE}. */
    public ClientBuilder key(String apiKey) {
        key = Objects.requireNonNull(apiKey, "apiKey");
        return this;
    }

    /** Takes the key or token from the first line of a file. The client reads it again after a second, and after every 401. */
    public ClientBuilder keyFile(Path file) {
        keyFile = Objects.requireNonNull(file, "file");
        return this;
    }

    /**
     * Takes the token from a callback, in preference to a key or key file. The client calls it before every attempt and after every 401,
     * from several threads, so it should cache the token. If it throws, the attempt fails as if the service were unreachable.
     */
    public ClientBuilder tokenSupplier(Supplier<String> supplier) {
        tokenSupplier = Objects.requireNonNull(supplier, "supplier");
        return this;
    }

    /**
     * Sets PEM files with a client certificate chain and its unencrypted PKCS #8 key, which may be the same file. The client notices when
     * they are replaced. The defaults are {@code LOCKSERVICE_CLIENT_CERT_FILE} and {@code LOCKSERVICE_CLIENT_KEY_FILE}.
     */
    public ClientBuilder clientCertificate(Path certificate, Path privateKey) {
        certificateFile = Objects.requireNonNull(certificate, "certificate");
        privateKeyFile = Objects.requireNonNull(privateKey, "privateKey");
        return this;
    }

    /** Sets a PEM file with the authorities to trust. The default is {@code LOCKSERVICE_CA_FILE}, or else the JVM's trust store. */
    public ClientBuilder caFile(Path file) {
        authorityFile = Objects.requireNonNull(file, "file");
        return this;
    }

    /** Sets the TLS settings, in preference to any PEM files. The client does not reload them. */
    public ClientBuilder sslContext(SSLContext context) {
        sslContext = Objects.requireNonNull(context, "context");
        return this;
    }

    /** Sets the name that others see as the holder of a lock, as a candidate or as a group member. The default is {@code host:pid}. */
    public ClientBuilder owner(String name) {
        owner = Objects.requireNonNull(name, "name");
        return this;
    }

    /** Sets how long a call is retried while the service is unavailable, by default 30 s. A longer wait is retried for its duration. */
    public ClientBuilder retryTimeout(Duration timeout) {
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("The retry timeout must not be negative, but is " + timeout + ".");
        }
        retryTimeout = timeout;
        return this;
    }

    /**
     * Sets the mapper for message bodies and other values of the application. The client uses a copy that also rejects missing and null
     * record components, and values that would lose data. The default mapper ignores unknown fields, rejects NaN and infinities, reads
     * untyped decimal numbers as {@code BigDecimal}, and uses the Jackson modules that it finds on the class path.
     *
     * <p>A call throws {@link IllegalArgumentException} and sends nothing if its value contains an unpaired surrogate, map keys with the
     * same text, or a type that Jackson cannot write, such as an {@code Optional} without {@code jackson-datatype-jdk8}.
     */
    public ClientBuilder objectMapper(ObjectMapper mapper) {
        objectMapper = Objects.requireNonNull(mapper, "mapper");
        return this;
    }

    /**
     * Creates the client. It connects on its first call.
     *
     * @throws IllegalArgumentException if a URL or key is invalid, or a file cannot be read
     */
    public LockServiceClient build() {
        String defaultUrl = Objects.requireNonNullElse(variable("LOCKSERVICE_URL"), "http://127.0.0.1:8080");
        Instances instances = new Instances(urls == null ? List.of(defaultUrl) : urls);
        boolean hasKey = tokenSupplier != null || key != null || keyFile != null;
        boolean hasPemFiles = certificateFile != null || authorityFile != null;
        Credentials credentials = new Credentials(
                tokenSupplier,
                hasKey ? key : variable("LOCKSERVICE_KEY"),
                hasKey ? keyFile : pathVariable("LOCKSERVICE_KEY_FILE"),
                sslContext,
                hasPemFiles ? new PemFiles(certificateFile, privateKeyFile, authorityFile) : null);
        Requester requester = new Requester(instances, credentials, Clock.nanos(retryTimeout));
        String name = owner == null ? hostName() + ":" + ProcessHandle.current().pid() : owner;
        return new LockServiceClient(requester, new Json(objectMapper), name);
    }

    private static String hostName() {
        // Containers set the variable, which saves a DNS lookup.
        String name = variable("HOSTNAME");
        try {
            return name == null ? InetAddress.getLocalHost().getHostName() : name;
        } catch (UnknownHostException e) {
            return "unknown-" + UUID.randomUUID().toString().substring(0, 8);
        }
    }

    private static @Nullable String variable(String name) {
        String value = System.getenv(name);
        return value == null || value.isBlank() ? null : value;
    }

    private static @Nullable Path pathVariable(String name) {
        String value = variable(name);
        return value == null ? null : Path.of(value);
    }
}
