package lockservice

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"time"
)

const (
	maxLeasesPerRequest = 1000
	maxNamesInWarning   = 10
	// Wait this long before opening the revocation stream, so that short-lived leases never pay for it.
	revocationStreamDelay = time.Second
	// rejectedStreamDelay is how long to wait before trying again after the service rejected the revocation stream.
	rejectedStreamDelay = 5 * time.Minute
	// closeTimeout is how long closing the client waits for the work under its leases.
	closeTimeout = 5 * time.Second
	// longWait is when an acquire without the Wait option logs a warning.
	longWait = 10 * time.Second
)

// A leaseManager acquires, renews and releases the leases of one client.
type leaseManager struct {
	requester   *requester
	renewer     *renewer
	withdrawals *withdrawals
	longWaitLog throttle
	// pending counts the acquisitions and cleanups in flight, which close waits for.
	pending activity
	// work counts the application's functions that are running under a lease.
	work activity
	// handled maps a lease id to the *Lease of each message that a consumer is processing.
	handled sync.Map
}

func newLeaseManager(r *requester) *leaseManager {
	m := &leaseManager{requester: r, withdrawals: newWithdrawals(r)}
	m.renewer = newRenewer(maxLeasesPerRequest, func(leases []*Lease, resendAt time.Duration) (expiries, error) {
		return readRenewal(r.sendRenewal(renewCall(idsOf(leases)), resendAt))
	})
	m.renewer.whileActive = m.watchRevocations
	return m
}

// A grant has the fields common to all responses that grant or renew a lease.
type grant struct {
	LeaseID      string
	FencingToken int64
	TTLMs        int64
	WaitedMs     int64
}

func (g grant) expiry(sentAt time.Duration) time.Duration {
	return sentAt + milliseconds(g.WaitedMs+g.TTLMs)
}

// acquire requests a lease, and renews it until it is released.
func (m *leaseManager) acquire(ctx context.Context, call call) (*Lease, error) {
	lease, result, err := m.request(ctx, call)
	if lease == nil && err == nil {
		return nil, &Error{Code: "http-200", Status: result.status, Detail: "the response contains no lease; check the URL and any proxy"}
	}
	return lease, err
}

// warnOfLongWait logs a warning after longWait, unless the timer is stopped first. A program would otherwise hang silently, for example
// if it acquires a lock that it already holds.
func (m *leaseManager) warnOfLongWait(kind, name string) *time.Timer {
	return time.AfterFunc(longWait, func() {
		if m.longWaitLog.allow(time.Minute) {
			const format = "lockservice: still waiting for %s %q after %.0f s; pass the Wait option to set a limit"
			m.requester.logger.Printf(format, kind, name, longWait.Seconds())
		}
	})
}

// request is like acquire, for a request that the service may satisfy without granting a lease.
func (m *leaseManager) request(ctx context.Context, call call) (lease *Lease, result response, err error) {
	defer m.pending.begin()()
	path, wait := call.path, longer(call.wait, 0)
	// Resending a join could replace a later member of the same name.
	if !strings.HasPrefix(path, "/v1/groups/") {
		call.onAbandoned = m.releaseAbandoned
	}
	err = m.requester.untilClosed(ctx, func(ctx context.Context) error {
		for start := now(); ; call.wait = longer(wait-(now()-start), shorter(wait, 1)) {
			if result, err = m.requester.send(ctx, call); err == nil {
				lease, err = m.hold(result, path)
			}
			if lease != nil && (lease.Check() != nil || ctx.Err() != nil || m.requester.isClosed()) {
				// The call was cancelled, or the response took so long that the lease has almost expired.
				m.forget(lease)
				m.sendRelease(lease, lease.ttl)
				lease = nil
			} else if !errors.Is(err, ErrLeaseLost) {
				// A retry gets ErrLeaseLost if an earlier attempt was granted a lease that has expired since.
				return err
			}
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if m.requester.isClosed() {
				return ErrClosed
			}
			if now()-start-m.requester.retryTimeout > wait {
				return &Error{Code: codeUnreachable, Detail: "every lease had almost expired when its response arrived; use a longer TTL"}
			}
		}
	})
	return lease, result, err
}

// hold starts renewing the lease that a response grants. It returns nil if the response has none.
func (m *leaseManager) hold(result response, route string) (*Lease, error) {
	var g grant
	if err := result.decode(&g); err != nil || g.LeaseID == "" {
		return nil, err
	}
	lease := &Lease{
		id:      NewSecret(g.LeaseID),
		ttl:     milliseconds(g.TTLMs),
		route:   route,
		manager: m,
		token:   g.FencingToken,
		expiry:  g.expiry(result.sentAt),
	}
	// A lease that is too old on arrival never reaches the application, so that is not logged as a loss.
	if lease.timeUntilLoss() > 0 {
		lease.onLost = m.logLoss
	}
	m.renewer.add(lease)
	return lease, nil
}

// logLoss logs in the background, so that a slow logger cannot delay the renewal of other leases.
func (m *leaseManager) logLoss(err error) {
	m.inBackground(func() { m.requester.logger.Printf("lockservice: %v", err) })
}

// sendAsHolder sends a call on behalf of a lease's holder. The call's body must be an Object.
func (m *leaseManager) sendAsHolder(ctx context.Context, lease *Lease, call call) (response, error) {
	call.body.(Object)["leaseId"] = lease.ID()
	result, err := m.requester.send(ctx, call)
	if errors.Is(err, ErrLeaseLost) {
		_ = lease.end(ErrLeaseLost)
		return result, withCause(lease.lostError(), err)
	}
	return result, err
}

