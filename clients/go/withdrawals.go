package lockservice

import (
	"context"
	"time"
)

// A withdrawal undoes a cancelled call: it resends the call without a wait, and gives back whatever the response grants. If one of its
// requests fails, the lease expires instead.
type withdrawal func(send sender)

// withdrawals limits how many withdrawals run at once, because during an outage every call with a deadline leaves one behind.
// Their requests bypass the limiters, where they would delay the releases of holders.
type withdrawals struct {
	requester *requester
	// slots is a semaphore with one element for each running withdrawal.
	slots chan struct{}
	// maxQueueTime is when a queued withdrawal is dropped, because the service is about to forget the call's idempotency key.
	maxQueueTime time.Duration
	// ctx is ended by abort, when the closing client has waited long enough.
	ctx   context.Context
	abort context.CancelFunc
}

func newWithdrawals(r *requester) *withdrawals {
	w := &withdrawals{requester: r, slots: make(chan struct{}, maxConcurrentCalls), maxQueueTime: maxUnknownTime}
	w.ctx, w.abort = context.WithCancel(context.Background())
	return w
}

// runInTurn waits for a slot. Each request then has the whole retry timeout.
func (w *withdrawals) runInTurn(withdraw withdrawal) {
	queued, cancel := context.WithTimeout(w.ctx, w.maxQueueTime)
	defer cancel()
	select {
	case w.slots <- struct{}{}:
		defer func() { <-w.slots }()
		withdraw(func(call call) (response, error) { return w.requester.sendWithKey(w.ctx, call) })
	case <-queued.Done():
	}
}

// runNow is for a stopping consumer, whose process may be killed soon. It needs no slot, because it replaces the consumer's own connection.
func (w *withdrawals) runNow(withdraw withdrawal) {
	withdraw(func(call call) (response, error) {
		ctx, cancel := context.WithTimeout(w.ctx, cleanupTimeout)
		defer cancel()
		return w.requester.sendWithKey(ctx, call)
	})
}
