package lockservice_test

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// incrementOnce makes a single attempt.
func incrementOnce(t *testing.T, url string) error {
	client := must(lockservice.New(&lockservice.Options{URLs: []string{url}, RetryTimeout: 1}))(t)
	return errorOf(client.Counter("n").Increment(ctx, 1))
}

func TestFailedOrHungTLSHandshakeIsUnavailable(t *testing.T) {
	t.Parallel()
	plain := serve(t, func(http.ResponseWriter, *http.Request) {})
	expectError(t, incrementOnce(t, strings.Replace(plain, "http", "https", 1)), lockservice.ErrUnavailable)
	silent := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer silent.Close()
	expectError(t, incrementOnce(t, "https://"+silent.Addr().String()), lockservice.ErrUnavailable)
}

func TestWriteWithoutResponseIsOutcomeUnknown(t *testing.T) {
	t.Parallel()
	url := serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	client := must(lockservice.New(&lockservice.Options{URLs: []string{url}, RetryTimeout: 3 * time.Second}))(t)
	expectError(t, errorOf(client.Counter("n").Increment(ctx, 1)), lockservice.ErrOutcomeUnknown)
}

func TestSlowButSteadyDownloadDoesNotTimeOut(t *testing.T) {
	t.Parallel()
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		for i := 0; i < 90; i++ {
			fmt.Fprint(w, "x")
			w.(http.Flusher).Flush()
			time.Sleep(100 * time.Millisecond)
		}
	})
	if value := must(connect(url).Config("n").Get(ctx))(t); len(value.Body) != 90 {
		t.Errorf("Received %d bytes.", len(value.Body))
	}
}

func TestStalledDownloadTimesOut(t *testing.T) {
	t.Parallel()
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	client := must(lockservice.New(&lockservice.Options{URLs: []string{url}, RetryTimeout: 1}))(t)
	expectError(t, errorOf(client.Config("n").Get(ctx)), lockservice.ErrUnavailable)
}

func TestBaseURLMayHavePath(t *testing.T) {
	t.Parallel()
	url, requests := scripted(t, "")
	for _, path := range []string{"/shard-a", "/shard-a/"} {
		must(connect(url + path).Counter("n").Get(ctx))(t)
	}
	for _, request := range *requests {
		if request.URL.Path != "/shard-a/v1/counters/n" {
			t.Error(request.URL)
		}
	}
}

// Go reads the proxy variables once per process, so the client runs in a child process.
func TestProxyVariablesApplyExceptToLoopback(t *testing.T) {
	t.Parallel()
	for _, casing := range []func(string) string{strings.ToLower, strings.ToUpper} {
		var hosts sync.Map
		proxy := serve(t, func(w http.ResponseWriter, r *http.Request) {
			hosts.Store(r.Host, true)
			fmt.Fprint(w, "{}")
		})
		child := exec.Command(os.Args[0])
		child.Env = []string{childMode + "=proxy", casing("http_proxy") + "=" + proxy}
		if output, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		hosts.Range(func(host, _ any) bool {
			if host != "locks.invalid" {
				t.Errorf("A request for %s went through the proxy.", host)
			}
			return true
		})
	}
}

func runProxyChild() error {
	for _, host := range []string{"localhost", "LOCALHOST", "127.0.0.2", "0.0.0.0", "[::1]"} {
		client, err := lockservice.New(&lockservice.Options{URLs: []string{"http://" + host + ":2"}, RetryTimeout: 1})
		if err != nil {
			return err
		}
		_, _ = client.Counter("n").Get(ctx)
	}
	return errorOf(connect("http://locks.invalid").Counter("n").Get(ctx))
}

func TestStartOfProxyPasswordIsNotTakenForItsPort(t *testing.T) {
	t.Parallel()
	for password, expected := range map[string]string{
		"3/secret":   "percent-encode",
		"3?secret":   "percent-encode",
		"3#secret":   "percent-encode",
		"3%2Fsecret": "127.0.0.1:2",
	} {
		child := exec.Command(os.Args[0])
		child.Env = []string{childMode + "=unusable-proxy", "http_proxy=http://localhost:" + password + "@127.0.0.1:2"}
		if output, err := child.CombinedOutput(); err != nil || !strings.Contains(string(output), expected) {
			t.Errorf("%s: %v: %s", password, err, output)
		}
	}
}

func runUnusableProxyChild() error {
	client, err := lockservice.New(&lockservice.Options{URLs: []string{"http://locks.invalid"}, RetryTimeout: 1})
	if err != nil {
		return err
	}
	if _, err = client.Counter("n").Increment(ctx, 1); !errors.Is(err, lockservice.ErrUnavailable) {
		return err
	}
	fmt.Println(err)
	return nil
}
