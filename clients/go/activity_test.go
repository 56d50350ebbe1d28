package lockservice

import (
	"context"
	"testing"
)

func TestCloseCanTellWhetherItsCallerIsWork(t *testing.T) {
	lease, _ := FakeLease(1)
	inside, beside := false, make(chan bool)
	_ = lease.Run(context.Background(), func(context.Context, *Lease) error {
		inside = isInside(callWork)
		go func() { beside <- isInside(callWork) }()
		return nil
	})
	if beside := <-beside; !inside || beside {
		t.Errorf("In the work: %t. In another goroutine: %t.", inside, beside)
	}
}
