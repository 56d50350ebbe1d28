package lockservice

import (
	"context"
	"sync"
	"time"
)

// maxCheckInterval bounds how long a loss or a due renewal goes unnoticed after a system suspend, during which timers do not run.
const maxCheckInterval = time.Second

// idleScanPerLease spaces out the scans for which no renewal is due. They only drop the leases that have ended in another way.
const idleScanPerLease = 100 * time.Microsecond

// expiries maps the id of each renewed lease to its new expiry. Missing leases are lost.
type expiries = map[string]time.Duration

// A renewer renews leases in batches after a third of their TTL, and ends those that are lost. A hung request does not delay the next one:
// a renewal is resent every twelfth of the TTL until it succeeds, and goes to the next instance if the previous request has no response.
//
// Its goroutine runs only while it has leases.
type renewer struct {
	// renew sends one request. The renewer sends the next one by resendAt, unless this one has succeeded.
	renew     func(leases []*Lease, resendAt time.Duration) (expiries, error)
	batchSize int
	// whileActive is optional, and runs for as long as there are leases.
	whileActive func(context.Context)
	changed     chan struct{}

	mu  sync.Mutex
	due map[*Lease]schedule
	// scanAt is when all leases are visited next. A scan for each new lease or response would take quadratic time.
	scanAt    time.Duration
	isRunning bool
}

// A schedule says when a lease is renewed next.
type schedule struct {
	at time.Duration
	// isResend means that the last renewal has not succeeded.
	isResend bool
	// isUrgent asks for an extra renewal at once.
	isUrgent bool
}

func newRenewer(batchSize int, renew func([]*Lease, time.Duration) (expiries, error)) *renewer {
	return &renewer{renew: renew, batchSize: batchSize, due: map[*Lease]schedule{}, changed: make(chan struct{}, 1)}
}

func (r *renewer) add(lease *Lease) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.due[lease] = schedule{at: now() + lease.Remaining() - lease.ttl*2/3}
	if !r.isRunning {
		r.isRunning = true
		go r.run()
	}
	r.scanBy(r.due[lease].at)
}

func (r *renewer) remove(lease *Lease) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.due, lease)
	if len(r.due) == 0 {
		r.scanBy(0)
	}
}

func (r *renewer) leases() []*Lease {
	r.mu.Lock()
	defer r.mu.Unlock()
	leases := make([]*Lease, 0, len(r.due))
	for lease := range r.due {
		leases = append(leases, lease)
	}
	return leases
}

// renewNow renews leases immediately, to find out whether they were revoked. It renews only the leases that have the given fencing token.
// If the token is 0, it renews all leases.
func (r *renewer) renewNow(token int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for lease, due := range r.due {
		if token == 0 || lease.FencingToken() == token {
			due.isUrgent = true
			r.due[lease] = due
			r.scanBy(0)
		}
	}
}

// scanBy moves the next scan forward, unless it is early enough. The caller holds mu.
func (r *renewer) scanBy(at time.Duration) {
	if at >= r.scanAt {
		return
	}
	r.scanAt = at
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

func (r *renewer) run() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	if r.whileActive != nil {
		go r.whileActive(ctx)
	}
	for delay := r.sendDue(); delay > 0; delay = r.sendDue() {
		timer := time.NewTimer(delay)
		select {
		case <-timer.C:
		case <-r.changed:
		}
		timer.Stop()
	}
}

// sendDue returns the time until the next check, or 0 if there are no leases left.
func (r *renewer) sendDue() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	current, isAnyDue := now(), false
	if current < r.scanAt {
		return shorter(r.scanAt-current, maxCheckInterval)
	}
	scanAt := current + longer(maxCheckInterval, time.Duration(len(r.due))*idleScanPerLease)
	var dueSoon []*Lease
	for lease, due := range r.due {
		lossAt := lease.lossAt()
		if lossAt <= current {
			_ = lease.end(ErrLeaseLost)
			delete(r.due, lease)
			continue
		}
		scanAt = shorter(scanAt, lossAt)
		isAnyDue = isAnyDue || due.isUrgent || due.at <= current
		// Include the leases that are due soon, so that they share one request from now on.
		if due.isUrgent || due.at-current <= lease.ttl/6 {
			dueSoon = append(dueSoon, lease)
		}
	}
	if len(r.due) == 0 {
		r.isRunning = false
		return 0
	}
	if isAnyDue {
		for _, batch := range batches(dueSoon, r.batchSize) {
			resendAt := Forever
			for _, lease := range batch {
				next := current + lease.ttl/12
				resendAt = shorter(resendAt, next)
				// An extra renewal may hang on a frozen instance too, so it must not postpone the resend, which fails over.
				if due := r.due[lease]; due.isUrgent && due.isResend && due.at > current {
					next = due.at
				}
				r.due[lease] = schedule{at: next, isResend: true}
			}
			go r.send(batch, resendAt)
		}
	}
	for _, due := range r.due {
		scanAt = shorter(scanAt, due.at)
	}
	r.scanAt = scanAt
	return longer(shorter(scanAt-now(), maxCheckInterval), 1)
}

func (r *renewer) send(leases []*Lease, resendAt time.Duration) {
	sentAt := now()
	// After an error the next attempt is already scheduled. If none succeeds, the lease notifies its holder through its contexts.
	if renewed, err := r.renew(leases, resendAt); err == nil {
		r.apply(leases, sentAt, renewed)
	}
}

// apply records the result of a renewal request for these leases.
func (r *renewer) apply(leases []*Lease, sentAt time.Duration, renewed expiries) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, lease := range leases {
		due, isHeld := r.due[lease]
		if !isHeld {
			continue
		}
		if expiry, ok := renewed[lease.ID()]; ok {
			lease.extend(expiry)
			r.due[lease] = schedule{at: sentAt + (expiry-sentAt)/3, isUrgent: due.isUrgent}
			r.scanBy(r.due[lease].at)
		} else {
			lease.renewalRejected()
			r.scanBy(0)
		}
	}
}

func idsOf(leases []*Lease) []string {
	ids := make([]string, len(leases))
	for i, lease := range leases {
		ids[i] = lease.ID()
	}
	return ids
}

func batches[T any](items []T, size int) [][]T {
	var result [][]T
	for ; len(items) > size; items = items[size:] {
		result = append(result, items[:size])
	}
	if len(items) > 0 {
		result = append(result, items)
	}
	return result
}
