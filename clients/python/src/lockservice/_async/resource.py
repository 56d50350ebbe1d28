"""The base classes of all handles."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Callable
from typing import Any, ClassVar

from .._clock import Duration, to_ms, wait_seconds
from .._http.messages import Request, keyed_request, path_segment, with_query
from .._http.wait_queues import WaitKind
from ..models import Event
from .session import AsyncSession
from .waits import WaitingCall


class AsyncResource:
    """A handle for a named resource. Creating a handle sends no request."""

    _collection: ClassVar[str]

    def __init__(self, session: AsyncSession, name: str) -> None:
        self.name = name
        self._session = session
        self._base_path = f"/v1/{self._collection}/{path_segment(name)}"

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self.name!r}>"

    def _path(self, action: str = "", /, **query: object) -> str:
        return with_query(f"{self._base_path}/{action}" if action else self._base_path, **query)

    async def _get(self, action: str = "") -> Any:
        return await self._session.send(Request("GET", self._path(action)))

    async def _post(self, action: str, body: object = None, **query: object) -> Any:
        return await self._session.send(keyed_request("POST", self._path(action, **query), body))

    async def _put(self, body: object, **query: object) -> Any:
        return await self._session.send(keyed_request("PUT", self._path(**query), body))

    async def _delete(self, *, if_match: str | None = None, **query: object) -> None:
        await self._session.send(keyed_request("DELETE", self._path(**query), if_match=if_match))

    async def _get_when(
        self,
        kind: WaitKind,
        wait: Duration,
        is_final: Callable[[Any], bool],
        timeout_codes: tuple[str, ...],
        **query: object,
    ) -> Any:
        def build(seconds: float) -> Request:
            return Request("GET", self._path(waitMs=to_ms(seconds) or None, **query), wait=seconds)

        call = WaitingCall(kind, self._path(), build, timeout_codes, is_final)
        response = await self._session.waits.send(call, wait_seconds(wait))
        return response.json()


class AsyncObservable(AsyncResource):
    """A resource that has an event stream."""

    def events(self) -> AsyncGenerator[Event, None]:
        """Yields the current state as a ``resync`` event, then every change. It reconnects after outages."""
        return self._session.transport.events(self._path("events"))
