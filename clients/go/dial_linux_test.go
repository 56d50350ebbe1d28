package lockservice

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// deadHost returns an address that ignores connects, as a dead host does: Linux drops a SYN while the listener's backlog is full.
func deadHost(t *testing.T, address string) string {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	socket, _ := listener.(*net.TCPListener).SyscallConn()
	_ = socket.Control(func(descriptor uintptr) { _ = syscall.Listen(int(descriptor), 0) })
	filler, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { filler.Close() })
	return listener.Addr().String()
}

func TestConnectToADeadHostEndsBeforeItsAttemptTimesOut(t *testing.T) {
	t.Parallel()
	client, _ := New(&Options{URLs: []string{"http://" + deadHost(t, "127.0.0.1:0")}})
	defer client.Close()
	result := client.requester.attempt(context.Background(), client.requester.instances.urls[0], get("/v1/status", 0), maxSilence-time.Second)
	if result.hasTimedOut || result.isAmbiguous || !strings.Contains(result.problem.Detail, "i/o timeout") {
		t.Errorf("%+v: %v", result, result.problem)
	}
}

func TestDeadAndRefusingAddressesAreSkipped(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	deadHost(t, "127.0.0.2:"+port)
	connection, err := dialAny(context.Background(), []string{"127.0.0.2", "127.0.0.3", "127.0.0.1"}, port)
	if err != nil {
		t.Fatal(err)
	}
	connection.Close()
}

// It is not parallel, because it replaces the resolver.
func TestSlowLookupIsNotCutShortByTheConnectTimeout(t *testing.T) {
	defer func(original *net.Resolver) { net.DefaultResolver = original }(net.DefaultResolver)
	respondAt := time.Now().Add(connectTimeout + 500*time.Millisecond)
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		if err := sleep(ctx, time.Until(respondAt)); err != nil {
			return nil, err
		}
		return nil, errors.New("the lookup's own result")
	}}
	if _, err := dial(context.Background(), "tcp", "slow.invalid:1"); !strings.Contains(err.Error(), "the lookup's own result") {
		t.Error(err)
	}
}

// It is not parallel, because it starves the process. Each busy goroutine runs for at least 10 ms before it is preempted.
func TestConnectSucceedsInAProcessThatIsShortOfCPUTime(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var isDone atomic.Bool
	defer isDone.Store(true)
	var started sync.WaitGroup
	for i := 0; i < 200; i++ {
		started.Add(1)
		go func() {
			started.Done()
			for !isDone.Load() {
			}
		}()
	}
	started.Wait()
	results := make(chan dialResult, 1)
	dialOne(context.Background(), listener.Addr().String(), results)
	result := <-results
	if result.err != nil {
		t.Fatal(result.err)
	}
	result.connection.Close()
}
