"""Runs a function while this process is the leader."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable
from typing import TypeVar

from .._cancellation import CancelToken
from .._leases.state import DeadlineEvent
from ..errors import LeaseLost
from .elections import Election, Leadership
from .runtime import call, check_stop

_log = logging.getLogger("lockservice")

T = TypeVar("T")

LeaderFunction = Callable[[Leadership, threading.Event], T]


def run_while_leader(election: Election, function: LeaderFunction[T], stop: threading.Event | None) -> T | None:
    check_stop(stop)
    stopping = CancelToken()
    with stopping.linked_to(stop):
        while not stopping.is_cancelled and not (stop and stop.is_set()):
            leadership = None
            with stopping.applied():
                leadership = election.campaign()
            if leadership is None:
                break
            # Unlike leadership.lost, this event is also set for a shutdown, during which the lease is still renewed.
            done = DeadlineEvent(leadership._state.time_until_lost)
            try:
                with leadership, leadership._state.lost.listening(done.set), stopping.on_cancel(done.set):
                    return call(function, leadership, done)
            except Exception as error:
                if not leadership.lost.is_set() or leadership._state.is_inherited:
                    raise
                if isinstance(error, LeaseLost):
                    continue
                if election._session.lease_manager.is_closed:
                    raise
                _log.warning("The former leader of %r failed, campaigning again.", election.name, exc_info=True)
    return None
