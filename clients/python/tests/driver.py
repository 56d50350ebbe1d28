"""The driver for clients/conformance. It uses ``Client``, or ``AsyncClient`` when started with ``--asyncio``."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import json
import math
import re
import signal
import sys
import threading
import time
from collections import Counter
from collections.abc import Awaitable, Coroutine
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from lockservice import AsyncClient, Client, LeaseLost, Message, NewMessage, RejectMessage, ReleaseMessage, ServiceError

USE_ASYNCIO = "--asyncio" in sys.argv
leases: dict[str, Any] = {}
workers: dict[str, tuple[threading.Event, asyncio.Task[None]]] = {}
spawned: dict[str, list[asyncio.Future[Any]]] = {}
consumers: list[asyncio.Future[Any]] = []
latest_consumers: dict[str, tuple[Any, asyncio.Future[Any]]] = {}
"""By queue: the event that unblocks the handlers, and the consumer's end."""
closed: set[object] = set()
thread_starter = ThreadPoolExecutor(1)
"""Starting thousands of threads can take a minute, but ``spawn`` must return at once."""
sleep: Any = asyncio.sleep if USE_ASYNCIO else time.sleep


class UnprintableError(Exception):
    def __str__(self) -> str:
        raise AttributeError("detail")


async def result(value: Any) -> Any:
    return await value if inspect.isawaitable(value) else value


def run_blocking(steps: Coroutine[Any, Any, Any]) -> Any:
    """Runs steps of ``Client``, which never suspend. An event loop for each thread would use up the open files."""
    try:
        steps.send(None)
    except StopIteration as end:
        return end.value
    raise AssertionError("This step needs the main thread.")


def in_background(steps: Awaitable[Any]) -> asyncio.Future[Any]:
    if USE_ASYNCIO:
        return asyncio.create_task(answer_of(steps))
    answer: Future[Any] = Future()
    thread = threading.Thread(target=lambda: answer.set_result(run_blocking(answer_of(steps))), daemon=True)
    thread_starter.submit(thread.start)
    return asyncio.wrap_future(answer)


def options(step: dict[str, Any], *fields: str) -> dict[str, Any]:
    """Returns keyword arguments for only those fields that the step has, so that the client's defaults apply."""
    if step.get("waitForever"):
        step = {**step, "waitMs": math.inf}
    arguments = {}
    for field in step.keys() & fields:
        name = re.sub("([A-Z])", r"_\1", field.removesuffix("Ms")).lower()
        arguments[name] = step[field] / 1000 if field.endswith("Ms") else step[field]
    return arguments


