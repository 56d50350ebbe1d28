//go:build !linux

package lockservice

import (
	"sync"
	"time"
)

var (
	clockStart  = time.Now()
	suspendedMu sync.Mutex
	suspended   time.Duration
)

// now returns the time on a monotonic clock that keeps running while the machine is suspended. The monotonic clock of package time may stop
// during a suspend, so the time spent suspended is taken from the wall clock. Setting the wall clock forward looks like a suspend and ends
// leases early, which is safe.
func now() time.Duration {
	current := time.Now()
	awake, wall := current.Sub(clockStart), current.Round(0).Sub(clockStart.Round(0))
	suspendedMu.Lock()
	defer suspendedMu.Unlock()
	suspended = longer(suspended, wall-awake)
	return awake + suspended
}
