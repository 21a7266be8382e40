"""Watches a prefix beside concurrent writers, and fails unless every event arrives in order.
These clients of the JSON gateway expect at most one document in each HTTP chunk.

Usage: gateway_watch.py etcd3gw|etcd3-py PORT"""

import queue
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import islice

import etcd3
import etcd3gw

PREFIX = 'watched/'
WRITERS = 4
PUTS_PER_WRITER = 100
TIMEOUT_SECONDS = 60


@contextmanager
def watch_with_etcd3gw(client):
    events, cancel = client.watch_prefix(PREFIX, start_revision=1)
    try:
        yield ((event['kv']['key'], event['kv']['value']) for event in events)
    finally:
        cancel()


@contextmanager
def watch_with_etcd3_py(client):
    responses = client.watch_create(PREFIX, prefix=True, start_revision=1)
    yield ((event.kv.key, event.kv.value) for response in responses if 'events' in response for event in response.events)


def write(client, key):
    for number in range(PUTS_PER_WRITER):
        client.put(key, str(number))


def receive(events, count):
    """Reads in another thread, because a broken watch may block forever."""
    received = queue.Queue()

    def read():
        for event in islice(events, count):
            received.put(event)

    threading.Thread(target=read, daemon=True).start()
    for index in range(count):
        try:
            yield received.get(timeout=TIMEOUT_SECONDS)
        except queue.Empty:
            sys.exit(f'the watch stopped after {index} of {count} events')


def main(library, port):
    connect, watch = {
        'etcd3gw': (etcd3gw.client, watch_with_etcd3gw),
        'etcd3-py': (etcd3.Client, watch_with_etcd3_py),
    }[library]
    watcher, *writers = [connect(host='127.0.0.1', port=port) for _ in range(1 + WRITERS)]
    seen = {f'{PREFIX}{index}': [] for index in range(WRITERS)}
    with watch(watcher) as events, ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(write, writers, seen))
        for key, value in receive(events, WRITERS * PUTS_PER_WRITER):
            seen[key.decode()].append(int(value))
    assert all(numbers == list(range(PUTS_PER_WRITER)) for numbers in seen.values()), seen


main(sys.argv[1], int(sys.argv[2]))
