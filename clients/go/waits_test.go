package lockservice_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

type logLines chan string

func (l logLines) Printf(format string, arguments ...any) {
	l <- fmt.Sprintf(format, arguments...)
}

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(request *http.Request) (*http.Response, error) {
	return f(request)
}

// afterOutage returns a client whose requests get a network error, 503 and 429, and then the given body. All three failures are beyond
// its retry timeout.
func afterOutage(t *testing.T, body string, log logLines) *lockservice.Client {
	var count atomic.Int32
	transport := transportFunc(func(*http.Request) (*http.Response, error) {
		status, text := http.StatusOK, body
		switch count.Add(1) {
		case 1:
			return nil, errors.New("connection reset")
		case 2:
			status, text = http.StatusServiceUnavailable, `{"code":"store-unavailable"}`
		case 3:
			status, text = http.StatusTooManyRequests, `{"code":"too-many-waiters","retryAfterMs":10}`
		}
		header := http.Header{"Content-Type": {"application/problem+json"}}
		return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(text))}, nil
	})
	client := must(lockservice.New(&lockservice.Options{RetryTimeout: 1, Logger: log, HTTPClient: &http.Client{Transport: transport}}))(t)
	t.Cleanup(client.Close)
	return client
}

func errorOf[T any](_ T, err error) error {
	return err
}

func TestWaitsRetryThroughOutageAnd429AndLogIt(t *testing.T) {
	t.Parallel()
	const reply = `{"leaseId":"l","ttlMs":3600000,"value":1,"messages":[{"leaseId":"m"}]}`
	forever := lockservice.Forever
	type client = *lockservice.Client
	for name, wait := range map[string]func(client) error{
		"Lock": func(c client) error { return errorOf(c.Lock("n").Acquire(ctx)) },
		"LockWithWait": func(c client) error {
			return errorOf(c.Lock("n").Acquire(ctx, &lockservice.LockOptions{Wait: timeout}))
		},
		"Semaphore": func(c client) error { return errorOf(c.Semaphore("n").Acquire(ctx)) },
		"RunWhileLeader": func(c client) error {
			return c.Election("n").RunWhileLeader(ctx, func(context.Context, *lockservice.Lease) error { return nil })
		},
		"Counter":   func(c client) error { return errorOf(c.Counter("n").WaitForAtLeast(ctx, 1, forever)) },
		"RateLimit": func(c client) error { return errorOf(c.RateLimit("n", lockservice.Rate{}).Take(ctx, 1, timeout)) },
		"Dequeue": func(c client) error {
			return errorOf(c.Queue("n").Dequeue(ctx, &lockservice.DequeueOptions{Wait: forever}))
		},
		"Consume": func(c client) error {
			running, stop := context.WithCancel(ctx)
			defer stop()
			return c.Queue("n").Consume(running, func(context.Context, *lockservice.Message) error { stop(); return nil })
		},
		"ConfigWatch": func(c client) error {
			running, stop := context.WithCancel(ctx)
			defer stop()
			return c.Config("n").Watch(running, func(*lockservice.ConfigValue) error { stop(); return nil })
		},
	} {
		wait := wait
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			log := make(logLines, 100)
			expectError(t, wait(afterOutage(t, reply, log)), nil)
			if len(log) == 0 || !strings.Contains(<-log, "retrying /v1/") {
				t.Error("The outage was not logged.")
			}
		})
	}
}

func TestWatchSurvivesOutageButNotTransientErrorOfItsHandler(t *testing.T) {
	t.Parallel()
	failure := &lockservice.Error{Code: "store-unavailable", Status: http.StatusServiceUnavailable}
	lock := afterOutage(t, "event: resync\ndata: {}\n\n", make(logLines, 100)).Lock("n")
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	expectError(t, lock.Watch(limited, func(lockservice.Event) error { return failure }), failure)
}

func TestResendThatOvertakesTheEndOfItsPreviousAttemptLogsNothing(t *testing.T) {
	t.Parallel()
	var count atomic.Int32
	log := make(logLines, 100)
	waiter := clientWith(t, lockservice.Options{Logger: log}, func(*http.Request) (int, string) {
		if count.Add(1) == 1 {
			return http.StatusConflict, `{"code":"idempotency-in-progress"}`
		}
		return http.StatusOK, grant
	})
	if must(waiter.Lock("n").Acquire(ctx))(t); len(log) > 0 {
		t.Error(<-log)
	}
}

func TestAttemptThatTimesOutBeforeItConnectsWasNotSent(t *testing.T) {
	t.Parallel()
	stall := func(ctx context.Context) (string, error) {
		<-ctx.Done()
		return "token", nil
	}
	stalled := must(lockservice.New(&lockservice.Options{RetryTimeout: 1, Token: stall}))(t)
	expectError(t, errorOf(stalled.Counter("stalled").Increment(ctx, 1)), lockservice.ErrUnavailable)
}

func TestFiniteWaitFailsOnceItHasElapsed(t *testing.T) {
	t.Parallel()
	unreachable := must(lockservice.New(&lockservice.Options{URLs: []string{deadAddress}, RetryTimeout: 1, Logger: make(logLines, 100)}))(t)
	_, err := unreachable.Lock("n").Acquire(ctx, &lockservice.LockOptions{Wait: 300 * time.Millisecond})
	expectError(t, err, lockservice.ErrUnavailable)
}
