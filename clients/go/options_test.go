package lockservice_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"example.com/lockservice/lockservice/clients/go"
)

func TestSecondOptionsValueIsAnError(t *testing.T) {
	t.Parallel()
	c := clientWith(t, lockservice.Options{}, func(*http.Request) (int, string) { return http.StatusForbidden, `{"code":"forbidden"}` })
	lease, _ := lockservice.FakeLease(1)
	work := func(context.Context, *lockservice.Lease) error { return nil }
	for i, err := range []error{
		errorOf(lockservice.New(nil, nil)),
		errorOf(c.Lock("n").Acquire(ctx, nil, nil)),
		errorOf(c.Lock("n").TryAcquire(ctx, nil, nil)),
		c.WithLock(ctx, "n", work, nil, nil),
		errorOf(c.Semaphore("n").Acquire(ctx, nil, nil)),
		errorOf(c.Semaphore("n").TryAcquire(ctx, nil, nil)),
		errorOf(c.Election("n").Campaign(ctx, nil, nil)),
		errorOf(c.Election("n").TryCampaign(ctx, nil, nil)),
		c.Election("n").RunWhileLeader(ctx, work, nil, nil),
		errorOf(c.Counter("n").Increment(ctx, 5, &lockservice.IncrementOptions{Initial: 1}, &lockservice.IncrementOptions{TTL: timeout})),
		errorOf(c.Counter("n").Set(ctx, 1, nil, nil)),
		errorOf(c.Counter("n").SetIf(ctx, 1, 1, nil, nil)),
		errorOf(c.Queue("n").Enqueue(ctx, 1, nil, nil)),
		errorOf(c.Queue("n").Dequeue(ctx, nil, nil)),
		c.Queue("n").Consume(ctx, nil, nil, nil),
		errorOf(c.Group("n").Join(ctx, nil, nil)),
		errorOf(c.Group("n").Assignment(ctx, lease, 1, nil, nil)),
		errorOf(c.Config("n").Put(ctx, 1, nil, nil)),
		c.Once("n").Get(ctx, nil, nil, nil, nil),
	} {
		if err == nil || !strings.Contains(err.Error(), "got 2 values") {
			t.Errorf("Case %d returned %v", i, err)
		}
	}
}
