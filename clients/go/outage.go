package lockservice

import (
	"sync/atomic"
	"time"
)

// An outageClock measures for how long all attempts of the client have failed. It is safe for concurrent use.
type outageClock struct {
	// startedAt is 0 while there is no outage.
	startedAt atomic.Int64
}

// record takes the problem of an attempt, or nil once a successful response or its heartbeats have begun.
func (o *outageClock) record(problem *Error) {
	if problem != nil && problem.isInstanceFailure() {
		o.startedAt.CompareAndSwap(0, int64(now()))
	} else {
		o.startedAt.Store(0)
	}
}

// since returns how much of the time since a moment belongs to the current outage.
func (o *outageClock) since(moment time.Duration) time.Duration {
	startedAt := time.Duration(o.startedAt.Load())
	if startedAt == 0 {
		return 0
	}
	return now() - longer(moment, startedAt)
}
