"""Rate limits."""

from __future__ import annotations

from typing import Any

from .._clock import Duration, to_ms, to_seconds
from .._http.messages import keyed_request
from .._json import parse
from ..models import RateLimitState
from .resource import AsyncResource
from .session import AsyncSession


class AsyncRateLimit(AsyncResource):
    """A rate limit that all processes share.

    .. note:: Preview: this API may change in a minor release.
    """

    _collection = "rate-limits"

    def __init__(self, session: AsyncSession, name: str, options: dict[str, Any]) -> None:
        super().__init__(session, name)
        self._options = options

    async def take(self, cost: int = 1, *, wait: Duration = 0) -> RateLimitState:
        """Takes ``cost``. Raises ``RateLimited`` if that is not possible within ``wait``, which is at most 100 s."""
        seconds = to_seconds("wait", wait)
        body = {**self._options, "cost": cost, "waitMs": to_ms(seconds)}
        return parse(RateLimitState, await self._session.send(keyed_request("POST", self._path("take"), body, seconds)))

    async def give_back(self, cost: int = 1) -> None:
        """Refunds a cost that was taken in the current window and not used."""
        await self._post("give-back", {"cost": cost})

    async def get(self) -> RateLimitState:
        """Returns the remaining capacity without taking any."""
        return parse(RateLimitState, await self._get())

    async def reset(self, *, reason: str | None = None) -> None:
        """Restores the full capacity."""
        await self._delete(reason=reason)
