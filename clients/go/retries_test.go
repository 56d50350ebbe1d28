package lockservice_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

// scripted starts a server that responds with the given statuses and problem details in order, and then with a counter.
func scripted(t *testing.T, retryAfter string, statuses ...int) (url string, requests *[]*http.Request) {
	requests = new([]*http.Request)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		*requests = append(*requests, r)
		status := http.StatusOK
		if len(*requests) <= len(statuses) {
			status = statuses[len(*requests)-1]
			w.Header().Set("Retry-After", retryAfter)
			w.Header().Set("Content-Type", "application/problem+json")
		}
		w.WriteHeader(status)
		_, _ = w.Write([]byte(`{"value":1,"code":"scripted"}`))
	}))
	t.Cleanup(server.Close)
	return server.URL, requests
}

func TestRetryWaitsForRetryAfter(t *testing.T) {
	t.Parallel()
	url, requests := scripted(t, "1", http.StatusServiceUnavailable)
	start := time.Now()
	must(connect(url).Counter("patient").Increment(ctx, 1))(t)
	if took := time.Since(start); took < time.Second || len(*requests) != 2 {
		t.Errorf("%d requests in %v", len(*requests), took)
	}
}

func TestGatewayTimeoutMakesOutcomeUnknown(t *testing.T) {
	t.Parallel()
	url, _ := scripted(t, "3600", http.StatusGatewayTimeout, http.StatusServiceUnavailable)
	if _, err := connect(url).Counter("unknown").Increment(ctx, 1, nil); !errors.Is(err, lockservice.ErrOutcomeUnknown) {
		t.Error(err)
	}
}

func TestKeyIsReadFromKeyFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LOCKSERVICE_KEY_FILE", file)
	url, requests := scripted(t, "", http.StatusUnauthorized)
	_, err := connect(url).Counter("key").Get(ctx)
	var problem *lockservice.Error
	if !errors.As(err, &problem) || problem.Status != http.StatusUnauthorized || (*requests)[0].Header.Get("Authorization") != "Bearer secret" {
		t.Errorf("%v, %v", err, (*requests)[0].Header)
	}
}

func TestURLWithoutSchemeIsRejected(t *testing.T) {
	t.Parallel()
	if _, err := lockservice.New(&lockservice.Options{URLs: []string{"localhost:8080"}}); err == nil {
		t.Error("The URL was accepted.")
	}
}

func TestDurationWithoutUnitIsRejectedWithItsNameAndValue(t *testing.T) {
	t.Parallel()
	withoutUnit := time.Duration(30)
	url, requests := scripted(t, "")
	c := connect(url)
	errorOf := func(_ any, err error) error { return err }
	handle := func(context.Context, *lockservice.Message) error { return nil }
	running, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for i, one := range []struct {
		name string
		err  error
	}{
		{"TTL", errorOf(c.Lock("x").Acquire(ctx, &lockservice.LockOptions{TTL: 30}))},
		{"MaxHold", errorOf(c.Lock("x").Acquire(ctx, &lockservice.LockOptions{MaxHold: 30}))},
		{"TTL", errorOf(c.Semaphore("x").Acquire(ctx, &lockservice.SemaphoreOptions{TTL: 30}))},
		{"TTL", errorOf(c.Election("x").Campaign(ctx, &lockservice.ElectionOptions{TTL: 30}))},
		{"TTL", c.Once("x").Get(ctx, nil, nil, &lockservice.OnceOptions{TTL: 30})},
		{"ValueTTL", c.Once("x").Get(ctx, nil, nil, &lockservice.OnceOptions{ValueTTL: 30})},
		{"TTL", errorOf(c.Queue("x").EnqueueAll(ctx, []lockservice.OutgoingMessage{{Options: lockservice.MessageOptions{TTL: 30}}}))},
		{"Backoff", errorOf(c.Queue("x").Set(ctx, lockservice.QueueSettings{Backoff: &withoutUnit}))},
		{"Lease", c.Queue("x").Consume(running, handle, &lockservice.ConsumeOptions{Lease: 30})},
		{"RetryDelay", c.Queue("x").Consume(running, handle, &lockservice.ConsumeOptions{RetryDelay: 30})},
	} {
		if one.err == nil || !strings.Contains(one.err.Error(), one.name+" is 30ns") {
			t.Errorf("Case %d returned %v", i, one.err)
		}
	}
	if len(*requests) > 0 {
		t.Errorf("%d requests were sent.", len(*requests))
	}
}
