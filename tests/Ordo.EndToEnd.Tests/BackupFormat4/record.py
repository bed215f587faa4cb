"""Records the files of this folder. Usage: python3 record.py ORDO, where ORDO was built from commit 39fefeeb.

For each backend, BACKEND.tar.gz gets the backups and the data directory, and BACKEND.jsonl gets the responses of that
build to requests that change nothing. The script needs etcd, libfaketime and the ports 28740 to 28744.
"""

import glob
import hashlib
import json
import os
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parent
ORDO = os.path.abspath(sys.argv[1])
SERVER = "127.0.0.1:28740"
ETCD = "http://127.0.0.1:28743"
ISSUER = {"issuer": "https://127.0.0.1:28744/issuer", "audience": "ordo"}

# The recorded cluster runs 70 years ahead. Cluster time never goes back, so its keys do not expire before a test.
ENVIRONMENT = os.environ | {
    "LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0],
    "FAKETIME": "+70y",
    "DONT_FAKE_MONOTONIC": "1",
    "ORDO_SERVER": SERVER,
    "ORDO_TOKEN": "the-stored-token-of-admin",
    "ORDO_LOG__LEVEL": "Error",
}

# The requests with an idempotency key. Repeating them must return their stored results.
keyed_requests: list[dict[str, Any]] = []


def call(method: str, path: str, body: Any = None, user: str = "admin") -> dict[str, Any]:
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    headers = {"Authorization": f"Bearer the-stored-token-of-{user}", "Content-Type": "application/json"}
    request = urllib.request.Request(f"http://{SERVER}/v1/{path}", data, headers, method=method)
    try:
        with urllib.request.urlopen(request) as response:
            result = json.loads(response.read() or "{}")
    except urllib.error.HTTPError as error:
        result = {"code": json.load(error)["code"]}
    return {"method": method, "path": path, "body": body, "user": user, "response": result}


def send(method: str, path: str, body: Any = None, user: str = "admin") -> Any:
    exchange = call(method, path, body, user)
    assert "code" not in exchange["response"], exchange
    if isinstance(body, dict) and "idempotencyKey" in body:
        keyed_requests.append(exchange)
    return exchange["response"]


def run(folder: Path, *arguments: str) -> bytes:
    return subprocess.run([ORDO, *arguments], cwd=folder, env=ENVIRONMENT, check=True, stdout=subprocess.PIPE).stdout


@contextmanager
def serve(command: list[str], health_url: str, environment: dict[str, str] | None = None) -> Iterator[None]:
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) as process:
        try:
            retry = ["--retry", "60", "--retry-delay", "1", "--retry-all-errors"]
            subprocess.run(["curl", "-fs", *retry, health_url], check=True, stdout=subprocess.DEVNULL)
            yield
        finally:
            process.terminate()


def hash_token(user: str) -> str:
    return hashlib.sha256(f"the-stored-token-of-{user}".encode()).hexdigest()


def issue(name: str, date: str, user: str = "admin", **fields: Any) -> None:
    send("POST", f"sequences/{name}/next", {"date": date, **fields}, user)


def publish(topic: str, *texts: str, **fields: Any) -> None:
    send("POST", f"topics/{topic}/publish", {"messages": [{"data": text} for text in texts], **fields})


def write_before_restore() -> None:
    send("POST", "sequences/suspended/next", {"count": 7, "idempotencyKey": "old"})
    send("PUT", "sequences/invoices", {"format": "INV-{yyyy}-{id:000}", "period": "year", "chronological": True})
    issue("invoices", "2020-05-01", count=3)
    issue("invoices", "2025-05-01", idempotencyKey="before-restore", reference="order 1")


def write_users() -> None:
    rules = {"read": ["events"], "write": ["invoices", "events/mailer", "/app"], "admin": ["shops"]}
    send("PUT", "users/clerk", {"tokenSha256": hash_token("clerk-old"), "permissions": rules, "quotaPercent": 40})
    send("PATCH", "users/clerk", {"tokenSha256": hash_token("clerk"), "oldTokens": "keep"})
    send("PATCH", "users/clerk", {"bind": ISSUER | {"subject": "build-server"}})
    send("PATCH", "users/clerk", {"bind": ISSUER | {"group": "accounting"}})
    send("PUT", "users/backup", {"tokenSha256": hash_token("backup"), "permissions": {"backup": True}})
    send("PUT", "users/gone", {"tokenSha256": hash_token("gone"), "permissions": {"write": ["invoices"]}})


