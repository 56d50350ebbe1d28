package lockservice_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
	"example.com/lockservice/lockservice/clients/go/lockservicetest"
)

// timeout is generous, because other tests may be competing for the CPU.
const timeout = 90 * time.Second

// shortTTL is for tests that wait for a renewal. The renewal is due after 5 s and the lease is lost after 12 s, so a stall may last 7 s.
const shortTTL = 15 * time.Second

// childMode is the environment variable that makes the test binary act as the child process of a test.
const childMode = "LOCKSERVICE_TEST_CHILD"

// All tests share one service, and each uses its own resource names.
var (
	service *lockservicetest.Service
	client  *lockservice.Client
	ctx     = context.Background()
)

// LOCKSERVICE_TEST_COMMAND starts the service. The default is dotnet run.
func TestMain(m *testing.M) {
	children := map[string]func() error{
		"paused": runPausedChild, "clock": runClockChild, "proxy": runProxyChild, "panic": runPanicChild,
		"burst": runBurstChild, "no-files": runNoFilesChild, "unusable-proxy": runUnusableProxyChild, "stuck": runStuckChild,
	}
	if child := children[os.Getenv(childMode)]; child != nil {
		if err := child(); err != nil {
			log.Fatal(err)
		}
		return
	}
	// The tests spend most of their time waiting, so run more of them in parallel than there are processors.
	_ = flag.Set("test.parallel", "16")
	command := os.Getenv("LOCKSERVICE_TEST_COMMAND")
	if command == "" {
		command = "dotnet run --no-launch-profile --project ../../src/LockService.Api"
	}
	var err error
	if service, err = lockservicetest.Start("sh", "-c", "exec "+command); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Setenv("LOCKSERVICE_URL", service.URL)
	client = connect(service.URL)
	status := m.Run()
	client.Close()
	service.Close()
	os.Exit(status)
}

func connect(urls ...string) *lockservice.Client {
	client, err := lockservice.New(&lockservice.Options{URLs: urls, RetryTimeout: timeout})
	if err != nil {
		panic(err)
	}
	return client
}

// must returns the value, or fails the test if there is an error.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// eventually waits for a condition.
func eventually(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	for end := time.Now().Add(timeout); !isTrue(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("Timed out waiting until %s.", what)
		}
	}
}

// A proxy forwards requests to the service, and drops or delays its responses.
type proxy struct {
	*httptest.Server
	mu     sync.Mutex
	toDrop int
	delay  time.Duration
	keys   []string
}

func newProxy(t *testing.T) *proxy {
	p := &proxy{}
	p.Server = httptest.NewServer(http.HandlerFunc(p.forward))
	t.Cleanup(func() {
		p.set(0, 0)
		p.CloseClientConnections()
		p.Close()
	})
	return p
}

// set sets the number of responses to drop, and the delay of each response.
func (p *proxy) set(toDrop int, delay time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.toDrop, p.delay = toDrop, delay
}

// received returns the idempotency keys of all requests.
func (p *proxy) received() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]string{}, p.keys...)
}

func (p *proxy) forward(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	p.mu.Lock()
	p.keys = append(p.keys, r.Header.Get("Idempotency-Key"))
	p.mu.Unlock()
	request, _ := http.NewRequestWithContext(r.Context(), r.Method, service.URL+r.URL.RequestURI(), bytes.NewReader(body))
	request.Header = r.Header
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	defer response.Body.Close()
	body, _ = io.ReadAll(response.Body)
	if p.isLost(r.Context()) {
		panic(http.ErrAbortHandler)
	}
	for name, values := range response.Header {
		w.Header()[name] = values
	}
	w.WriteHeader(response.StatusCode)
	_, _ = w.Write(body)
}

func (p *proxy) isLost(ctx context.Context) bool {
	for start := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		p.mu.Lock()
		isOver := time.Since(start) >= p.delay || ctx.Err() != nil
		if isOver && p.toDrop > 0 {
			p.toDrop--
			p.mu.Unlock()
			return true
		}
		p.mu.Unlock()
		if isOver {
			return false
		}
	}
}

// deadAddress refuses connections. Unlike a port that was just free, it cannot be assigned to the listener of another test.
const deadAddress = "http://127.0.0.1:1"
