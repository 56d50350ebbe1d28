"""The Python client for LockService: locks, counters, queues and leader election across machines."""

from ._async.client import AsyncClient
from ._async.config import AsyncConfig
from ._async.counters import AsyncCounter
from ._async.elections import AsyncElection, AsyncLeadership
from ._async.groups import AsyncGroup, AsyncMembership
from ._async.lease import AsyncLease
from ._async.locks import AsyncLock, AsyncLockLease
from ._async.once import AsyncOnce, AsyncTurn
from ._async.queues import AsyncQueue
from ._async.rate_limits import AsyncRateLimit
from ._async.semaphores import AsyncPermitLease, AsyncSemaphore
from ._leases.message import Message, RejectMessage, ReleaseMessage
from ._sync.client import Client
from ._sync.config import Config
from ._sync.counters import Counter
from ._sync.elections import Election, Leadership
from ._sync.groups import Group, Membership
from ._sync.lease import Lease
from ._sync.locks import Lock, LockLease
from ._sync.once import Once, Turn
from ._sync.queues import Queue
from ._sync.rate_limits import RateLimit
from ._sync.semaphores import PermitLease, Semaphore
from .errors import (
    CounterOutOfRange,
    Forbidden,
    LeaseLost,
    LockHeld,
    NoPermits,
    NotElected,
    NotFound,
    NotLoaded,
    OutcomeUnknown,
    PreconditionFailed,
    QueueFull,
    RateLimited,
    ServiceError,
    TooFewMembers,
    Unauthorized,
    Unavailable,
)
from .models import ConfigValue, EnqueueResult, Event, NewMessage, TransactionResult

__all__ = [
    "AsyncClient",
    "AsyncConfig",
    "AsyncCounter",
    "AsyncElection",
    "AsyncGroup",
    "AsyncLeadership",
    "AsyncLease",
    "AsyncLock",
    "AsyncLockLease",
    "AsyncMembership",
    "AsyncOnce",
    "AsyncPermitLease",
    "AsyncQueue",
    "AsyncRateLimit",
    "AsyncSemaphore",
    "AsyncTurn",
    "Client",
    "Config",
    "ConfigValue",
    "Counter",
    "CounterOutOfRange",
    "Election",
    "EnqueueResult",
    "Event",
    "Forbidden",
    "Group",
    "Leadership",
    "Lease",
    "LeaseLost",
    "Lock",
    "LockHeld",
    "LockLease",
    "Membership",
    "Message",
    "NewMessage",
    "NoPermits",
    "NotElected",
    "NotFound",
    "NotLoaded",
    "Once",
    "OutcomeUnknown",
    "PermitLease",
    "PreconditionFailed",
    "Queue",
    "QueueFull",
    "RateLimit",
    "RateLimited",
    "RejectMessage",
    "ReleaseMessage",
    "Semaphore",
    "ServiceError",
    "TooFewMembers",
    "TransactionResult",
    "Turn",
    "Unauthorized",
    "Unavailable",
]
