package lockservice_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

func TestSemaphoreEnforcesItsLimit(t *testing.T) {
	t.Parallel()
	semaphore := client.Semaphore("licences")
	permits := must(semaphore.Acquire(ctx, &lockservice.SemaphoreOptions{Limit: 3, Permits: 2}))(t)
	if _, err := semaphore.TryAcquire(ctx, &lockservice.SemaphoreOptions{Permits: 2}); !errors.Is(err, lockservice.ErrNoPermits) {
		t.Error(err)
	}
	if state := must(client.Semaphores(ctx, "licences"))(t); permits.Check() != nil || len(state) != 1 || state[0].Available != 1 {
		t.Errorf("%+v, %+v", permits, state)
	}
	if err := semaphore.ForceRelease(ctx, "a test"); err != nil {
		t.Error(err)
	}
	permanent := client.Semaphore("machines")
	must(permanent.Set(ctx, 2))(t)
	must(permanent.Acquire(ctx))(t).Release()
}

func TestLeaderAndItsValueAreVisible(t *testing.T) {
	t.Parallel()
	election := client.Election("scheduler")
	leadership := must(election.Campaign(ctx, &lockservice.ElectionOptions{Candidate: "a", Value: false}))(t)
	if _, err := election.TryCampaign(ctx, &lockservice.ElectionOptions{Candidate: "b"}); !errors.Is(err, lockservice.ErrNotElected) {
		t.Error(err)
	}
	state := must(election.Get(ctx))(t)
	if state.Leader == nil || state.Leader.Candidate != "a" || string(state.Leader.Value) != "false" || state.Leader.Term != leadership.FencingToken() {
		t.Errorf("%+v", state.Leader)
	}
	if err := election.Proclaim(ctx, leadership, "http://a"); err != nil {
		t.Error(err)
	}
	if leaders := must(client.Elections(ctx, "scheduler"))(t); len(leaders) != 1 || string(leaders[0].Leader.Value) != `"http://a"` {
		t.Errorf("%+v", leaders)
	}
	if err := leadership.Release(); err != nil || must(election.Get(ctx))(t).Leader != nil {
		t.Errorf("Still the leader: %v", err)
	}
}

func TestGroupAssignsPartitionsToMembers(t *testing.T) {
	t.Parallel()
	group := client.Group("workers")
	member := must(group.Join(ctx, &lockservice.GroupOptions{Member: "a", Data: "http://a"}))(t)
	defer member.Release()
	if _, err := group.WaitForMembers(ctx, 2, time.Millisecond); !errors.Is(err, lockservice.ErrTooFewMembers) {
		t.Error(err)
	}
	if work := must(group.Assignment(ctx, member, 8))(t); len(work.Assigned) != 8 {
		t.Errorf("%+v", work)
	}
	if groups := must(client.Groups(ctx, "workers"))(t); len(groups) != 1 || groups[0].Members[0].Member != "a" {
		t.Errorf("%+v", groups)
	}
	if err := group.ForceRelease(ctx, "a", ""); err != nil {
		t.Error(err)
	}
	if _, err := group.Assignment(ctx, member, 8, nil); !errors.Is(err, lockservice.ErrLeaseLost) || member.Check() == nil {
		t.Errorf("Still a member: %v", err)
	}
}

func TestCounterEnforcesBoundsAndVersions(t *testing.T) {
	t.Parallel()
	counter, zero := client.Counter("seats"), int64(0)
	state := must(counter.Set(ctx, 1))(t)
	if value := must(counter.Increment(ctx, -1, &lockservice.IncrementOptions{Min: &zero}))(t); value != 0 {
		t.Error(value)
	}
	if _, err := counter.Increment(ctx, -1, &lockservice.IncrementOptions{Min: &zero}); !errors.Is(err, lockservice.ErrCounterOutOfRange) {
		t.Error(err)
	}
	if _, err := counter.SetIf(ctx, state.Version, 9); !errors.Is(err, lockservice.ErrPreconditionFailed) {
		t.Error(err)
	}
	if state := must(counter.WaitForAtMost(ctx, 0, timeout))(t); state.Value != 0 {
		t.Errorf("%+v", state)
	}
	if counters := must(client.Counters(ctx, "seats"))(t); len(counters) != 1 {
		t.Errorf("%+v", counters)
	}
}

func TestExhaustedRateLimitRejectsTake(t *testing.T) {
	t.Parallel()
	limit := client.RateLimit("mails", lockservice.Rate{Limit: 2, Window: time.Hour})
	if state := must(limit.Take(ctx, 2, 0))(t); state.Remaining != 0 {
		t.Errorf("%+v", state)
	}
	_, err := limit.Take(ctx, 1, 0)
	var problem *lockservice.Error
	if !errors.Is(err, lockservice.ErrRateLimited) || !errors.As(err, &problem) || problem.RetryAfter <= 0 {
		t.Error(err)
	}
	if err := limit.GiveBack(ctx, 1); err != nil {
		t.Error(err)
	}
	if state := must(limit.Get(ctx))(t); state.Remaining != 1 {
		t.Errorf("%+v", state)
	}
	if err := limit.Reset(ctx, "a test"); err != nil {
		t.Error(err)
	}
	must(limit.Take(ctx, 1, 0))(t)
}

