"""Forces the race in redis-py's discover_master that the manual's settings must prevent, because a failover only sometimes causes it."""
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

import redis

THREADS = 2


class DeadSentinel:
    def sentinel_masters(self) -> None:
        raise redis.ConnectionError()


class SlowSentinel:
    """Replies only when all threads have asked."""

    def __init__(self) -> None:
        self.all_asked = Barrier(THREADS, timeout=30)

    def sentinel_masters(self) -> dict[str, dict[str, object]]:
        self.all_asked.wait()
        healthy = {"is_master": True, "is_sdown": False, "is_odown": False, "num-other-sentinels": 1}
        return {"mymaster": {"ip": "127.0.0.1", "port": 6379, **healthy}}


def assert_no_sentinel_is_forgotten(client_class: type[redis.Sentinel]) -> None:
    dead, slow = DeadSentinel(), SlowSentinel()
    client = client_class([])
    client.sentinels = [dead, slow]
    with ThreadPoolExecutor(THREADS) as threads:
        list(threads.map(client.discover_master, ["mymaster"] * THREADS))
    assert client.sentinels == [slow, dead], f"Sentinels after concurrent lookups: {client.sentinels}"
