"""Group membership and partition assignment."""

from __future__ import annotations

from collections.abc import Iterable
from types import EllipsisType
from typing import Any

from .._clock import Duration, to_ms, wait_seconds
from .._conditions import condition
from .._http.messages import Request, lease_request
from .._http.wait_queues import WaitKind
from .._json import fields, parse
from .._leases.state import LeaseState
from ..models import Assignment, GroupState, Partition
from .lease import AsyncAcquirable, AsyncLease
from .resource import AsyncObservable
from .waits import WaitingCall


class AsyncMembership(AsyncLease):
    """A member's lease.

    .. note:: Preview: this API may change in a minor release.
    """

    async def assignment(
        self, partitions: int, *, released: Iterable[Partition] = (), after: int | None = None, wait: Duration = 0
    ) -> Assignment:
        """Returns this member's share of the partitions. All members must pass the same number of ``partitions``.

        In ``released``, pass the revoked partitions that this member has stopped working on, so that they can be
        reassigned. With ``after``, the call waits up to ``wait`` for an assignment of a later generation.
        """
        returned = [fields(partition=item.partition, fencing_token=item.fencing_token) for item in released]
        body = fields(lease_id=self.lease_id, partitions=partitions, released=returned, after=after)

        def build(seconds: float) -> Request:
            return lease_request(self._resource._path("assignment"), {**body, "waitMs": to_ms(seconds)}, seconds)

        # The service may end the wait early so that the member calls again in time. Every response is therefore
        # returned to the caller, even if the generation has not changed.
        call = WaitingCall(WaitKind.STANDING, self._resource._path(), build)
        with self._state.detecting_loss():
            response = await self._session.waits.send(call, wait_seconds(wait))
        return parse(Assignment, response.json())


class AsyncGroup(AsyncAcquirable[AsyncMembership], AsyncObservable):
    """A group of live processes. As a context manager it joins the group for the block.

    .. note:: Preview: this API may change in a minor release.
    """

    _collection = "groups"
    _action = "join"
    _owner_field = "member"

    async def join(self) -> AsyncMembership:
        """Joins the group. An existing member with the same name is replaced."""
        return await self._acquire()

    async def get(self, *, members: int | None = None, after: int | None = None, wait: Duration = 0) -> GroupState:
        """Returns the members, optionally after waiting up to ``wait`` for a condition.

        With ``after``, the call waits for a later generation, that is, for a change of membership. With ``members``, it
        waits until the group has at least that many members, and raises ``TooFewMembers`` if the wait elapses.
        """

        def has_changed(body: Any) -> bool:
            return after is None or body["generation"] > after

        kind = WaitKind.CONDITION if after is None else WaitKind.STANDING
        body = await self._get_when(kind, wait, has_changed, ("too-few-members",), members=members, after=after)
        return parse(GroupState, body)

    async def remove(self, member: str, *, fencing_token: int | EllipsisType = ..., reason: str | None = None) -> None:
        """Removes a member by revoking its lease.

        With the member's ``fencing_token``, raises ``PreconditionFailed`` if it has left or has joined again. The token
        of one of the group's ``delays`` ends only that delay.
        """
        await self._delete(member=member, fencingToken=condition("fencing_token", fencing_token), reason=reason)

    def _new_lease(self, grant: Any, state: LeaseState) -> AsyncMembership:
        return AsyncMembership(self, state)