async def execute(client: Any, step: dict[str, Any]) -> dict[str, Any]:  # noqa: PLR0915
    name = step.get("name", "")
    times = options(step, "ttlMs", "waitMs")
    match step["do"]:
        case "close":
            closed.add(client)
            await result(client.close())
        case "lock" | "semaphore":
            handle = getattr(client, step["do"])(name, **times, **options(step, "mode", "permits"))
            return await hold(step, handle.try_acquire() if step.get("try") else handle.acquire())
        case "campaign":
            election = client.election(name, **times)
            return await hold(step, election.try_campaign() if step.get("try") else election.campaign())
        case "member":
            return await hold(step, client.group(name).join())
        case "once":
            turn = await result(client.once(name, **times).acquire())
            if turn.is_loader:
                await result(sleep(step.get("busyMs", 0) / 1000))
                await result(turn.publish(1, **options(step, "valueTtlMs")))
            return {"value": turn.value}
        case "spawn":
            names = [step["step"]["name"].replace("{i}", str(number)) for number in range(step["count"])]
            run = execute_cancellable if USE_ASYNCIO else execute  # A thread cannot be cancelled.
            spawned[step["id"]] = [in_background(run(client, {**step["step"], "name": one})) for one in names]
        case "join":
            answers = await asyncio.gather(*spawned.pop(step["id"]))
            return {"outcomes": Counter(answer.get("error", "ok") for answer in answers)}
        case "start":
            await start(client, step["under"], name, times)
        case "finish":
            may_finish, task = workers.pop(name)
            may_finish.set()
            await asyncio.gather(task, return_exceptions=True)
        case "lease":
            lease = leases[name]
            return {"held": lease.is_held, "lost": lease.lost.is_set(), "remainingMs": lease.remaining * 1000}
        case "lost":
            await result(leases[name].lost.wait())
            try:
                leases[name].check()
            except LeaseLost as error:
                return {"message": str(error)}
        case "release":
            await result(leases[name].release())
        case "transact":
            release = {"release": {"leaseId": leases[name].lease_id}}
            return {"succeeded": (await result(client.transaction([release]))).succeeded}
        case "increment":
            return {"value": await result(client.counter(name).increment(**options(step, "by")))}
        case "counter":
            return {"value": (await result(client.counter(name).get(**options(step, "atLeast", "waitMs")))).value}
        case "put":
            await result(client.config(step["key"]).put(step["value"], **options(step, "etag")))
        case "get":
            return dict(vars(await result(client.config(step["key"]).get())))
        case "enqueue":
            sent = client.queue(name).enqueue(
                step["body"], **options(step, "groupId", "deduplicationKey", "traceparent")
            )
            return {"duplicate": (await result(sent)).duplicate}
        case "enqueueAll":
            batch = [NewMessage(**options(one, "body", "groupId", "deduplicationKey")) for one in step["messages"]]
            return {"duplicates": [one.duplicate for one in await result(client.queue(name).enqueue_all(batch))]}
        case "dequeue":
            return {"count": len(await result(client.queue(name).dequeue(**options(step, "waitMs"))))}
        case "consume":
            await start_consumer(client, step)
        case "unblock":
            latest_consumers[name][0].set()
        case "consumed":
            return dict(await latest_consumers[name][1])
        case "ack":
            (message,) = await result(client.queue(name).dequeue())
            await result(client.queue(name).ack(message))
        case "work":
            return await consume(client, step)
        case "take":
            limit = client.rate_limit(name, step["limit"], step["windowMs"] / 1000)
            return dict(vars(await result(limit.take(**options(step, "waitMs")))))
        case "locks":
            return {"names": [lock.name for lock in await result(client.locks(**options(step, "prefix")))]}
    return {}


async def hold(step: dict[str, Any], acquiring: Any) -> dict[str, Any]:
    lease = await result(acquiring)
    if lease is None:
        return {"acquired": False}
    if "holdMs" in step:
        try:
            await result(sleep(step["holdMs"] / 1000))
        finally:  # The step's cancellation can arrive just after the grant.
            await result(lease.release())
    else:
        leases[step["name"]] = lease
    return {"fencingToken": lease.fencing_token}


async def start(client: Any, under: str, name: str, times: dict[str, Any]) -> None:
    started, may_finish = threading.Event(), threading.Event()

    def work(lease: Any, *_: object) -> None:
        started.set()
        may_finish.wait()
        if client in closed:
            lease.lost.wait()

    async def work_async(_: object) -> None:
        started.set()
        finished = asyncio.create_task(asyncio.to_thread(may_finish.wait))
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.shield(finished)
            if client in closed:
                await asyncio.Event().wait()
        await finished

    def run() -> None:
        if under == "campaign":
            client.run_while_leader(name, work, **times)
        else:
            with getattr(client, under)(name, **times) as lease:
                work(lease)

    async def run_async() -> None:
        if under == "campaign":
            await client.run_while_leader(name, work_async, **times)
        else:
            async with getattr(client, under)(name, **times) as lease:
                await work_async(lease)

    task = asyncio.create_task(run_async() if USE_ASYNCIO else asyncio.to_thread(run))
    task.add_done_callback(lambda _: started.set())
    workers[name] = (may_finish, task)
    await asyncio.to_thread(started.wait)
    if task.done():
        await task


