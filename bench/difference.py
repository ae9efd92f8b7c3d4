"""Times a difference beside the listings that would find it, over REST. Started by difference.sh."""
import base64
import concurrent.futures
import http.client
import json
import statistics
import sys
import time
import urllib.parse

url, entries = urllib.parse.urlsplit(sys.argv[1]), int(sys.argv[2])
credentials = urllib.parse.unquote(f"{url.username}:{url.password}")
HEADERS = {"Authorization": "Basic " + base64.b64encode(credentials.encode()).decode(), "Content-Type": "application/json"}
VOLUME = "/storage/volumes/photos"
ROUNDS = 5


def connect():
    return http.client.HTTPConnection(url.hostname, url.port, timeout=60)


def call(connection, method, path, body=None):
    connection.request(method, path, body and json.dumps(body), HEADERS)
    response = connection.getresponse()
    answer = response.read()
    if response.status >= 300:
        sys.exit(f"{method} {path}: {response.status} {answer.decode()}")
    return json.loads(answer)


def put(keys):
    def transact(first):
        puts = [{"kind": "put", "key": key, "value": "x"} for key in keys[first : first + 128]]
        call(connect(), "POST", "/kv/photos?op=txn", {"then": puts})

    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        list(threads.map(transact, range(0, len(keys), 128)))


def read_pages(path):
    """Returns the seconds that all pages took, and the number of their items."""
    connection, start, items, page = connect(), time.monotonic(), 0, {"truncated": True, "next": ""}
    while page["truncated"]:
        page = call(connection, "GET", f"{path}&limit=1000&startAfter={urllib.parse.quote(page['next'])}")
        items += len(page["items"])
    return time.monotonic() - start, items


def measure(snapshot, label):
    """Takes a snapshot, changes or adds every hundredth key, and compares by turns. The first turn warms up."""
    call(connect(), "POST", VOLUME + "/snapshots", {"name": snapshot})
    changed = [key + (snapshot if i % 2 else "") for i, key in enumerate(keys[::100])]
    put(changed)
    turns = []
    for _ in range(1 + ROUNDS):
        walk = sum(read_pages(f"{VOLUME}/files/?recursive=true{state}")[0] for state in ("&snapshot=" + snapshot, ""))
        differences = [read_pages(f"{VOLUME}/difference?from={snapshot}") for _ in range(20)]
        assert {items for _, items in differences} == {len(changed)}, differences
        turns.append((walk, statistics.mean(seconds for seconds, _ in differences)))
    walk, difference = map(statistics.median, zip(*turns[1:]))
    print(f"{label}: both listings {walk:.1f} s, difference {1000 * difference:.0f} ms, {difference / walk:.2%}", flush=True)


keys = [f"photos/{1_000_000_000 + number}" for number in range(entries)]
put(keys)
measure("first", f"1% of {entries} entries changed")
put(keys)
measure("second", "the same while an older snapshot differs in every entry")
