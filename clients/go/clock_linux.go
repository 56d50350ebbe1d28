package lockservice

import (
	"syscall"
	"time"
	"unsafe"
)

// clockBootTime is CLOCK_BOOTTIME. The monotonic clock of package time stops during a system suspend, so a holder would wake up and
// trust a lease that has expired.
const clockBootTime = 7

// now returns the time on a monotonic clock that keeps running while the machine is suspended.
func now() time.Duration {
	var t syscall.Timespec
	if _, _, failure := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clockBootTime, uintptr(unsafe.Pointer(&t)), 0); failure != 0 {
		panic("lockservice: cannot read CLOCK_BOOTTIME: " + failure.Error())
	}
	return time.Duration(t.Nano())
}
