package lockservice

import (
	"context"
	"encoding/json"
	"time"
)

// A Group tracks its members and assigns partitions of work to them.
//
// Experimental: this is a preview feature, whose API may change in a minor release.
type Group struct{ resource }

// Group returns a handle for the named group.
//
// Experimental: this is a preview feature, whose API may change in a minor release.
func (c *Client) Group(name string) *Group {
	return &Group{resource{c, "groups", name}}
}

// Groups lists the groups that have members and whose names start with the prefix.
//
// Experimental: this is a preview feature, whose API may change in a minor release.
func (c *Client) Groups(ctx context.Context, prefix string) ([]GroupState, error) {
	return list[GroupState](ctx, c.requester, "/v1/groups", "prefix", prefix)
}

// GroupOptions configures [Group.Join].
type GroupOptions struct {
	// Member is this member's name. Default: the client's owner.
	Member string
	// Data is published as JSON, for example the member's address.
	Data any
	// Weight is the member's share of the partitions, relative to the other members. Default: 1.
	Weight int
	// TTL is how long the lease lasts without renewal, for example if this process dies. Default: 30 s.
	TTL time.Duration
}

// Join joins the group until the lease is released. Joining with the name of an existing member replaces that member.
func (g *Group) Join(ctx context.Context, options ...*GroupOptions) (*Lease, error) {
	o, err := optionsOf(options)
	if err != nil {
		return nil, err
	}
	body := omitZero(Object{"member": orDefault(o.Member, g.client.owner), "weight": o.Weight, "ttlMs": option("TTL", o.TTL)})
	body["data"] = o.Data
	return g.client.leases.acquire(ctx, leaseRequest(g.path("join"), body, 0))
}

// Get returns the members.
func (g *Group) Get(ctx context.Context) (GroupState, error) {
	return g.GetAfter(ctx, 0, 0)
}

// GetAfter is like [Group.Get], but first waits for a later generation.
func (g *Group) GetAfter(ctx context.Context, generation int64, wait time.Duration) (GroupState, error) {
	return sendJSON[GroupState](ctx, g.client.requester, g.get(wait, "after", formatNonZero(generation)))
}

// WaitForMembers waits until the group has at least that many members. It fails with [ErrTooFewMembers] if the wait elapses first.
func (g *Group) WaitForMembers(ctx context.Context, members int, wait time.Duration) (GroupState, error) {
	return sendJSON[GroupState](ctx, g.client.requester, g.get(wait, "members", formatNonZero(int64(members))).withWaitKind(conditionWait))
}

// ForceReleaseIf is like [Group.ForceRelease], but fails with [ErrPreconditionFailed] unless the member still has this fencing token.
// The token of a [GroupDelay] ends only that delay.
func (g *Group) ForceReleaseIf(ctx context.Context, member string, fencingToken int64, reason string) error {
	return g.removeIf(ctx, fencingToken, "member", member, "reason", reason)
}

// ForceRelease revokes a member's lease, and its partitions are reassigned. Stop the member first.
func (g *Group) ForceRelease(ctx context.Context, member, reason string) error {
	return g.remove(ctx, "member", member, "reason", reason)
}

// Watch calls handle with the group's state and then with each change. It reconnects through outages, and returns handle's first error,
// or nil when the context ends.
func (g *Group) Watch(ctx context.Context, handle func(Event) error) error {
	return g.watch(ctx, handle)
}

// AssignmentOptions configures [Group.Assignment].
type AssignmentOptions struct {
	// Released lists the revoked partitions of the previous assignment that the member has stopped working on.
	Released []Partition
	// After is the generation of the previous assignment. The call waits up to Wait for a later one.
	After int64
	Wait  time.Duration
}

// Assignment returns the member's partitions. All members must pass the same total number of partitions.
func (g *Group) Assignment(ctx context.Context, membership *Lease, partitions int, options ...*AssignmentOptions) (Assignment, error) {
	o, err := optionsOf(options)
	if err != nil {
		return Assignment{}, err
	}
	body := omitZero(Object{"partitions": partitions, "released": o.Released, "after": o.After})
	var assignment Assignment
	result, err := g.client.leases.sendAsHolder(ctx, membership, leaseRequest(g.path("assignment"), body, o.Wait))
	if err == nil {
		err = result.decode(&assignment)
	}
	return assignment, err
}

// An Assignment is one member's share of the partitions.
type Assignment struct {
	Generation int64 `json:"generation"`
	Partitions int   `json:"partitions"`
	// Assigned lists the partitions to work on while the membership is held.
	Assigned []Partition `json:"assigned"`
	// Revoked lists the partitions to stop working on. They are reassigned only after the member reports them as released.
	Revoked []Partition `json:"revoked"`
	// SyncAfterMs is the maximum time until the member should call again.
	SyncAfterMs int64 `json:"syncAfterMs"`
}

// A Partition is one unit of a group's work.
type Partition struct {
	Partition    int   `json:"partition"`
	FencingToken int64 `json:"fencingToken"`
}

// GroupState is the result of [Group.Get].
type GroupState struct {
	Name string `json:"name"`
	// Generation increases with every change of membership.
	Generation int64        `json:"generation"`
	Members    []Member     `json:"members"`
	Delays     []GroupDelay `json:"delays"`
}

// A GroupDelay keeps the partitions of a replaced member unassigned, because its process may still be working on them.
type GroupDelay struct {
	Member       string `json:"member"`
	FencingToken int64  `json:"fencingToken"`
	RemainingMs  int64  `json:"remainingMs"`
}

// Member describes a member of a group.
type Member struct {
	Member       string          `json:"member"`
	Data         json.RawMessage `json:"data"`
	Weight       int             `json:"weight"`
	JoinedAt     time.Time       `json:"joinedAt"`
	RemainingMs  int64           `json:"remainingMs"`
	FencingToken int64           `json:"fencingToken"`
}
