package lockservice

import (
	"context"
	"crypto/rand"
	"math"
	"time"
)

// Forever is a wait that ends only with the call's context.
const Forever time.Duration = math.MaxInt64

// sleep waits for the delay, or returns the context's error when that ends first.
func sleep(ctx context.Context, delay time.Duration) error {
	timer := time.NewTimer(delay)
	defer timer.Stop()
	select {
	case <-timer.C:
		return ctx.Err()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// jitter adds up to the given fraction to a delay, so that clients that failed together do not retry together.
func jitter(delay time.Duration, fraction float64) time.Duration {
	return time.Duration(float64(delay) * (1 + fraction*float64(randomBytes(1)[0])/256))
}

// randomBytes avoids math/rand, which gives every process the same sequence before Go 1.20.
func randomBytes(size int) []byte {
	bytes := make([]byte, size)
	if _, err := rand.Read(bytes); err != nil {
		panic("lockservice: cannot read random bytes: " + err.Error())
	}
	return bytes
}

func milliseconds(count int64) time.Duration {
	return time.Duration(count) * time.Millisecond
}

// roundUp returns how many units are needed to cover the duration.
func roundUp(duration, unit time.Duration) int64 {
	return int64((duration + unit - 1) / unit)
}

func shorter(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func longer(a, b time.Duration) time.Duration {
	if a > b {
		return a
	}
	return b
}
