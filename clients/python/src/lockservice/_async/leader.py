"""Runs a coroutine function while this process is the leader."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable
from typing import TypeVar

from ..errors import LeaseLost
from .elections import AsyncElection, AsyncLeadership
from .runtime import TaskInterrupt, call, on_stop

_log = logging.getLogger("lockservice")

T = TypeVar("T")

AsyncLeaderFunction = Callable[[AsyncLeadership], Awaitable[T]]


async def run_while_leader(
    election: AsyncElection, function: AsyncLeaderFunction[T], stop: asyncio.Event | None
) -> T | None:
    with TaskInterrupt() as interrupt, on_stop(stop, interrupt.trigger):
        while not (stop and stop.is_set()):
            leadership = await election.campaign()
            try:
                async with leadership:
                    return await call(function, leadership)
            except Exception as error:
                if not leadership.lost.is_set() or leadership._state.is_inherited:
                    raise
                if isinstance(error, LeaseLost):
                    continue
                if election._session.lease_manager.is_closed:
                    raise
                _log.warning("The former leader of %r failed, campaigning again.", election.name, exc_info=True)
    return None
