package lockservice_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

const grant = `{"leaseId":"l","ttlMs":3600000,"renewed":[{"leaseId":"l","ttlMs":3600000}]}`

// clientWith returns a client whose requests get their status and body from respond.
func clientWith(t *testing.T, options lockservice.Options, respond func(*http.Request) (int, string)) *lockservice.Client {
	options.HTTPClient = &http.Client{Transport: transportFunc(func(request *http.Request) (*http.Response, error) {
		status, body := respond(request)
		header := http.Header{"Content-Type": {"application/problem+json"}}
		return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(body))}, nil
	})}
	client := must(lockservice.New(&options))(t)
	t.Cleanup(client.Close)
	return client
}

func burst(count int, call func(i int) error) chan error {
	results := make(chan error, count)
	for i := 0; i < count; i++ {
		go func(i int) { results <- call(i) }(i)
	}
	return results
}

func TestQueuedCallsCanBeCancelledAndClosedAndDoNotBlockAHolder(t *testing.T) {
	t.Parallel()
	var sent atomic.Int32
	proceed := make(chan struct{})
	defer close(proceed)
	busy := clientWith(t, lockservice.Options{}, func(request *http.Request) (int, string) {
		if strings.HasSuffix(request.URL.Path, "/increment") && sent.Add(1) <= 64 {
			<-proceed
		}
		return http.StatusOK, grant
	})
	results := burst(65, func(int) error { return errorOf(busy.Counter("n").Increment(ctx, 1)) })
	eventually(t, "all slots are in use", func() bool { return sent.Load() >= 64 })

	expectError(t, busy.WithLock(ctx, "n", func(ctx context.Context, lease *lockservice.Lease) error { return lease.Renew(ctx) }), nil)
	impatient, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	expectError(t, errorOf(busy.Counter("n").Increment(impatient, 1)), context.DeadlineExceeded)
	busy.Close()
	expectError(t, <-results, lockservice.ErrClosed)
}

func TestQueueOutlastsTheRetryTimeoutOnlyWhileTheServiceResponds(t *testing.T) {
	t.Parallel()
	for status, expected := range map[int]error{http.StatusOK: nil, http.StatusServiceUnavailable: lockservice.ErrUnavailable} {
		var sent atomic.Int32
		slow := clientWith(t, lockservice.Options{RetryTimeout: 1}, func(*http.Request) (int, string) {
			sent.Add(1)
			time.Sleep(200 * time.Millisecond)
			return status, `{"code":"store-unavailable"}`
		})
		const calls = 1000
		results := burst(calls, func(int) error { return errorOf(slow.Counter("n").Increment(ctx, 1)) })
		for i := 0; i < calls; i++ {
			expectError(t, <-results, expected)
		}
		if expected != nil && sent.Load() == calls {
			t.Error("Every queued call waited for its own failure.")
		}
	}
}

func runWith1024Files(t *testing.T, mode string) {
	child := exec.Command("sh", "-c", `ulimit -n 1024 && exec "$0"`, os.Args[0])
	child.Env = append(os.Environ(), childMode+"="+mode)
	if output, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}

// It is not parallel, so that its load does not slow the other tests' calls.
func TestBurstsLeaveFilesForTheApplicationAndKeepAHeldLock(t *testing.T) {
	runWith1024Files(t, "burst")
}

func runBurstChild() error {
	client := connect()
	queue := client.Queue("burst")
	calls := []func(int) error{
		func(int) error { return errorOf(client.Counter("burst").Increment(ctx, 1)) },
		func(int) error { return errorOf(client.Lock("burst").Get(ctx)) },
		func(i int) error {
			lease, err := client.Lock(fmt.Sprint("burst-", i)).TryAcquire(ctx)
			if err != nil {
				return err
			}
			return lease.Release()
		},
		func(i int) error {
			if _, err := queue.Enqueue(ctx, i); err != nil {
				return err
			}
			messages, err := queue.Dequeue(ctx, &lockservice.DequeueOptions{Wait: timeout, Lease: time.Hour})
			if err != nil {
				return err
			}
			return queue.Ack(ctx, messages...)
		},
	}
	return client.WithLock(ctx, "burst", func(ctx context.Context, lease *lockservice.Lease) error {
		results := burst(2000, func(i int) error { return calls[i%len(calls)](i) })
		for i := 0; i < cap(results); i++ {
			if err := <-results; err != nil {
				return err
			}
			if _, err := os.ReadFile(os.DevNull); err != nil {
				return err
			}
		}
		return lease.Renew(ctx)
	})
}

func TestErrorSaysThatNoFileIsLeftAndNothingWasSent(t *testing.T) {
	t.Parallel()
	runWith1024Files(t, "no-files")
}

func runNoFilesChild() error {
	client, err := lockservice.New(&lockservice.Options{RetryTimeout: 7 * time.Second})
	for err == nil {
		var file *os.File
		file, err = os.Open(os.DevNull)
		defer file.Close()
	}
	_, err = client.Counter("no-files").Increment(ctx, 1)
	if !errors.Is(err, lockservice.ErrUnavailable) || !strings.Contains(err.Error(), "too many open files, so nothing was sent") {
		return fmt.Errorf("unexpected result: %v", err)
	}
	return nil
}
