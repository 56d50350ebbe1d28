package lockservice

import "net/http"

// maxIdleRenewals leaves two of a renewal's six attempts for new connections. Behind a TCP load balancer, all idle connections may lead to
// a frozen instance.
const maxIdleRenewals = 4

// pools keeps the connections of background renewals apart from those of other calls. After a failure, the waits that reconnect would
// otherwise take or close the connection of a renewal, and every renewal would queue for a TLS handshake behind them.
type pools struct {
	// Both are the same client if its transport cannot be copied.
	calls, renewals *http.Client
}

func newPools(client http.Client) *pools {
	// A total timeout would cut off waits and slow transfers, and a redirect could leak the key.
	client.Timeout = 0
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	transport := copyTransport(client.Transport)
	if transport == nil {
		return &pools{&client, &client}
	}
	if transport.MaxIdleConnsPerHost > maxIdleRenewals {
		transport.MaxIdleConnsPerHost = maxIdleRenewals
	}
	renewals := client
	renewals.Transport = transport
	return &pools{&client, &renewals}
}

// copyTransport returns a transport with the same settings and its own connections, or nil if that is impossible.
func copyTransport(transport http.RoundTripper) *http.Transport {
	if transport == nil {
		transport = http.DefaultTransport
	}
	original, isStandard := transport.(*http.Transport)
	if !isStandard {
		return nil
	}
	clone := original.Clone()
	if len(clone.TLSNextProto) > 0 {
		// The application has installed these functions, as http2.ConfigureTransport does. They add connections to the original's pool.
		return nil
	}
	if original.TLSNextProto["h2"] != nil {
		// If the original has enabled HTTP/2 by default, its clone would offer that protocol in the handshake without speaking it.
		clone.ForceAttemptHTTP2 = true
	}
	return clone
}

func (p *pools) of(call call) *http.Client {
	if call.isBackgroundRenewal {
		return p.renewals
	}
	return p.calls
}

func (p *pools) closeIdleConnections() {
	p.calls.CloseIdleConnections()
	p.renewals.CloseIdleConnections()
}
