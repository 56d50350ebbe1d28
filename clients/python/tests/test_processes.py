"""Forks, signals and process exit."""

import signal

import pytest

from lockservice import Client
from lockservice.testing import LocalService

from .support import TIMEOUT, FaultyProxy, eventually, run_program, start_program


def test_forked_child_renews_its_own_lease_and_never_releases_its_parents(service: LocalService) -> None:
    program = """
        import os, sys, time
        from lockservice import Client

        client = Client()
        created_before_fork = client.lock("child", ttl=15)
        created_before_fork.acquire().release()  # Starts the background threads, which the child does not inherit.
        with client, client.lock("parent", ttl=3600) as inherited:
            if os.fork() == 0:
                assert not inherited.is_held
                with created_before_fork as lease:
                    assert created_before_fork.get().holders[0].owner.endswith(f":{os.getpid()}")
                    previous = lease.remaining
                    while (remaining := lease.remaining) <= previous:
                        lease.check()
                        previous = remaining
                        time.sleep(0.02)
                inherited.release()
                sys.exit(0)  # Leaves the parent's block and closes the client.
            assert os.wait()[1] == 0
            print(client.lock("parent").verify(inherited.fencing_token), inherited.is_held)
    """
    assert run_program(service.url, program) == (0, "True True\n")


def test_async_client_works_across_a_fork_and_several_event_loops(service: LocalService) -> None:
    program = """
        import asyncio, os
        from lockservice import AsyncClient

        client = AsyncClient()

        @client.lock("async-fork")
        async def count():
            print(await client.counter("async-fork").increment())

        asyncio.run(count())
        if os.fork():
            os.wait()
        asyncio.run(count())
    """
    assert run_program(service.url, program) == (0, "1\n2\n3\n")


def test_frozen_process_sees_at_once_that_its_lease_is_lost(client: Client, service: LocalService) -> None:
    program = """
        from lockservice import Client

        lease = Client().lock("frozen", ttl=2, wait=60).acquire()
        print("acquired")
        input()
        print(lease.is_held)
    """
    with start_program(service.url, program) as holder:
        assert holder.stdin and holder.stdout
        assert holder.stdout.readline() == "acquired\n"
        holder.send_signal(signal.SIGSTOP)
        with client.lock("frozen", wait=TIMEOUT):
            holder.stdin.write("\n")
            holder.stdin.flush()
            holder.send_signal(signal.SIGCONT)
            assert holder.stdout.readline() == "False\n"


def test_ctrl_c_as_the_grant_arrives_releases_the_lock_before_exit(client: Client, proxy: FaultyProxy) -> None:
    program = """
        from lockservice import Client

        try:
            Client().lock("interrupted", ttl=3600).acquire()
        except KeyboardInterrupt:
            print("interrupted")
    """
    proxy.holds_responses = True
    with start_program(proxy.url, program) as child:
        assert child.stdout
        eventually(lambda: client.lock("interrupted").get().held)
        child.send_signal(signal.SIGINT)
        assert child.stdout.readline() == "interrupted\n"
        proxy.holds_responses = False
        assert child.wait() == 0
    assert not client.lock("interrupted").get().held


@pytest.mark.parametrize(
    "consume",
    [
        "Client().queue('exits').consume(lambda message: sys.exit(3), concurrency=2, lease=3600)",
        "asyncio.run(AsyncClient().queue('exits').consume(handle, concurrency=2, lease=3600))",
    ],
    ids=["threads", "asyncio"],
)
def test_sys_exit_in_a_handler_returns_the_message_and_exits(
    client: Client, service: LocalService, consume: str
) -> None:
    program = f"""
        import asyncio, sys
        from lockservice import AsyncClient, Client

        async def handle(message):
            sys.exit(3)

        {consume}
    """
    queue = client.queue("exits")
    queue.set(max_deliveries=100, backoff=3600, max_backoff=3600)
    message_id = queue.enqueue("x").message_id
    assert run_program(service.url, program) == (3, "")
    stored = queue.message(message_id)
    assert (stored.state, stored.deliveries[0].reason) == ("delayed", "SystemExit: 3")


@pytest.mark.parametrize("leave", ["sys.exit(7)", "return"])
@pytest.mark.parametrize("client_type", ["Client", "AsyncClient"])
def test_child_that_a_handler_forks_exits_and_leaves_the_message_to_its_parent(
    service: LocalService, client_type: str, leave: str
) -> None:
    program = f"""
        import asyncio, os, sys, threading
        from lockservice import AsyncClient, Client

        name = f"forks-{{os.getpid()}}"
        observer = Client().queue(name)
        observer.enqueue("x")

        def handle(message):
            if os.fork() == 0:
                {leave}
            print(os.waitstatus_to_exitcode(os.wait()[1]), observer.get().leased)
            stop.set()

        stop = asyncio.Event() if {client_type} is AsyncClient else threading.Event()
        consuming = {client_type}().queue(name).consume(handle, concurrency=2, stop=stop)
        if consuming:
            asyncio.run(consuming)
        print(len(observer.messages()))
    """
    assert run_program(service.url, program) == (0, f"{0 if leave == 'return' else 7} 1\n0\n")