// releaseWith ends a lease with a request other than a plain release.
func (m *leaseManager) releaseWith(ctx context.Context, lease *Lease, call call) error {
	lease.beginPendingRelease()
	defer lease.endPendingRelease()
	call.isForHolder = true
	_, err := m.sendAsHolder(ctx, lease, call)
	if err == nil {
		m.forget(lease)
	} else {
		releaseFailed(ctx, err, lease)
	}
	return err
}

// releaseFailed ends the leases that a failed call may nevertheless have released, because another client may hold their resources.
func releaseFailed(ctx context.Context, err error, leases ...*Lease) {
	if ctx.Err() != nil || errors.Is(err, ErrOutcomeUnknown) {
		for _, lease := range leases {
			_ = lease.end(ErrLeaseLost)
		}
	}
}

// forget stops renewing a lease that its holder has ended with another request, such as a transaction.
func (m *leaseManager) forget(lease *Lease) {
	m.renewer.remove(lease)
	lease.beginRelease(ErrReleased)
	// The service has confirmed that the lease lasted until its release, even if the client's deadline passed first.
	lease.setCause(ErrReleased)
}

func (m *leaseManager) renew(ctx context.Context, lease *Lease) error {
	sentAt := now()
	renewed, err := readRenewal(m.requester.send(ctx, renewCall([]string{lease.ID()})))
	if err != nil {
		return err
	}
	if _, ok := renewed[lease.ID()]; !ok {
		// The caller asked for a confirmation, so a pending release must not defer the loss.
		_ = lease.end(ErrLeaseLost)
	}
	m.renewer.apply([]*Lease{lease}, sentAt, renewed)
	return nil
}

// release returns false if the service reports that the lease had already ended.
func (m *leaseManager) release(lease *Lease) bool {
	defer m.pending.begin()()
	m.renewer.remove(lease)
	return m.sendRelease(lease, lease.Remaining())
}

// sendRelease stops retrying once the lease would have expired anyway. It returns false if the service reports that the lease had already
// ended.
func (m *leaseManager) sendRelease(lease *Lease, remaining time.Duration) bool {
	ctx, cancel := context.WithTimeout(context.Background(), remaining)
	defer cancel()
	var reply struct{ Lost []string }
	result, err := m.requester.send(ctx, releaseCall(lease.ID(), lease.route))
	// If the release was retried, "lost" may only mean that the first attempt already released the lease.
	return err != nil || result.mayBeDuplicate || result.decode(&reply) != nil || len(reply.Lost) == 0
}

// releaseAbandoned releases a lease that may have been granted after the caller stopped waiting.
func (m *leaseManager) releaseAbandoned(replay call) {
	m.inBackground(func() {
		m.withdrawals.runInTurn(func(send sender) {
			var g grant
			if result, err := send(replay); err == nil && result.decode(&g) == nil && g.LeaseID != "" {
				_, _ = send(releaseCall(g.LeaseID, replay.path))
			}
		})
	})
}

// inBackground runs a cleanup that close waits for.
func (m *leaseManager) inBackground(cleanup func()) {
	done := m.pending.begin()
	go func() {
		defer done()
		cleanup()
	}()
}

// close ends all leases, and stops renewing those that have no work. They are not released, because the application may still be working
// under them. The requester is already closed, so an acquisition that adds its lease too late for this function releases that lease itself.
func (m *leaseManager) close() {
	time.AfterFunc(cleanupTimeout, m.withdrawals.abort)
	var handles []string
	for _, lease := range m.renewer.leases() {
		isHeld := lease.Check() == nil
		if isHeld {
			_ = lease.end(ErrClosed)
		}
		if !lease.hasWork.Load() {
			m.renewer.remove(lease)
			if isHeld {
				handles = append(handles, routedResource(lease.route))
			}
		}
	}
	if len(handles) > 0 {
		const format = "lockservice: the client was closed with %d unreleased lease(s), on %s; " +
			"each blocks other clients until it is released or its TTL ends"
		m.requester.logger.Printf(format, len(handles), strings.Join(batches(handles, maxNamesInWarning)[0], ", "))
	}
	if !isInside(callWork) {
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		m.work.wait(ctx)
	}
	m.pending.wait(context.Background())
}

// watchRevocations listens for revoked leases, which their holders would otherwise notice only at the next renewal. An event only triggers
// a renewal. The renewal's response determines whether the lease is lost.
func (m *leaseManager) watchRevocations(ctx context.Context) {
	for delay := revocationStreamDelay; sleep(ctx, delay) == nil; delay = rejectedStreamDelay {
		// If the service rejects the stream, regular renewals still detect a revocation.
		_ = m.requester.watch(ctx, "/v1/leases/revoked", func(event Event) error {
			var revoked struct{ FencingToken int64 }
			err := json.Unmarshal(event.Data, &revoked)
			m.renewer.renewNow(revoked.FencingToken)
			return err
		})
	}
}

func releaseCall(id, route string) call {
	call := endLease("/v1/leases/release", Object{"leaseIds": []string{id}})
	call.route = route
	return call
}

func renewCall(ids []string) call {
	return renewal("/v1/leases/renew", Object{"leaseIds": ids})
}

func readRenewal(result response, err error) (expiries, error) {
	if err != nil {
		return nil, err
	}
	var reply struct{ Renewed []grant }
	err = result.decode(&reply)
	renewed := expiries{}
	for _, one := range reply.Renewed {
		renewed[one.LeaseID] = one.expiry(result.sentAt)
	}
	return renewed, err
}