def write_sequences() -> None:
    send("POST", "sequences/invoices/resume", {"used": {"numbers": ["INV-2025-004"]}})
    create_active("ids", {"start": 100, "step": 5, "keyRetention": "7d"})
    send("POST", "sequences/ids/next", {"count": 3, "idempotencyKey": "three"})
    send("POST", "sequences/ids/next", {"idempotencyKey": "existing", "mustExist": True})
    create_active("deleted", {})
    send("POST", "sequences/deleted/next", {"count": 9})
    send("DELETE", "sequences/deleted")
    send("PATCH", "cluster/settings", {"autoCreateSequences": False})


def create_active(name: str, settings: dict[str, Any]) -> None:
    send("PUT", f"sequences/{name}", settings)
    send("POST", f"sequences/{name}/resume", {"unused": True})


def write_registers() -> None:
    issue("invoices", "2025-06-01", "clerk", idempotencyKey="clerk", reference="Bestellung für Köln")
    issue("invoices", "2025-06-02", "gone", idempotencyKey="gone", count=2)
    issue("invoices", "2025-06-03", idempotencyKey="void")
    send("DELETE", "users/gone")
    for request in keyed_requests:
        request["user"] = "admin"
    send("POST", "sequences/invoices/void", {"number": "INV-2025-008", "reason": "paper jam"}, "clerk")
    send("POST", "sequences/invoices/advance", {"afterNumber": "INV-2025-020", "reason": "migration"})
    issue("invoices", "2026-01-02", idempotencyKey="open")
    for period in ("2020", "2025"):
        send("POST", f"sequences/invoices/periods/{period}/close")

    create_active("shops", {"format": "{series}-{yyyy}{MM}-{id:00}{luhn}", "period": "month", "maxLength": 30})
    for series in ("north", "south"):
        issue("shops", "2026-03-04", series=series, idempotencyKey=series)
    send("PATCH", "sequences/shops", {"format": "{series}-{yyyy}{MM}/{id:00}", "fromPeriod": "2098-01"})

    # Later versions reject a new format with an invisible character, such as this soft hyphen.
    create_active("receipts", {"format": "R\u00ad{id}"})
    issue("receipts", "2026-03-04", count=2)
    issue("receipts", "2026-03-04", idempotencyKey="receipt")
    send("POST", "sequences/receipts/void", {"id": 1, "reason": "test"})


def write_topics() -> None:
    send("PUT", "topics/events", {"retention": {"maxMessages": 50, "maxBytes": 1000000, "maxAge": "30d"}})
    publish("events", "trimmed", "first", "second", idempotencyKey="three")
    message = {"dataBase64": "AP8=", "contentType": "application/x-test", "headers": {"trace": "1"}}
    send("POST", "topics/events/publish", {"messages": [message], "idempotencyKey": "binary", "expectedOffset": 4})
    send("POST", "topics/events/trim", {"before": 2})
    send("PUT", "topics/events/consumers/mailer", {"start": {"offset": 2}})
    consumer = "topics/events/consumers/mailer"
    first, second, _ = send("GET", f"{consumer}/messages")["messages"]
    failure = {"attempts": 3, "errorMessage": "bounced"}
    send("POST", f"{consumer}/dead-letter", failure | {"ackId": first["ackId"], "deadLetterTopic": "dead"})
    send("POST", f"{consumer}/attempts", failure | {"ackId": second["ackId"]})

    send("PUT", "topics/replica", {"retention": {"maxMessages": 1, "requireCheckpoint": True}})
    publish("replica", "one", "two", "three", "four", "five")
    for offset in (1, 2):
        send("PUT", f"topics/replica/checkpoint?offset={offset}", b"the state")
    send("POST", "topics/replica/messages/4/skip")
    send("PATCH", "topics/__audit", {"retention": {"maxAge": "45d"}})


