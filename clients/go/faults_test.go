package lockservice_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"example.com/lockservice/lockservice/clients/go"
)

// runPausedChild acquires a lock, waits for a line on standard input, and prints whether the lease is lost.
func runPausedChild() error {
	lease, err := connect().Lock("frozen").Acquire(ctx, &lockservice.LockOptions{TTL: 5 * time.Second})
	if err != nil {
		return err
	}
	fmt.Println("held")
	_, _ = bufio.NewReader(os.Stdin).ReadString('\n')
	fmt.Println(errors.Is(lease.Context(ctx).Err(), context.Canceled), errors.Is(lease.Check(), lockservice.ErrLeaseLost))
	return nil
}

func runClockChild() error {
	return errorOf(fmt.Println(int64(lockservice.Now())))
}

func TestHolderPausedBeyondTTLSeesLeaseAsLost(t *testing.T) {
	t.Parallel()
	holder := exec.Command(os.Args[0])
	holder.Env = append(os.Environ(), childMode+"=paused")
	// A separate session keeps the stopped process from getting SIGHUP when the parent of its process group exits.
	holder.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, output := must(holder.StdinPipe())(t), must(holder.StdoutPipe())(t)
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = holder.Process.Kill() }()
	lines := bufio.NewReader(output)
	if line := must(lines.ReadString('\n'))(t); line != "held\n" {
		t.Fatal(line)
	}
	_ = holder.Process.Signal(syscall.SIGSTOP)
	lease := must(client.Lock("frozen").Acquire(ctx, &lockservice.LockOptions{Wait: timeout}))(t)
	defer lease.Release()
	fmt.Fprintln(input)
	_ = holder.Process.Signal(syscall.SIGCONT)
	if line := must(lines.ReadString('\n'))(t); line != "true true\n" {
		t.Fatalf("The paused holder printed: %s", line)
	}
}

func TestWriteIsAppliedOnceWhenResponsesAreLost(t *testing.T) {
	t.Parallel()
	proxy := newProxy(t)
	proxied := connect(proxy.URL)
	proxy.set(2, 0)
	if value := must(proxied.Counter("lost-response").Increment(ctx, 1))(t); value != 1 {
		t.Errorf("The counter is %d.", value)
	}
	if keys := proxy.received(); len(keys) != 3 || keys[0] == "" || keys[0] != keys[1] || keys[1] != keys[2] {
		t.Errorf("The keys were %v.", keys)
	}
	proxy.set(2, 0)
	lease := must(proxied.Lock("lost-response").Acquire(ctx))(t)
	if state := must(client.Lock("lost-response").Get(ctx))(t); state.Holders[0].FencingToken != lease.FencingToken() {
		t.Errorf("Held by %+v.", state.Holders)
	}
	proxied.Close()
}

func TestLeaseIsCountedFromRequestNotResponse(t *testing.T) {
	t.Parallel()
	proxy := newProxy(t)
	proxied := connect(proxy.URL)
	defer proxied.Close()
	proxy.set(0, 1500*time.Millisecond)
	lease := must(proxied.Lock("late-response").Acquire(ctx, &lockservice.LockOptions{TTL: time.Minute}))(t)
	proxy.set(0, 0)
	if left := lease.Remaining(); left > 58600*time.Millisecond {
		t.Errorf("%v remain.", left)
	}
}

func TestLeaseAlmostExpiredOnArrivalIsAcquiredAgain(t *testing.T) {
	t.Parallel()
	proxy := newProxy(t)
	proxied := connect(proxy.URL)
	defer proxied.Close()
	proxy.set(0, 2500*time.Millisecond)
	time.AfterFunc(2600*time.Millisecond, func() { proxy.set(0, 0) })
	lease := must(proxied.Lock("too-late").Acquire(ctx, &lockservice.LockOptions{TTL: 3 * time.Second}))(t)
	if err := lease.Check(); err != nil {
		t.Error(err)
	}
}

func TestLockGrantedAsCallerCancelsIsReleased(t *testing.T) {
	t.Parallel()
	proxy := newProxy(t)
	proxied := connect(proxy.URL)
	defer proxied.Close()
	proxy.set(0, time.Hour)
	leaving, leave := context.WithCancel(ctx)
	result := make(chan error)
	go func() {
		_, err := proxied.Lock("left").Acquire(leaving, &lockservice.LockOptions{TTL: time.Hour})
		result <- err
	}()
	lock := client.Lock("left")
	eventually(t, "the lock is granted", func() bool { return must(lock.Get(ctx))(t).Held })
	leave()
	if err := <-result; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	proxy.set(0, 0)
	must(lock.Acquire(ctx, &lockservice.LockOptions{Wait: timeout}))(t).Release()
}

func TestRenewalsFailOverWhenInstanceHangs(t *testing.T) {
	t.Parallel()
	proxy := newProxy(t)
	proxied := connect(proxy.URL, service.URL)
	defer proxied.Close()
	start := time.Now()
	lease := must(proxied.Lock("hanging").Acquire(ctx, &lockservice.LockOptions{TTL: shortTTL}))(t)
	proxy.set(0, time.Hour)
	eventually(t, "the first TTL has elapsed", func() bool {
		if err := lease.Check(); err != nil {
			t.Fatal(err)
		}
		return time.Since(start) > shortTTL
	})
}

func TestRefusedConnectionIsUnavailableForReadsAndWrites(t *testing.T) {
	t.Parallel()
	unreachable := must(lockservice.New(&lockservice.Options{URLs: []string{deadAddress}, RetryTimeout: 100 * time.Millisecond}))(t)
	if _, err := unreachable.Lock("away").Get(ctx); !errors.Is(err, lockservice.ErrUnavailable) {
		t.Error(err)
	}
	if _, err := unreachable.Counter("away").Increment(ctx, 1); !errors.Is(err, lockservice.ErrUnavailable) {
		t.Error(err)
	}
}

// This test kills the service, so it cannot run in parallel with the others.
func TestHolderAndWaiterSurviveServiceCrash(t *testing.T) {
	failingOver := connect(deadAddress, service.URL)
	defer failingOver.Close()
	lock := failingOver.Lock("crash")
	lease := must(lock.Acquire(ctx, &lockservice.LockOptions{TTL: 5 * time.Minute}))(t)
	next := make(chan int64)
	go func() {
		lease, err := lock.Acquire(ctx, &lockservice.LockOptions{Wait: lockservice.Forever})
		if err != nil {
			t.Error(err)
			close(next)
			return
		}
		next <- lease.FencingToken()
	}()
	eventually(t, "the waiter is queued", func() bool { return must(lock.Get(ctx))(t).QueueLength == 1 })
	service.Kill()
	counted := make(chan int64)
	go func() {
		value, _ := failingOver.Counter("crash").Increment(ctx, 1, nil)
		counted <- value
	}()
	if err := service.Restart(); err != nil {
		t.Fatal(err)
	}
	if value := <-counted; value != 1 {
		t.Errorf("The counter is %d.", value)
	}
	if err := lease.Check(); err != nil {
		t.Error(err)
	}
	lease.Release()
	if token := <-next; token <= lease.FencingToken() {
		t.Errorf("%d comes after %d.", token, lease.FencingToken())
	}
}
