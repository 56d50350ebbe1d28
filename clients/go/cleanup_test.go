package lockservice_test

import (
	"context"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

func TestCancellationAsTheGrantArrivesReleasesTheLock(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	p.set(0, time.Hour)
	proxied, lock := connect(p.URL), client.Lock("cancelled-grant")
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	result := make(chan error)
	go func() {
		_, err := proxied.Lock("cancelled-grant").Acquire(waiting, &lockservice.LockOptions{TTL: time.Hour})
		result <- err
	}()
	eventually(t, "the lock is granted", func() bool { return must(lock.Get(ctx))(t).Held })
	cancel()
	expectError(t, <-result, context.Canceled)
	p.set(0, 0)
	proxied.Close()
	expectError(t, must(lock.TryAcquire(ctx))(t).Release(), nil)
}

func TestStoppingConsumerGivesUpItsAckDuringAnOutage(t *testing.T) {
	t.Parallel()
	p := newProxy(t)
	proxied := must(lockservice.New(&lockservice.Options{URLs: []string{p.URL}, RetryTimeout: time.Hour}))(t)
	defer proxied.Close()
	must(client.Queue("stopping").Enqueue(ctx, 1))(t)
	running, stop := context.WithCancel(ctx)
	defer stop()
	results := make(chan error, 2)
	go func() {
		results <- proxied.Queue("stopping").Consume(running, func(context.Context, *lockservice.Message) error {
			p.set(1_000_000, 0)
			stop()
			return nil
		}, &lockservice.ConsumeOptions{OnError: func(err error, _ *lockservice.Message) { results <- err }})
	}()
	eventually(t, "the consumer has stopped", func() bool { return len(results) == 2 })
	expectError(t, <-results, lockservice.ErrOutcomeUnknown)
	expectError(t, <-results, nil)
}
