package lockservice;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Moves on to a host name's next address after a failure. Thread-safe.
 *
 * <p>{@code java.net.http} connects only to the first address. Putting another address into the URL would change the Host header, by
 * which a proxy may choose between installations. This class names the address as the request's HTTP proxy instead. The request then has
 * an absolute URL, which every server must accept (RFC 9112, section 3.2.2). That does not work for HTTPS, which would ask for a tunnel.
 */
final class HostAddresses extends ProxySelector {
    private static final List<Proxy> DIRECT = List.of(Proxy.NO_PROXY);

    /** The address for each host and port that does not use its first address. */
    private final Map<String, InetAddress> alternatives = new ConcurrentHashMap<>();

    /**
     * The address that requests for a host currently go to.
     *
     * @param count the number of addresses to choose from, or 0 if there is no choice
     * @param leave moves on to the next address. Concurrent failures advance only once
     */
    record Choice(int count, Runnable leave) {}

    Choice resolve(URI url) {
        String authority = url.getAuthority();
        List<InetAddress> all = addressesOf(url);
        InetAddress current = alternatives.computeIfPresent(authority, (key, address) -> all.contains(address) ? address : null);
        int next = current == null ? 1 : all.indexOf(current) + 1;
        InetAddress successor = next < all.size() ? all.get(next) : null;
        return new Choice(all.size(), () -> alternatives.compute(authority, (key, address) -> address == current ? successor : address));
    }

    @Override
    public List<Proxy> select(URI url) {
        InetAddress address = url.getScheme().equals("http") ? alternatives.get(url.getAuthority()) : null;
        if (address == null) {
            return configuredProxies(url);
        }
        return List.of(new Proxy(Proxy.Type.HTTP, new InetSocketAddress(address, url.getPort() < 0 ? 80 : url.getPort())));
    }

    @Override
    public void connectFailed(URI url, SocketAddress address, IOException failure) {
        // java.net.http does not call this method.
    }

    private static List<InetAddress> addressesOf(URI url) {
        try {
            boolean canChoose = url.getScheme().equals("http") && configuredProxies(url).equals(DIRECT);
            return canChoose ? List.of(InetAddress.getAllByName(url.getHost())) : List.of();
        } catch (UnknownHostException e) {
            // A pooled connection may still work. Otherwise the request reports the failure.
            return List.of();
        }
    }

    private static List<Proxy> configuredProxies(URI url) {
        ProxySelector selector = getDefault();
        return selector == null ? DIRECT : selector.select(url);
    }
}
