package lockservice

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// A scriptedAttempt is how a server handles one attempt. It first lets the given fake time pass.
type scriptedAttempt struct {
	takes   time.Duration
	respond http.HandlerFunc
}

func loseResponse(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func succeed(w http.ResponseWriter, _ *http.Request) {
	fmt.Fprint(w, `{"leaseId":"l","ttlMs":3600000}`)
}

func reportOutage(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(http.StatusServiceUnavailable)
	fmt.Fprint(w, `{"code":"store-unavailable"}`)
}

func breakAfterHeartbeat(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Preference-Applied", "heartbeat")
	w.WriteHeader(http.StatusAccepted)
	fmt.Fprintln(w)
}

// scriptedClient returns a client whose idempotency records age in fake time. Requests beyond the script succeed.
func scriptedClient(t *testing.T, retryTimeout time.Duration, script ...scriptedAttempt) *Client {
	var attempts, elapsed atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.ReadAll(r.Body)
		if strings.HasSuffix(r.URL.Path, "/revoked") {
			return
		}
		next := scriptedAttempt{0, succeed}
		if i := int(attempts.Add(1)); i <= len(script) {
			next = script[i-1]
		}
		elapsed.Add(int64(next.takes))
		next.respond(w, r)
	}))
	t.Cleanup(server.Close)
	client, err := New(&Options{URLs: []string{server.URL + "/shard"}, RetryTimeout: retryTimeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	client.requester.recordClock = func() time.Duration { return time.Duration(elapsed.Load()) }
	return client
}

func TestHarmfulWriteIsRetriedOnlyWithin110SecondsOfUnknownOutcome(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	increment := func(c *Client) error { _, err := c.Counter("n").Increment(ctx, 1); return err }
	take := func(c *Client) error { _, err := c.RateLimit("n", Rate{}).Take(ctx, 1, 100*time.Second); return err }
	acquire := func(c *Client) error { _, err := c.Lock("n").Acquire(ctx); return err }
	for name, test := range map[string]struct {
		call     func(*Client) error
		script   []scriptedAttempt
		expected error
	}{
		"within the limit":       {increment, []scriptedAttempt{{109 * time.Second, loseResponse}}, nil},
		"beyond the limit":       {increment, []scriptedAttempt{{111 * time.Second, loseResponse}}, ErrOutcomeUnknown},
		"from the first loss":    {increment, []scriptedAttempt{{time.Minute, loseResponse}, {time.Minute, loseResponse}}, ErrOutcomeUnknown},
		"after a definite error": {increment, []scriptedAttempt{{time.Hour, reportOutage}, {time.Minute, loseResponse}}, nil},
		"after a heartbeat":      {take, []scriptedAttempt{{time.Minute, breakAfterHeartbeat}, {time.Minute, loseResponse}}, ErrOutcomeUnknown},
		"harmless":               {acquire, []scriptedAttempt{{time.Hour, loseResponse}}, nil},
	} {
		if err := test.call(scriptedClient(t, Forever, test.script...)); !errors.Is(err, test.expected) {
			t.Errorf("%s: expected %v, but got %v", name, test.expected, err)
		}
	}
}

func TestErrorPageOfProxyIsRetriedAndReportedWithURLAndStatus(t *testing.T) {
	t.Parallel()
	page := scriptedAttempt{time.Minute, http.NotFound}
	if _, err := scriptedClient(t, Forever, page).Counter("n").Increment(context.Background(), 1); err != nil {
		t.Error(err)
	}
	_, err := scriptedClient(t, Forever, page, page).Counter("n").Increment(context.Background(), 1)
	if text := fmt.Sprint(err); !errors.Is(err, ErrOutcomeUnknown) || !strings.Contains(text, "404") || !strings.Contains(text, "/shard") {
		t.Error(err)
	}
}

func TestTimeoutNearDeadlineDoesNotHideErrorOfService(t *testing.T) {
	t.Parallel()
	hang := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	client := scriptedClient(t, 7*time.Second, scriptedAttempt{0, reportOutage}, scriptedAttempt{0, hang})
	_, err := client.Counter("n").Get(context.Background())
	if problem := new(Error); !errors.As(err, &problem) || problem.Code != "store-unavailable" {
		t.Error(err)
	}
}
