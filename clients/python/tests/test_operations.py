"""Revocations with a fencing token, and a queue's settings and blocked groups."""

from collections.abc import Callable

import pytest

from lockservice import Client, Lease, PreconditionFailed, ServiceError

from .support import TIMEOUT


def check_revocation(acquire: Callable[[], Lease], revoke: Callable[[int], None]) -> None:
    earlier = acquire()
    earlier.release()
    later = acquire()
    with pytest.raises(PreconditionFailed):
        revoke(earlier.fencing_token)
    later.renew()
    revoke(later.fencing_token)
    assert later.lost.wait(TIMEOUT)


def test_revocation_with_a_token_spares_a_later_holder(client: Client) -> None:
    lock, election, once = client.lock("by-token"), client.election("by-token"), client.once("by-token")
    semaphore, group = client.semaphore("by-token", limit=1), client.group("by-token", member="ann")
    check_revocation(lock.acquire, lambda token: lock.force_release(fencing_token=token))
    check_revocation(election.campaign, lambda token: election.depose(fencing_token=token))
    check_revocation(once.acquire, lambda token: once.remove(fencing_token=token))
    check_revocation(semaphore.acquire, semaphore.revoke)
    check_revocation(group.join, lambda token: group.remove("ann", fencing_token=token))
    with group as membership:
        assert [member.fencing_token for member in group.get().members] == [membership.fencing_token]


def test_revocation_needs_a_holder_or_force(client: Client) -> None:
    lock, semaphore = client.lock("by-id", mode="shared"), client.semaphore("by-id", limit=2)
    leases = [lock.acquire(), lock.acquire(), semaphore.acquire(), semaphore.acquire()]
    leases.append(client.election("by-id").campaign())
    revocations: list[Callable[..., None]] = [lock.force_release, client.election("by-id").depose]
    for revoke in revocations:
        with pytest.raises(ServiceError) as rejection:
            revoke(fencing_token=None)
        assert rejection.value.code == "in-use"
    lock.force_release(holder_id=lock.get().holders[0].holder_id)
    semaphore.revoke(holder_id=semaphore.get().holders[0].holder_id)
    assert (len(lock.get().holders), len(semaphore.get().holders)) == (1, 1)


def test_delay_of_a_replaced_member_is_shown_and_ended_with_its_token(client: Client) -> None:
    group = client.group("replaced", member="ann", ttl=3600)
    group.join().assignment(partitions=1)
    with group.join() as successor:
        (delay,) = group.get().delays
        group.remove(delay.member, fencing_token=delay.fencing_token)
        assert len(successor.assignment(partitions=1).assigned) == 1


def test_lock_delay_is_ended_with_its_token(client: Client) -> None:
    lock = client.lock("delayed-by-token", lock_delay=600)
    lock.force_release(fencing_token=lock.acquire().fencing_token)
    (token,) = lock.get().lock_delay_tokens
    lock.force_release(fencing_token=token)
    assert lock.try_acquire()


def test_omitted_settings_keep_their_values(client: Client) -> None:
    queue = client.queue("merged")
    queue.set(max_deliveries=0, on_dead_letter="continue")
    settings = queue.set(max_length=5).settings
    assert (settings.max_length, settings.max_deliveries, settings.on_dead_letter) == (5, 0, "continue")


def test_state_shows_the_dead_letter_that_blocks_a_group(client: Client) -> None:
    queue = client.queue("blocked")
    paid = queue.enqueue("paid", group_id="7")
    queue.enqueue("sent", group_id="7")
    queue.nack(*queue.dequeue(wait=TIMEOUT), outcome="rejected")
    assert [(one.group_id, one.message_id) for one in queue.get().blocked_groups] == [("7", paid.message_id)]
    assert queue.message(paid.message_id).blocks_group
