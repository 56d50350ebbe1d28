package lockservice

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"
)

// A StoredMessage is a message that was read without leasing it.
type StoredMessage struct {
	MessageID string `json:"messageId"`
	// State is "ready", "delayed", "leased" or "dead".
	State         string          `json:"state"`
	Body          json.RawMessage `json:"body"`
	Priority      int             `json:"priority"`
	DeliveryCount int             `json:"deliveryCount"`
	EnqueuedAt    time.Time       `json:"enqueuedAt"`
	// BlocksGroup is set on a dead letter behind which the later messages of its group wait.
	BlocksGroup bool `json:"blocksGroup"`
}

// Messages lists the messages in the state "ready", "delayed", "leased" or "dead". An empty state means "ready".
func (q *Queue) Messages(ctx context.Context, state string) ([]StoredMessage, error) {
	return list[StoredMessage](ctx, q.client.requester, q.path("messages"), "state", state)
}

// GroupMessages is like [Queue.Messages], for the messages of one group.
func (q *Queue) GroupMessages(ctx context.Context, groupID, state string) ([]StoredMessage, error) {
	if groupID == "" {
		return nil, errors.New("lockservice: the group id is empty")
	}
	return list[StoredMessage](ctx, q.client.requester, q.path("messages"), "state", state, "groupId", groupID)
}

// Message returns one message. It fails with [ErrNotFound] if the message has been acknowledged or removed.
func (q *Queue) Message(ctx context.Context, id string) (StoredMessage, error) {
	return sendJSON[StoredMessage](ctx, q.client.requester, get(q.path("messages", id), 0))
}

// Postpone schedules a message or dead letter for delivery after the delay.
func (q *Queue) Postpone(ctx context.Context, id string, delay time.Duration, reason string) error {
	path := withQuery(q.path("messages", id), "reason", reason)
	return q.client.requester.do(ctx, write(http.MethodPatch, path, Object{"delayMs": delay.Milliseconds()}, 0))
}

// RemoveMessage deletes a message that is not leased.
func (q *Queue) RemoveMessage(ctx context.Context, id, reason string) error {
	return q.client.requester.do(ctx, write(http.MethodDelete, withQuery(q.path("messages", id), "reason", reason), nil, 0))
}

// Purge deletes the messages in the state "ready", "delayed", "dead" or "all", and returns their number. Leased messages remain.
func (q *Queue) Purge(ctx context.Context, state, reason string) (int, error) {
	call := write(http.MethodPost, withQuery(q.path("purge"), "reason", reason), Object{"state": state}, 0)
	reply, err := sendJSON[struct{ Purged int }](ctx, q.client.requester, call)
	return reply.Purged, err
}

// PurgeGroup cancels a group: it deletes all its messages that are not leased, and returns their number. A leased message remains, and is
// retried if its delivery fails. The client then logs a warning with the number of such messages. [Queue.GroupMessages] lists them.
func (q *Queue) PurgeGroup(ctx context.Context, groupID, reason string) (int, error) {
	call := write(http.MethodPost, withQuery(q.path("purge-group"), "reason", reason), Object{"state": "all", "groupId": groupID}, 0)
	reply, err := sendJSON[struct{ Purged, Leased int }](ctx, q.client.requester, call)
	if reply.Leased > 0 {
		const format = "lockservice: the purge of group %q of queue %q skipped %d leased message(s), " +
			"which will be retried if their delivery fails"
		q.client.requester.logger.Printf(format, groupID, q.name, reply.Leased)
	}
	return reply.Purged, err
}

// Redrive moves all dead letters back into the queue, and returns their number.
func (q *Queue) Redrive(ctx context.Context) (int, error) {
	reply, err := sendJSON[struct{ Redriven int }](ctx, q.client.requester, q.post("redrive", Object{}, 0))
	return reply.Redriven, err
}
