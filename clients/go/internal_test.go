package lockservice

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func leaseWith(ttl, remaining time.Duration) *Lease {
	return &Lease{id: NewSecret("id"), token: 1, ttl: ttl, expiry: now() + remaining}
}

func TestLeaseIsLostAFifthOfTTLBeforeExpiry(t *testing.T) {
	if err := leaseWith(time.Hour, 13*time.Minute).Check(); err != nil {
		t.Error(err)
	}
	lost := leaseWith(time.Hour, 12*time.Minute)
	select {
	case <-lost.Context(context.Background()).Done():
	default:
		t.Error("The lease's context has not ended.")
	}
	if !errors.Is(lost.Check(), ErrLeaseLost) {
		t.Error("Check does not report the loss.")
	}
}

func TestLateRenewalDoesNotReviveLostLease(t *testing.T) {
	lease := leaseWith(time.Hour, 0)
	lease.extend(now() + time.Hour)
	if lease.Check() == nil {
		t.Error("The lost lease is held again.")
	}
}

func TestReleaseBeginsWithCancelledContextsWhileAnotherGoroutineIsEndingTheLease(t *testing.T) {
	lease := leaseWith(time.Hour, time.Hour)
	// Keep the channel, as a blocked goroutine does. Calling Done again would cancel the context by itself.
	done := lease.Context(context.Background()).Done()
	stalled, resume := make(chan struct{}), make(chan struct{})
	defer close(resume)
	var calls atomic.Int64
	cancel := lease.contexts[0].cancel
	lease.contexts[0].cancel = func(cause error) {
		if calls.Add(1) == 1 {
			close(stalled)
			<-resume
		}
		cancel(cause)
	}
	go lease.end(ErrLeaseLost)
	<-stalled

	lease.beginRelease(ErrClosed)

	select {
	case <-done:
	default:
		t.Error("The release can be sent before the lease's context has ended.")
	}
}

func TestReorderedRenewalDoesNotShortenLease(t *testing.T) {
	lease := leaseWith(time.Hour, time.Hour)
	lease.extend(now() + time.Hour)
	lease.extend(now() + time.Minute)
	if lease.Remaining() < 59*time.Minute {
		t.Error(lease.Remaining())
	}
}

func TestSuccessfulRenewalCausesNoScanUnlessTheNextOneIsDueEarlier(t *testing.T) {
	lease := leaseWith(time.Hour, time.Hour)
	r := newRenewer(1, nil)
	r.due[lease] = schedule{at: now() + time.Minute}
	r.sendDue()

	r.apply([]*Lease{lease}, now(), expiries{lease.ID(): now() + time.Hour})
	if len(r.changed) > 0 {
		t.Error("The response has woken the renewer.")
	}
	sentAt := now() - time.Hour
	r.apply([]*Lease{lease}, sentAt, expiries{lease.ID(): sentAt + time.Hour})
	if len(r.changed) == 0 {
		t.Error("The renewer sleeps although a renewal is due.")
	}
}

// clientOf returns a client of a server that grants every request, after passing its path and body to record.
func clientOf(t *testing.T, record func(path, body string)) *Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		record(r.URL.Path, string(body))
		_, _ = io.WriteString(w, `{"leaseId":"l","ttlMs":3600000}`)
	}))
	t.Cleanup(server.Close)
	client, err := New(&Options{URLs: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

func TestLostLockIsReleased(t *testing.T) {
	var releases atomic.Int64
	client := clientOf(t, func(path, _ string) {
		if strings.HasSuffix(path, "/release") {
			releases.Add(1)
		}
	})
	lose := func(_ context.Context, lease *Lease) error { return lease.end(ErrLeaseLost) }
	if err := client.WithLock(context.Background(), "job", lose); !errors.Is(err, ErrLeaseLost) || releases.Load() != 1 {
		t.Errorf("%d releases were sent: %v", releases.Load(), err)
	}
}

func TestURLsCanBeACommaSeparatedList(t *testing.T) {
	t.Setenv("LOCKSERVICE_URL", "http://a:1, http://b:2/ ,")
	for _, option := range [][]string{nil, {"http://a:1,http://b:2"}} {
		if urls, err := baseURLs(option); strings.Join(urls, " ") != "http://a:1 http://b:2" {
			t.Errorf("%q: %v", urls, err)
		}
	}
}

func TestZeroBackoffIsSent(t *testing.T) {
	var sent atomic.Value
	client := clientOf(t, func(_, body string) { sent.Store(strings.TrimSpace(body)) })
	if _, err := client.Queue("q").Set(context.Background(), QueueSettings{Backoff: new(time.Duration)}); err != nil {
		t.Fatal(err)
	}
	if sent.Load() != `{"backoffMs":0}` {
		t.Error(sent.Load())
	}
}

// Now exposes the lease clock to the external tests.
var Now = now

func TestConcurrentFailuresAdvanceByOneInstance(t *testing.T) {
	in := newInstances([]string{"a", "b", "c"})
	in.fail("a")
	in.fail("a")
	if chosen := in.choose("/v1/status", true); chosen != "b" {
		t.Error(chosen)
	}
}

func TestLongWaitIsResentToTheSameInstanceWithTheSameKey(t *testing.T) {
	t.Parallel()
	requests := make(chan string, 1000)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.ReadAll(r.Body)
		requests <- r.URL.Path + " " + r.Header.Get("Idempotency-Key")
		<-r.Context().Done()
	}))
	defer server.Close()
	client, err := New(&Options{URLs: []string{server.URL + "/a", server.URL + "/b"}})
	if err != nil {
		t.Fatal(err)
	}
	client.requester.resendInterval = 200 * time.Millisecond
	defer client.Close()
	go client.requester.do(context.Background(), write(http.MethodPost, "/v1/locks/n/acquire", Object{}, Forever))
	if first, second := <-requests, <-requests; first != second {
		t.Errorf("%s was resent as %s.", first, second)
	}
}

func TestCancellingWatchDoesNotFailOver(t *testing.T) {
	stream := func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write([]byte("event: resync\ndata: null\n\n"))
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}
	server := httptest.NewServer(http.HandlerFunc(stream))
	defer server.Close()
	client, err := New(&Options{URLs: []string{server.URL, "http://b"}})
	if err != nil {
		t.Fatal(err)
	}
	c := client.requester
	ctx, stop := context.WithCancel(context.Background())
	if err := c.watch(ctx, "/v1/leases/revoked", func(Event) error { stop(); return nil }); err != nil {
		t.Error(err)
	}
	if c.instances.choose("/v1/status", true) != server.URL {
		t.Error("The client failed over.")
	}
}

func TestWithdrawalThatStaysQueuedIsDropped(t *testing.T) {
	w := newWithdrawals(nil)
	w.slots, w.maxQueueTime = nil, time.Millisecond
	w.runInTurn(func(sender) { t.Error("The withdrawal ran without a slot.") })
}
