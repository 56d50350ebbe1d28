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

func TestURLWithPasswordIsRejectedWithoutShowingAnyPartOfIt(t *testing.T) {
	t.Parallel()
	passwords := []string{"secret", "123/secret"}
	for _, character := range "/?#@,% [:" {
		passwords = append(passwords, "secret"+string(character)+"secret")
	}
	for _, start := range []string{"http://", "", "ftp://", "http:/", "invalid,http://"} {
		for _, password := range passwords {
			url := start + "user:" + password + "@host"
			_, err := lockservice.New(&lockservice.Options{URLs: []string{url}})
			if err == nil || !strings.Contains(err.Error(), "password") || strings.Contains(err.Error(), "secret") {
				t.Errorf("%s returned %v", url, err)
			}
		}
	}
}

func TestEmptyAndDotSegmentsAreNeverSent(t *testing.T) {
	t.Parallel()
	c := clientWith(t, lockservice.Options{}, func(*http.Request) (int, string) { return http.StatusForbidden, `{"code":"forbidden"}` })
	ignore := func(lockservice.Event) error { return nil }
	for _, segment := range []string{"", ".", ".."} {
		for i, err := range []error{
			c.Lock(segment).Watch(ctx, ignore),
			c.Semaphore(segment).Watch(ctx, ignore),
			c.Election(segment).Watch(ctx, ignore),
			c.Group(segment).Watch(ctx, ignore),
			c.Queue("n").RemoveMessage(ctx, segment, "a reason"),
			c.Queue("n").Postpone(ctx, segment, 0, ""),
			errorOf(c.Queue("n").Message(ctx, segment)),
		} {
			if err == nil || !strings.Contains(err.Error(), "not a valid name") {
				t.Errorf("Case %d with %q returned %v", i, segment, err)
			}
		}
	}
}
