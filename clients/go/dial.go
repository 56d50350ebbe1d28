package lockservice

import (
	"context"
	"fmt"
	"net"
	"os"
	"runtime"
	"time"
)

const (
	// connectTimeout allows for one lost SYN, which is resent after a second.
	connectTimeout = 1500 * time.Millisecond
	connectTick    = 100 * time.Millisecond
	// nextAddressDelay is the Connection Attempt Delay of RFC 8305 (Happy Eyeballs).
	nextAddressDelay = 250 * time.Millisecond
)

// dial gives each of the host's addresses connectTimeout. The timeout of a [net.Dialer] would include the DNS lookup, and be shared among
// the addresses.
func dial(ctx context.Context, _, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	lookup, cancel := context.WithTimeout(ctx, maxSilence)
	defer cancel()
	hosts, err := net.DefaultResolver.LookupHost(lookup, host)
	if err != nil {
		return nil, err
	}
	return dialAny(ctx, hosts, port)
}

type dialResult struct {
	connection net.Conn
	err        error
}

// dialAny returns the first connection that one of the hosts accepts, or else the first error. It dials the next host after a failure or
// after nextAddressDelay.
func dialAny(ctx context.Context, hosts []string, port string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan dialResult)
	var firstError error
	for started, failed := 0, 0; failed < len(hosts); {
		if started < len(hosts) {
			go dialOne(ctx, net.JoinHostPort(hosts[started], port), results)
			started++
		}
		select {
		case result := <-results:
			if result.err == nil {
				return result.connection, nil
			}
			failed++
			if firstError == nil {
				firstError = result.err
			}
		case <-time.After(nextAddressDelay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, firstError
}

func dialOne(ctx context.Context, address string, results chan<- dialResult) {
	connection, err := connectInTime(ctx, address)
	select {
	case results <- dialResult{connection, err}:
	case <-ctx.Done():
		if err == nil {
			_ = connection.Close()
		}
	}
}

// connectInTime gives up after connectTimeout. A deadline would also count the time until the dialing goroutine runs again, and so abort
// every connect of a process that is short of CPU time. The timeout is therefore counted in ticks, each of which lets other goroutines run.
func connectInTime(parent context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	go func() {
		defer cancel()
		for left := connectTimeout; left > 0; left -= connectTick {
			if sleep(ctx, connectTick) != nil {
				return
			}
			runtime.Gosched()
		}
	}()
	dialer := net.Dialer{KeepAlive: 5 * time.Second}
	connection, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil && ctx.Err() != nil && parent.Err() == nil {
		return nil, fmt.Errorf("dial tcp %s: %w", address, os.ErrDeadlineExceeded)
	}
	return connection, err
}