def write_tree_and_sessions() -> None:
    send("PUT", "nodes/app", {"data": "blue"})
    send("PATCH", "nodes/app", {"data": "green"})
    send("POST", "nodes/app/job-", {"dataBase64": "AP8="})
    send("PUT", "tree/acl/app", {"acl": [{"permissions": ["read", "admin"], "scheme": "world", "id": "anyone"}]})
    lease = send("POST", "leases", {"ttl": "5m"})["id"]
    send("PUT", "nodes/ephemeral", {"mode": "ephemeral", "leaseId": lease})
    send("POST", "locks/nightly/acquire", {"leaseId": lease, "holdAtLeast": "1h"})

    # The session stores a response whose status no longer exists.
    session = {"sessionId": send("POST", "sessions")["id"], "requestNumber": 1, "lowestPending": 1}
    assert "code" in call("POST", "topics/replica/messages/2/skip", {"session": session})["response"]
    send("POST", "sequences/ids/next", {"session": session | {"requestNumber": 2}})


def read_everything() -> Iterator[dict[str, Any]]:
    paths = ["sequences", "topics", "users", "cluster/settings", "audit?limit=1000", "tree/subtree/app", "nodes/app"]
    paths += ["sequences/ids/keys/three", "topics/events/consumers", "topics/events/consumers/mailer/messages"]
    paths += [f"topics/{name}/messages?oldest=true" for name in ("events", "dead", "replica")]
    paths += [f"sequences/invoices/periods/{period}" for period in ("2020", "2025", "2026")]
    paths += [f"sequences/{name}/register" for name in ("invoices", "shops", "receipts")]
    paths += ["sequences/invoices/register?exceptions=true", "sequences/invoices/register?idempotencyKey=gone"]
    yield from (call("GET", path) for path in paths)
    yield from (call("GET", "current-user", user=user) for user in ("clerk", "clerk-old", "backup", "gone"))
    yield call("GET", "sequences/ids", user="clerk")
    yield call("POST", "sequences/deleted/next")
    yield call("POST", "sequences/ids/next", {"count": 4, "idempotencyKey": "three"})
    yield from (call(request["method"], request["path"], request["body"]) for request in keyed_requests)


def record(backend: str, folder: Path) -> None:
    def start(data: str, **settings: str) -> Any:
        command = [ORDO, "serve", "--config", str(folder / "ordo.json"), "--data", str(folder / data)]
        return serve(command, f"http://{SERVER}/health/live", ENVIRONMENT | settings)

    def configure(prefix: str) -> None:
        member = {"id": 1, "address": "127.0.0.1", "apiPort": 28740, "peerPort": 28742, "data": "member-1"}
        settings: dict[str, Any] = {"member": 1, "cluster": {"members": [member]}, "backend": backend}
        if backend == "etcd":
            settings["etcd"] = {"servers": [ETCD.removeprefix("http://")], "prefix": prefix}
        (folder / "ordo.json").write_text(json.dumps(settings))

    keyed_requests.clear()
    configure("first/")
    with start("first", ORDO_ACCESS__ADMINTOKEN="the-stored-token-of-admin"):
        run(folder, "cluster", "init")
        write_before_restore()
        run(folder, "backup", "simple.backup")

    configure("second/")
    run(folder, "restore", "simple.backup", "--config", "ordo.json", "--data", "member-1")
    with start("member-1"):
        run(folder, "seq", "list")
        write_users()
        write_sequences()
        write_registers()
        run(folder, "backup", "backups/")
        # The first backup has stored the entries of this period, so the files still contain them after the trim.
        send("POST", "sequences/invoices/trim", {"throughPeriod": "2020"})
        write_topics()
        write_tree_and_sessions()
        run(folder, "backup", "backups/")
        run(folder, "backup", "file.backup")
        (folder / "piped.backup").write_bytes(run(folder, "backup", "-"))
        lines = [json.dumps(exchange) + "\n" for exchange in read_everything()]

    (FOLDER / f"{backend}.jsonl").write_text("".join(lines))
    entries = ["simple.backup", "file.backup", "piped.backup", "backups", "member-1"]
    options = ["--exclude=spare-*", "--exclude=history", "--owner=0", "--group=0", "--mtime=2027-01-01"]
    subprocess.run(["tar", "-czf", FOLDER / f"{backend}.tar.gz", *options, *entries], cwd=folder, check=True)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        record("raft", Path(folder))
    with tempfile.TemporaryDirectory() as folder:
        etcd = ["etcd", "--data-dir", f"{folder}/etcd", "--logger", "zap", "--log-level", "fatal"]
        etcd += ["--listen-peer-urls", "http://127.0.0.1:28741"]
        etcd += ["--listen-client-urls", ETCD, "--advertise-client-urls", ETCD]
        with serve(etcd, f"{ETCD}/health"):
            record("etcd", Path(folder))


main()