func TestConfigWatchReportsCreationUpdateAndDeletion(t *testing.T) {
	t.Parallel()
	config := client.Config("theme")
	enough := errors.New("enough")
	var seen []string
	err := config.Watch(ctx, func(value *lockservice.ConfigValue) error {
		if value == nil {
			seen = append(seen, "none")
		} else {
			seen = append(seen, string(value.Body))
		}
		switch len(seen) {
		case 1:
			must(config.Put(ctx, map[string]int{"size": 1}, &lockservice.ConfigOptions{IfNone: true}))(t)
		case 2:
			must(config.PutIf(ctx, value.ETag, []byte("big")))(t)
		case 3:
			return config.Remove(ctx, "a test")
		case 4:
			return enough
		}
		return nil
	})
	if !errors.Is(err, enough) || fmt.Sprint(seen) != `[none {"size":1} big none]` {
		t.Errorf("%v: %v", seen, err)
	}
}

func TestBoundKeyIsDeletedWithItsLease(t *testing.T) {
	t.Parallel()
	lease := must(client.Lock("bound").Acquire(ctx))(t)
	config := client.Config("bound")
	must(config.Put(ctx, nil, &lockservice.ConfigOptions{Lease: lease}))(t)
	if _, err := config.Put(ctx, 1, &lockservice.ConfigOptions{IfNone: true}); !errors.Is(err, lockservice.ErrPreconditionFailed) {
		t.Error(err)
	}
	lease.Release()
	if _, err := config.Get(ctx); !errors.Is(err, lockservice.ErrNotFound) {
		t.Error(err)
	}
}

func TestOnceComputesValueOnlyOnce(t *testing.T) {
	t.Parallel()
	once := client.Once("prices")
	compute := func(context.Context) (any, error) { return map[string]int{"tea": 3}, nil }
	for i := 0; i < 2; i++ {
		var prices map[string]int
		if err := once.Get(ctx, &prices, compute, nil); err != nil || prices["tea"] != 3 {
			t.Errorf("%v: %v", prices, err)
		}
		compute = func(context.Context) (any, error) { return nil, errors.New("it is computed again") }
	}
	if err := once.Remove(ctx, ""); err != nil {
		t.Error(err)
	}
	if err := once.Get(ctx, new(any), compute, nil); err == nil {
		t.Error("The error of compute was not returned.")
	}
}

func TestOnceDoesNotPublishAfterLeaseLossOrCancellation(t *testing.T) {
	t.Parallel()
	once := client.Once("unfinished")
	var value string
	expectError(t, once.Get(ctx, &value, func(work context.Context) (any, error) {
		lockservice.LoseLease(work)
		return "partial", nil
	}), lockservice.ErrLeaseLost)
	expectError(t, once.Get(ctx, &value, func(work context.Context) (any, error) {
		lockservice.LoseLease(work)
		return nil, work.Err()
	}), lockservice.ErrLeaseLost)
	computing, cancel := context.WithCancel(ctx)
	defer cancel()
	expectError(t, once.Get(computing, &value, func(context.Context) (any, error) {
		cancel()
		return "partial", nil
	}), context.Canceled)
	expectError(t, once.Get(ctx, &value, func(context.Context) (any, error) { return "complete", nil }), nil)
	if value != "complete" {
		t.Errorf("The cached value is %q.", value)
	}
}

func TestTransactionAppliesAllOperations(t *testing.T) {
	t.Parallel()
	transaction := lockservice.Transaction{
		If: []lockservice.Object{{"config": "absent", "etag": nil}},
		Then: []lockservice.Object{
			{"increment": lockservice.Object{"counter": "together"}},
			{"enqueue": lockservice.Object{"queue": "together", "body": 1}},
		},
	}
	if result := must(client.Transact(ctx, transaction))(t); !result.Succeeded || len(result.Results) != 2 {
		t.Errorf("%+v", result)
	}
}

func TestCounterTTLIsSetAtCreationAndReplacedBySet(t *testing.T) {
	t.Parallel()
	counter := client.Counter("expiring")
	must(counter.Increment(ctx, 1, &lockservice.IncrementOptions{TTL: time.Hour}))(t)
	if left := must(counter.Get(ctx))(t).ExpiresInMs; left == nil || *left > time.Hour.Milliseconds() {
		t.Errorf("After the increment, the counter expires in %v.", left)
	}
	day := &lockservice.SetCounterOptions{TTL: 24 * time.Hour}
	if left := must(counter.Set(ctx, 0, day))(t).ExpiresInMs; left == nil || *left <= time.Hour.Milliseconds() {
		t.Errorf("After a Set with a TTL, the counter expires in %v.", left)
	}
	if left := must(counter.Set(ctx, 0))(t).ExpiresInMs; left != nil {
		t.Errorf("After a Set without a TTL, the counter expires in %d ms.", *left)
	}
}

func TestWatchDeliversEventsUntilHandlerFails(t *testing.T) {
	t.Parallel()
	lock := client.Lock("followed")
	enough := errors.New("enough")
	err := lock.Watch(ctx, func(event lockservice.Event) error {
		switch event.Type {
		case "resync":
			must(lock.Acquire(ctx))(t).Release()
			return nil
		default:
			return fmt.Errorf("%s: %w", event.Type, enough)
		}
	})
	if !errors.Is(err, enough) || err.Error() != "acquired: enough" {
		t.Error(err)
	}
	following, stop := context.WithCancel(ctx)
	if err := lock.Watch(following, func(lockservice.Event) error { stop(); return nil }); err != nil {
		t.Error(err)
	}
}
