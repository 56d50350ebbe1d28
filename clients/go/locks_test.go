package lockservice_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

func TestTryAcquireOfHeldLockReportsHolders(t *testing.T) {
	t.Parallel()
	lock := client.Lock("hëld/by.others")
	lease := must(lock.Acquire(ctx))(t)
	defer lease.Release()
	_, err := lock.TryAcquire(ctx)
	var problem *lockservice.Error
	var state lockservice.LockState
	if !errors.Is(err, lockservice.ErrLockHeld) || !errors.As(err, &problem) || json.Unmarshal(problem.Problem, &state) != nil {
		t.Fatal(err)
	}
	if len(state.Holders) != 1 || state.Holders[0].FencingToken != lease.FencingToken() {
		t.Errorf("%+v", state)
	}
	if !must(lock.Verify(ctx, lease.FencingToken()))(t) || must(lock.Verify(ctx, lease.FencingToken()+1))(t) {
		t.Error("Verify returned the wrong result.")
	}
	if held := must(client.Locks(ctx, "hëld/"))(t); len(held) != 1 {
		t.Errorf("%+v", held)
	}
}

func TestAcquireWaitsUntilLockIsReleased(t *testing.T) {
	t.Parallel()
	lock := client.Lock("waiting")
	lease := must(lock.Acquire(ctx))(t)
	go func() {
		for {
			if state, err := lock.Get(ctx); err != nil || state.QueueLength > 0 {
				lease.Release()
				return
			}
		}
	}()
	next := must(lock.Acquire(ctx))(t)
	defer next.Release()
	if next.FencingToken() <= lease.FencingToken() || lease.Check() == nil || lease.Context(ctx).Err() == nil {
		t.Error("Both leases are held.")
	}
}

func TestLeaseIsRenewedInBackground(t *testing.T) {
	t.Parallel()
	lease := must(client.Lock("renewed").Acquire(ctx, &lockservice.LockOptions{TTL: shortTTL}))(t)
	defer lease.Release()
	least := lease.Remaining()
	eventually(t, "the remaining time increases", func() bool {
		before := least
		least = lease.Remaining()
		return least > before
	})
	if err := lease.Check(); err != nil {
		t.Error(err)
	}
}

func TestRevokedLeaseEndsContextBeforeNextRenewal(t *testing.T) {
	t.Parallel()
	lock := client.Lock("revoked")
	lease := must(lock.Acquire(ctx, &lockservice.LockOptions{TTL: time.Hour}))(t)
	if err := lock.ForceReleaseAll(ctx, "a test"); err != nil {
		t.Fatal(err)
	}
	select {
	case <-lease.Context(ctx).Done():
	case <-time.After(timeout):
		t.Error("The holder was not notified.")
	}
}

func TestSharedHoldersExcludeOnlyExclusiveOnes(t *testing.T) {
	t.Parallel()
	lock, shared := client.Lock("two-readers"), &lockservice.LockOptions{Mode: lockservice.Shared}
	lease := must(lock.Acquire(ctx, shared))(t)
	defer lease.Release()
	defer must(lock.TryAcquire(ctx, shared))(t).Release()
	if !must(lock.Verify(ctx, lease.FencingToken()))(t) {
		t.Error("The first holder's token is not valid.")
	}
	expectError(t, errorOf(lock.TryAcquire(ctx)), lockservice.ErrLockHeld)
}

func TestManyWaitsBlockNeitherRenewalNorRelease(t *testing.T) {
	t.Parallel()
	const waiters = 120
	lock := client.Lock("crowded")
	lease := must(lock.Acquire(ctx, &lockservice.LockOptions{TTL: time.Hour}))(t)
	results := make(chan error, waiters)
	for i := 0; i < waiters; i++ {
		go func() {
			work := func(context.Context, *lockservice.Lease) error { return nil }
			results <- client.WithLock(ctx, "crowded", work, &lockservice.LockOptions{Wait: 2 * timeout})
		}()
	}
	eventually(t, "all are waiting", func() bool { return must(lock.Get(ctx))(t).QueueLength == waiters })
	expectError(t, lease.Renew(ctx), nil)
	expectError(t, lease.Release(), nil)
	for i := 0; i < waiters; i++ {
		expectError(t, <-results, nil)
	}
}

func TestCancellingParentEndsContextButKeepsLease(t *testing.T) {
	t.Parallel()
	calling, cancel := context.WithCancel(ctx)
	lease := must(client.Lock("cancelled").Acquire(calling))(t)
	defer lease.Release()
	work := lease.Context(calling)
	cancel()
	if work.Err() == nil || lease.Check() != nil || lease.Context(ctx).Err() != nil {
		t.Error("The context is still active, or the lease has ended.")
	}
}

func TestEmptyAndDotNamesAreRejected(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"", ".", ".."} {
		if _, err := client.Lock(name).Get(ctx); err == nil {
			t.Errorf("The name %q was accepted.", name)
		}
	}
}