async def start_consumer(client: Any, step: dict[str, Any]) -> None:
    started = threading.Event()
    unblocked: Any = asyncio.Event() if USE_ASYNCIO else threading.Event()

    async def handle(message: Message) -> None:
        started.set()
        for inner in step.get("steps", []):
            await execute(client, inner)
        if step.get("hang"):
            cancelled: Any = asyncio.Event() if USE_ASYNCIO else message.lost
            await result(cancelled.wait())
        while step.get("block") and not unblocked.is_set():
            with contextlib.suppress(asyncio.CancelledError):
                await result(unblocked.wait())

    def handle_blocking(message: Message) -> None:
        run_blocking(handle(message))

    async def run() -> dict[str, str]:
        handler = handle if USE_ASYNCIO else handle_blocking
        settings = options(step, "concurrency", "leaseMs", "shutdownTimeoutMs")
        try:
            await result(client.queue(step["name"]).consume(handler, **settings))
        except Exception as error:
            return {"failure": str(error)}
        return {}

    consumers.append(in_background(run()))
    latest_consumers[step["name"]] = (unblocked, consumers[-1])
    await asyncio.to_thread(started.wait)


async def consume(client: Any, step: dict[str, Any]) -> dict[str, Any]:
    bodies: list[Any] = []
    last: dict[str, Any] = {}
    stop: Any = asyncio.Event() if USE_ASYNCIO else threading.Event()

    def handle(message: Message) -> Any:
        bodies.append(message.body)
        last.update(deliveryCount=message.delivery_count, groupId=message.group_id, traceparent=message.traceparent)
        if len(bodies) == step["count"]:
            stop.set()
        if len(bodies) <= step.get("fail", 0):
            if step.get("outcome") == "released":
                raise ReleaseMessage(step["delayMs"] / 1000)
            if step.get("outcome") == "unprintable":
                raise UnprintableError
            raise (RejectMessage if step.get("outcome") == "rejected" else ValueError)(step.get("reason", ""))
        return sleep(step.get("busyMs", 0) / 1000)

    async def stop_after_increment() -> None:
        await result(client.counter(step["stopAfter"]).increment())
        stop.set()

    if "stopAfter" in step and USE_ASYNCIO:
        asyncio.run_coroutine_threadsafe(stop_after_increment(), asyncio.get_running_loop())
    elif "stopAfter" in step:
        threading.Thread(target=asyncio.run, args=(stop_after_increment(),)).start()
    queue = client.queue(step["name"])
    await result(queue.consume(handle, stop=stop, **options(step, "concurrency", "leaseMs", "retryDelayMs")))
    return {"bodies": bodies, **last}


async def execute_cancellable(client: Any, step: dict[str, Any]) -> dict[str, Any]:
    """Cancels the task with asyncio, and otherwise raises ``KeyboardInterrupt`` from a signal handler."""
    seconds = step.get("cancelAfterMs", 0) / 1000
    try:
        if USE_ASYNCIO:
            return await asyncio.wait_for(execute(client, step), seconds or None)
        signal.setitimer(signal.ITIMER_REAL, seconds)
        return await execute(client, step)
    except (asyncio.TimeoutError, KeyboardInterrupt):
        return {"error": "Cancelled"}
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


async def answer_of(steps: Awaitable[Any]) -> Any:
    try:
        return await steps
    except ServiceError as error:
        answer: dict[str, Any] = {"error": type(error).__name__, "code": error.code, "message": str(error)}
        if error.retry_after is not None:
            answer["retryAfterMs"] = error.retry_after * 1000
        return answer
    except Exception as error:
        return {"error": type(error).__name__}


async def main() -> None:
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    client_type: Any = AsyncClient if USE_ASYNCIO else Client
    client = None

    async def run(step: dict[str, Any]) -> dict[str, Any]:
        nonlocal client
        if step["do"] != "open":
            return await execute_cancellable(client, step)
        client = client_type(step["urls"], **options(step, "key", "keyFile", "owner", "retryTimeoutMs"))
        return {}

    while line := await asyncio.to_thread(sys.stdin.readline):
        answer = await answer_of(run(json.loads(line)))
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    asyncio.run(main())
