package lockservice

import (
	"sync/atomic"
	"time"
)

// A throttle limits how often one kind of warning is logged. It is safe for concurrent use.
type throttle struct{ next atomic.Int64 }

// allow returns true at most once in each interval.
func (t *throttle) allow(interval time.Duration) bool {
	next := t.next.Load()
	return int64(now()) >= next && t.next.CompareAndSwap(next, int64(now()+interval))
}
