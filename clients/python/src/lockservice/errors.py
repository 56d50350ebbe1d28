"""The exceptions that calls raise. All derive from ``ServiceError``."""

from __future__ import annotations

import errno
import re
import socket
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

_TRANSIENT_CODES = ("idempotency-in-progress", "overloaded", "quota-exceeded", "too-many-waiters")
_STORE_FULL_RETRY_AFTER = 5.0


class ServiceError(Exception):
    """The service rejected a request or did not respond. Nothing was changed, unless this is an ``OutcomeUnknown``.

    Attributes:
        problem: The response body (RFC 9457), with the field names and units of the HTTP API. The fields ``lost`` and
            ``outOfTime`` are left out, because they contain lease ids.
        code: The stable error code, such as ``lock-held``. It is ``unreachable`` if there was no response, and
            ``http-404`` or similar if the response did not come from the service.
        status: The HTTP status, or 0 if there was no response.
        retry_after: Seconds after which a retry may succeed, if the service said so.
    """

    codes: ClassVar[tuple[str, ...]] = ()

    def __init__(self, problem: Mapping[str, Any]) -> None:
        self.problem = problem
        self.code: str = problem.get("code") or f"http-{problem.get('status')}"
        self.status: int = problem.get("status") or 0
        retry_after_ms = problem.get("retryAfterMs")
        self.retry_after: float | None = None if retry_after_ms is None else retry_after_ms / 1000
        super().__init__(f"{_describe(problem)} ({self.code})")

    def __reduce__(self) -> tuple[type[ServiceError], tuple[Mapping[str, Any]]]:
        return type(self), (self.problem,)

    @property
    def is_transient(self) -> bool:
        """Whether the cause is an outage, overload or a full store, so that a later call may succeed."""
        return self.code in _TRANSIENT_CODES or is_instance_failure(self)


class LockHeld(ServiceError):
    """Another client holds the lock. ``problem["holders"]`` lists the holders."""

    codes = ("lock-held",)


class NoPermits(ServiceError):
    """The semaphore has too few free permits. ``problem["available"]`` is their number."""

    codes = ("no-permits",)


class NotElected(ServiceError):
    """Another candidate is the leader. ``problem["leader"]`` describes it."""

    codes = ("not-elected",)


class TooFewMembers(ServiceError):
    """The group did not reach the requested number of members in time."""

    codes = ("too-few-members",)


class NotLoaded(ServiceError):
    """Another client is still computing the value."""

    codes = ("not-loaded",)


class RateLimited(ServiceError):
    """The rate limit is exhausted. ``retry_after`` is the number of seconds until the request would be allowed."""

    codes = ("rate-limited",)


class QueueFull(ServiceError):
    """The queue has reached its maximum length."""

    codes = ("queue-full",)


class CounterOutOfRange(ServiceError):
    """The increment would move the counter out of its bounds.

    ``problem["value"]`` is the current value. For a counter with a TTL, ``problem["expiresInMs"]`` is the time left.
    """

    codes = ("counter-out-of-range",)


class PreconditionFailed(ServiceError):
    """The resource does not have the expected version or ETag."""

    codes = ("precondition-failed",)


class NotFound(ServiceError):
    """The resource does not exist."""

    codes = ("not-found", "message-not-found")


class Unauthorized(ServiceError):
    """The API key is missing or invalid."""

    codes = ("unauthenticated",)


class Forbidden(ServiceError):
    """The API key does not permit the operation."""

    codes = ("forbidden",)


class LeaseLost(ServiceError):
    """The lease has expired or was revoked, so another client may hold the resource. Stop the protected work."""

    codes = ("lease-lost",)
    _out_of_time: Sequence[str] = ()
    """For a rejected extension, the ids of the leases that have reached their queue's ``max_hold``."""

    def __init__(self, problem: Mapping[str, Any] | None = None) -> None:
        detail = "The lease has expired or was revoked. Another client may hold the resource."
        super().__init__(problem or {"code": "lease-lost", "detail": detail})


class OutcomeUnknown(ServiceError):
    """The retries ended without a result, and an attempt may have reached the service and been applied."""

    codes = ("outcome-unknown",)


class Unavailable(ServiceError):
    """The service was unavailable until the retries ended. The request was not applied."""

    codes = ("store-unavailable", "draining", "unreachable")


_BY_CODE = {code: error for error in ServiceError.__subclasses__() for code in error.codes}
_BY_STATUS: dict[object, type[ServiceError]] = {503: Unavailable, 504: OutcomeUnknown}


def error_from_problem(problem: Mapping[str, Any]) -> ServiceError:
    """Chooses the exception type by error code, or by status for a code that a newer service has added."""
    fallback = _BY_STATUS.get(problem.get("status"), ServiceError)
    return _BY_CODE.get(str(problem.get("code")), fallback)(problem)


def is_instance_failure(error: ServiceError) -> bool:
    """Whether the error may be specific to one instance, so that another instance is worth trying."""
    is_from_proxy = error.status >= 300 and error.code == f"http-{error.status}"
    return is_from_proxy or error.code == "unreachable" or error.status in (502, 503, 504)


def is_store_full(error: ServiceError) -> bool:
    """Distinguishes a limit on storage from throttling, whose Retry-After is shorter. Nothing was applied."""
    is_rejected = error.code == "quota-exceeded" and not isinstance(error, OutcomeUnknown)
    return is_rejected and (error.retry_after or 0) >= _STORE_FULL_RETRY_AFTER


def is_out_of_files(error: BaseException | None) -> bool:
    """Whether the limit on open files caused the error. httpx wraps it, in a group if a host has several addresses."""
    if error is None:
        return False
    if isinstance(error, socket.gaierror):
        # Without a free file, the system's resolver may report that the host does not exist.
        try:
            socket.socket().close()
        except OSError as cause:
            error = cause
    if isinstance(error, OSError) and error.errno:
        return error.errno in (errno.EMFILE, errno.ENFILE)
    return any(map(is_out_of_files, getattr(error, "exceptions", [error.__cause__ or error.__context__])))


def _describe(problem: Mapping[str, Any]) -> str:
    """Returns the error message. Validation errors are restated with Python's argument names, and in seconds."""
    errors = problem.get("errors")
    if not errors or not isinstance(errors, dict):
        return str(problem.get("detail") or problem.get("title") or "The service rejected the request.")
    sentences = []
    for field, messages in errors.items():
        text = " ".join(messages)
        if field.endswith("Ms"):
            text = re.sub(r"-?\b\d+\b", lambda number: f"{int(number[0]) / 1000:.12g} s", text)
            text = text.replace("an integer ", "")
        text = re.sub(r"\b[a-z][A-Za-z]*Ms\b", _argument_name, text)
        sentences.append(re.sub(r"\b[a-z][A-Za-z]*\b", _argument_name, field) + " " + text)
    return " ".join(sentences)


def _argument_name(field: re.Match[str]) -> str:
    return re.sub("[A-Z]", lambda letter: "_" + letter[0].lower(), field[0].removesuffix("Ms"))
