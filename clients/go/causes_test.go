package lockservice_test

import (
	"context"
	"errors"
	"testing"

	"example.com/lockservice/lockservice/clients/go"
)

type logFunc func()

func (f logFunc) Printf(string, ...any) { f() }

func TestContextThatEndsDuringAnOutageAlsoReportsTheOutage(t *testing.T) {
	t.Parallel()
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	// The client logs its first retry, and that ends the context.
	c := must(lockservice.New(&lockservice.Options{URLs: []string{deadAddress}, Logger: logFunc(cancel)}))(t)
	_, err := c.Lock("down").Acquire(waiting)
	expectError(t, err, context.Canceled)
	expectError(t, err, lockservice.ErrUnavailable)
}

func TestWithLockReportsTheLossAndTheErrorOfTheWork(t *testing.T) {
	t.Parallel()
	interrupted := errors.New("the query was interrupted")
	err := client.WithLock(ctx, "both-errors", func(ctx context.Context, _ *lockservice.Lease) error {
		lockservice.LoseLease(ctx)
		return interrupted
	})
	expectError(t, err, lockservice.ErrLeaseLost)
	expectError(t, err, interrupted)
}
