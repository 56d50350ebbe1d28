package lockservice_test

import (
	"net/http"
	"path"
	"sync/atomic"
	"testing"

	"example.com/lockservice/lockservice/clients/go"
)

func expectEmptyLog(t *testing.T, c *lockservice.Client, log logLines) {
	t.Helper()
	// Close waits for the warnings that are logged in the background.
	c.Close()
	if len(log) > 0 {
		t.Error(<-log)
	}
}

func TestGrantThatIsTooOldOnArrivalIsNotLoggedAsLost(t *testing.T) {
	t.Parallel()
	var sent atomic.Int32
	log := make(logLines, 10)
	c := clientWith(t, lockservice.Options{Logger: log}, func(*http.Request) (int, string) {
		if sent.Add(1) == 1 {
			return http.StatusOK, `{"leaseId":"expired","ttlMs":0}`
		}
		return http.StatusOK, grant
	})
	expectError(t, must(c.Lock("n").Acquire(ctx))(t).Release(), nil)
	expectEmptyLog(t, c, log)
}

func TestNackAfterAnAckFailsButIsNotALoss(t *testing.T) {
	t.Parallel()
	log := make(logLines, 10)
	c := clientWith(t, lockservice.Options{Logger: log}, func(request *http.Request) (int, string) {
		if path.Base(request.URL.Path) == "nack" {
			return http.StatusGone, `{"code":"lease-lost"}`
		}
		return http.StatusOK, `{"messages":[{"leaseId":"l"}]}`
	})
	queue := c.Queue("n")
	message := must(queue.Dequeue(ctx))(t)[0]
	expectError(t, queue.Ack(ctx, message), nil)
	expectError(t, queue.Nack(ctx, message), lockservice.ErrLeaseLost)
	expectError(t, message.Check(), lockservice.ErrReleased)
	expectEmptyLog(t, c, log)
}
