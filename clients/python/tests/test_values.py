"""A value arrives whole, or the call fails before it is sent."""

import collections
import datetime
import decimal
import math

import pytest

from lockservice import Client

Point = collections.namedtuple("Point", ["x", "y"])


@pytest.mark.parametrize(
    "value",
    [{1: "a", "1": "b"}, Point(1, 2), "\ud800", math.nan, {1}, b"a", decimal.Decimal(1), datetime.date.max, OSError()],
    ids=lambda value: type(value).__name__,
)
def test_value_that_json_would_change_is_rejected(client: Client, value: object) -> None:
    nested, name = {"items": [value]}, f"lossy-{type(value).__name__}"
    with pytest.raises((TypeError, ValueError)):
        client.queue(name).enqueue(nested)
    with pytest.raises((TypeError, ValueError)):
        client.config(name).put(nested)
    with pytest.raises((TypeError, ValueError)):
        client.transaction([{"putConfig": {"key": name, "value": nested}}])
    with client.once(name) as turn, pytest.raises((TypeError, ValueError)):
        turn.publish(nested)


def test_json_values_arrive_whole(client: Client) -> None:
    value = collections.OrderedDict(large=2**80 + 1, fraction=0.1, text="é😀\0", empty=[None, {}])
    client.queue("whole").enqueue(value)
    client.config("whole").put(value)
    assert client.queue("whole").dequeue()[0].body == client.config("whole").get().value == value
