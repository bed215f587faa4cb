"""Creates every kind of state in a cluster. Extend it when the state machine gets a new command or record."""

import hashlib
import socket
import struct
from typing import Any

from member import ADMIN_TOKEN, API_PORT, ZOOKEEPER_PORT, Member, Request
from programs import wait_until

INVOICES = {"format": "INV-{yyyy}-{id:000}", "period": "year"}


class ClusterSample:
    """Writes data whose names start with a prefix. A user of that name owns most of it."""

    def __init__(self, member: Member, prefix: str) -> None:
        self._member = member
        self._prefix = prefix
        self._probes: list[Request] = []

    def write(self) -> list[Request]:
        """Returns the probes, which reveal what no listing shows, such as keys, tokens and deleted sequences."""
        Request("PATCH", "cluster/settings", {"autoCreateSequences": True}).send()
        self._write_users()
        self._write_sequences()
        self._write_conditional_deletions()
        self._write_registers()
        self._write_closed_periods()
        self._write_void_with_stated_date()
        self._write_groups()
        self._write_topics()
        self._write_consumers()
        self._write_partial_replays()
        self._write_sessions()
        self._write_locks()
        self._write_tree()
        # On etcd, a snapshot replaces the log after 10 seconds, which leaves no time for these commands.
        if self._member.backend == "raft":
            self._write_batches()
            self._write_expiring_lock()
            self._write_expiring_node()
        self._write_zookeeper_session()
        Request("POST", "cluster/resume-new-names", {"allSequencesCreated": True}).send()
        Request("PATCH", "cluster/settings", {"autoCreateSequences": False}).send()
        return self._probes

    def _write_users(self) -> None:
        name = self._prefix
        permissions = {"read": [""], "write": ["shared."], "admin": [name, f"/{name}"], "backup": True}
        Request("PUT", f"users/{name}", {**hash_token(f"{name}-old"), "permissions": permissions}).send()
        Request("PATCH", f"users/{name}", {**hash_token(name), "oldTokens": "keep", "quotaPercent": 40}).send()
        for value in ("bound", "unbound"):
            identity = {"issuer": "https://127.0.0.1:29415", "audience": "ordo", "claim": "/realm/roles"}
            identity["value"] = f"{name}-{value}"
            Request("PATCH", f"users/{name}", {"bind": identity}).send()
        Request("PATCH", f"users/{name}", {"unbind": identity}).send()
        Request("PUT", f"users/{name}-tokenless", {"permissions": {"read": [name]}}).send()
        change = {"expectedPermissions": {"read": [name]}, "permissions": {"read": [name], "write": [name]}}
        Request("PATCH", f"users/{name}-tokenless", change).send()
        stale_update = Request("PATCH", f"users/{name}-tokenless", dict(change, session=start_session()))
        stale_update.try_send()
        self._probes.append(stale_update)
        Request("PUT", f"users/{name}-deleted", {**hash_token(f"{name}-deleted"), "permissions": permissions}).send()
        Request("DELETE", f"users/{name}-deleted").send()
        for user in (name, f"{name}-old", f"{name}-deleted"):
            self._probes.append(Request("GET", "current-user", token=get_token(user)))

    def _write_sequences(self) -> None:
        self._create("ids", start=100, step=5, keyRetention="2d")
        self._send_and_probe("POST", "sequences/{}.ids/next", count=41, idempotencyKey="first")
        self._probe("POST", "sequences/{}.ids/next", count=41, idempotencyKey="first", mustExist=True)
        self._send("POST", "sequences/{}.ids/advance", afterId=1000, reason="migration")
        self._send("PATCH", "sequences/{}.ids", keyRetention="30d")
        self._create("large", start=2**62)
        self._create("unused")
        self._create("expired")
        self._send_and_probe("POST", "sequences/{}.expired/next", idempotencyKey="first")
        self._send("POST", "sequences/{}.expired/expire-keys")
        for name, query in (("deleted", ""), ("purged", "?purge=true")):
            self._create(name)
            self._send_and_probe("POST", f"sequences/{{}}.{name}/next", mustExist=True)
            self._send("DELETE", f"sequences/{{}}.{name}{query}")
        self._probe("PUT", "sequences/{}.deleted", start=1)
        self._reject_and_probe("PATCH", "sequences/{}.deleted", keyRetention="2d")
        self._probe("PUT", "sequences/{}.deleted", start=2)

    def _write_conditional_deletions(self) -> None:
        for name in ("idle", "busy", "forgotten"):
            self._create(name)
            self._send_and_probe("POST", f"sequences/{{}}.{name}/next", mustExist=True)
        last_use = self._send("GET", "sequences/{}.idle")["lastUsedAt"]
        self._send("DELETE", f"sequences/{{}}.idle?expectedLastUsedAt={last_use}")
        self._reject("DELETE", "sequences/{}.busy?expectedLastUsedAt=2026-01-01T00:00:00Z")
        self._reject("DELETE", "sequences/{}.busy?purge=true&mustBeDeleted=true")
        self._send("DELETE", "sequences/{}.forgotten")
        self._send("DELETE", "sequences/{}.forgotten?purge=true&mustBeDeleted=true")

    def _write_registers(self) -> None:
        self._create("invoices", **INVOICES, periodStartIds={"2026": 50, "2028": 500}, maxLength=20)
        for year in (2023, 2024, 2025):
            self._send("POST", "sequences/{}.invoices/next", date=f"{year}-06-01", count=2)
            self._send("POST", f"sequences/{{}}.invoices/periods/{year}/close")
        self._send("POST", "sequences/{}.invoices/periods/2025/reopen")
        self._send("POST", "sequences/{}.invoices/trim", throughPeriod="2023")
        self._probe("GET", "sequences/{}.invoices/periods/2023")
        self._probe("POST", "sequences/{}.invoices/void", number="INV-2023-002", reason="trimmed")
        for key in ("valid", "void"):
            fields = {"date": "2026-12-31", "idempotencyKey": key, "reference": f"Bestellung für {key}"}
            self._send_and_probe("POST", "sequences/{}.invoices/next", **fields)
        self._send("POST", "sequences/{}.invoices/void", number="INV-2026-051", reason="mistake")
        for key in ("valid", "void"):
            self._reject_and_probe("POST", "sequences/{}.invoices/next", date="2026-12-30", idempotencyKey=key)
        self._send("POST", "sequences/{}.invoices/advance", afterNumber="INV-2026-060", reason="paper forms")
        self._send("POST", "sequences/{}.invoices/void", number="INV-2026-055", reason="lost")
        self._send("PATCH", "sequences/{}.invoices", format="R{yyyy}/{id:0000}{mod97}", fromPeriod="2027")
        for year in range(2023, 2029):
            self._probe("POST", "sequences/{}.invoices/next", date=f"{year}-12-31")

        format = "{series}-{yy}{end:yy}-Q{q}-{id:00}{luhn}"
        self._create("tills", format=format, period="quarter", yearStart="07-01", chronological=True)
        for series in ("A", "B"):
            for date in ("2026-08-20", "2026-11-20"):
                self._send("POST", "sequences/{}.tills/next", date=date, series=series, count=2)
                self._probe("POST", "sequences/{}.tills/next", date=date.replace("-20", "-10"), series=series)
        closed = self._send("GET", "sequences/{}.tills/register")["entries"][0]["period"]
        self._send("POST", f"sequences/{{}}.tills/periods/{closed}/close")

        formats = {"never": "N", "month": "{yyyy}{MM}", "week": "{yyyy}W{ww}", "day": "{yyyy}{MM}{dd}"}
        for period, text in formats.items():
            self._create(period, format=text + "-{id}", period=period)
            self._send_and_probe("POST", f"sequences/{{}}.{period}/next", date="2026-03-04")

    def _write_closed_periods(self) -> None:
        self._create("closed", **INVOICES)
        for year in (2021, 2023, 2026):
            self._send("POST", "sequences/{}.closed/next", date=f"{year}-06-01")
        self._send("POST", "sequences/{}.closed/close", throughPeriod="2021", permanent=True)
        self._send("POST", "sequences/{}.closed/close", throughPeriod="2025")
        self._send("POST", "sequences/{}.closed/periods/2024/reopen")
        for invalid in ("2026-Q1", "2095"):
            self._reject_and_probe("POST", "sequences/{}.closed/close", throughPeriod=invalid)
        for year in range(2020, 2027):
            self._probe("GET", f"sequences/{{}}.closed/periods/{year}")
            self._probe("POST", "sequences/{}.closed/next", date=f"{year}-12-31")
            self._probe("POST", f"sequences/{{}}.closed/periods/{year}/reopen")

    def _write_void_with_stated_date(self) -> None:
        """The register knows the month of a skipped number only from its void."""
        self._create("dated", format="D/{yyyy}/{MM}/{id}", period="year")
        self._send("POST", "sequences/{}.dated/advance", afterNumber="D/2026/05/4")
        self._send_and_probe("POST", "sequences/{}.dated/void", number="D/2026/03/2", reason="lost")

    def _write_groups(self) -> None:
        self._create("group")
        self._create("group-invoices", **INVOICES)
        self._send("POST", "sequences/{}.group-invoices/periods/2025/close")
        keys = [{"idempotencyKey": key} for key in ("a", "b", "a")]
        dates = [{"date": f"{year}-06-01"} for year in (2026, 2025, 2027)]
        documents = [{**date, "idempotencyKey": date["date"], "reference": "order"} for date in dates]
        for name, groups in (("group", (keys, [{}, {}])), ("group-invoices", (documents, dates))):
            path = f"sequences/{{}}.{name}/next-group"
            self._send_and_probe("POST", path, requests=groups[0])
            self._send_and_probe("POST", path, requests=groups[1], session=start_session(get_token(self._prefix)))

    def _write_topics(self) -> None:
        retention = {"maxMessages": 100, "maxBytes": 1_000_000, "maxAge": "365d"}
        self._send("PUT", "topics/{}.events", retention=retention, keyRetention="3d")
        messages = [
            {"data": "trimmed"},
            {"data": "Grüße", "contentType": "text/plain", "headers": {"a": "b"}},
            {"dataBase64": "AP8A"},
            {"data": ""},
        ]
        self._send_and_probe("POST", "topics/{}.events/publish", messages=messages, idempotencyKey="first")
        first, retry = [[{"data": "traced", "headers": {"baggage": f"attempt={number}"}}] for number in (1, 2)]
        self._send("POST", "topics/{}.events/publish", messages=first, idempotencyKey="traced")
        self._probe("POST", "topics/{}.events/publish", messages=retry, idempotencyKey="traced", mustExist=True)
        self._send("PUT", "topics/{}.events/consumers/behind", start={"offset": 1})
        self._send("POST", "topics/{}.events/trim", before=2)
        self._send_and_probe("POST", "topics/{}.short/publish", messages=messages, idempotencyKey="first")
        self._send("PATCH", "topics/{}.short", retention={"maxMessages": 2})
        self._send("POST", "topics/{}.short/expire-keys")
        self._send("POST", "topics/{}.deleted/publish", messages=messages)
        self._send("DELETE", "topics/{}.deleted")

    def _write_consumers(self) -> None:
        self._send("POST", "topics/{}.jobs/publish", messages=[{"data": f"job {number}"} for number in range(1, 6)])
        self._send("PUT", "topics/{}.dead")
        failure = {"attempts": 2, "errorMessage": "The printer is on fire."}
        for name in ("acknowledged", "moved", "failing", "dead", "replaying", "deleted"):
            path = f"topics/{{}}.jobs/consumers/{name}"
            self._send("PUT", path, start={"offset": 1})
            first, second, *_ = [message["ackId"] for message in self._send("GET", f"{path}/messages")["messages"]]
            if name == "acknowledged":
                self._send("POST", f"{path}/acknowledge", ackId=first)
                self._probe("POST", f"{path}/acknowledge", ackId=second)
            elif name == "failing":
                self._send("POST", f"{path}/attempts", ackId=first, **failure)
            elif name in ("dead", "replaying"):
                for ack_id in (first, second):
                    target = f"{self._prefix}.dead"
                    self._send("POST", f"{path}/dead-letter", ackId=ack_id, deadLetterTopic=target, **failure)
        self._send("PATCH", "topics/{}.jobs/consumers/moved", start={"offset": 4})
        self._send("POST", "topics/{}.jobs/consumers/replaying/replay")
        self._send("DELETE", "topics/{}.jobs/consumers/deleted")
        self._probe("POST", "topics/{}.jobs/consumers/dead/replay")

    def _write_partial_replays(self) -> None:
        """Replays only the second of three dead letters, which leaves a gap in a backlog and in its later replay."""
        for name in ("backlog-gap", "replay-gap"):
            path = f"topics/{{}}.jobs/consumers/{name}"
            failure = {"deadLetterTopic": f"{self._prefix}.{name}", "attempts": 1}
            self._send("PUT", f"topics/{{}}.{name}")
            self._send("PUT", path, start={"offset": 1})
            for _ in range(2):
                self._send("POST", f"{path}/dead-letter", ackId=self._fetch_ack_id(path), **failure)
            self._send("POST", f"{path}/replay", fromOffset=2)
            self._send("POST", f"{path}/acknowledge", ackId=self._fetch_ack_id(path))
            self._send("POST", f"{path}/dead-letter", ackId=self._fetch_ack_id(path), **failure)

        self._send("POST", "topics/{}.jobs/consumers/replay-gap/replay")
        path = "topics/{}.jobs/consumers/backlog-gap"
        other_topic = {"deadLetterTopic": f"{self._prefix}.dead", "attempts": 1}
        self._probe("POST", f"{path}/dead-letter", ackId=self._fetch_ack_id(path), **other_topic)
        self._reject_and_probe("POST", f"{path}/replay", fromOffset=4)
        self._probe("POST", f"{path}/replay", fromOffset=4)
        self._probe("POST", f"{path}/replay")

    def _write_sessions(self) -> None:
        self._create("sessions")
        for is_deleted in (False, True):
            id = self._send("POST", "sessions")["id"]
            for number in (1, 2):
                session = {"sessionId": id, "requestNumber": number, "lowestPending": 1}
                self._send_and_probe("POST", "sequences/{}.sessions/next", session=session)
            self._send("POST", f"sessions/{id}/acknowledge", lowestPending=2)
            if is_deleted:
                self._send("DELETE", f"sessions/{id}")

    def _write_batches(self) -> None:
        """The .NET client sends concurrent calls as batches, which the HTTP API cannot create."""
        load = f"bench next --server 127.0.0.1:{API_PORT} --callers 8 --duration 100ms --warm-up 0s".split()
        self._member.run(*load, "--keys")
        self._member.run(*load, "--count", "2")

    def _write_locks(self) -> None:
        holder, other, deleted, revoked = [self._send("POST", "leases", ttl="1h")["id"] for _ in range(4)]
        self._send("POST", f"leases/{holder}/keep-alive")
        token = self._send("POST", "locks/{}.held/acquire", leaseId=holder, value="host-1")["token"]
        self._send("POST", "locks/{}.held/acquire", leaseId=other, value="host-2", enqueue=True)
        self._create_request("POST", "locks/{}.held/acquire", leaseId=deleted, wait="100ms").try_send()
        fence = {"lockName": f"{self._prefix}.held", "token": token}
        self._send_and_probe("POST", "topics/{}.fenced/publish", messages=[{"data": "x"}], fence=fence)
        for lease in (holder, other, deleted, revoked):
            self._send("POST", "locks/{}.semaphore/acquire", leaseId=lease, maxHolders=4)
        for name in ("reserved", "unreserved"):
            self._send("POST", f"locks/{{}}.{name}/acquire", leaseId=holder, holdAtLeast="30d")
            self._send("POST", f"locks/{{}}.{name}/release", leaseId=holder)
        self._send("DELETE", "locks/{}.unreserved/reservations")
        self._send("DELETE", f"leases/{deleted}")
        Request("POST", f"leases/{revoked}/revoke").send()

    def _write_expiring_lock(self) -> None:
        expiring = self._send("POST", "leases", ttl="3s")["id"]
        self._send("POST", "locks/{}.expired/acquire", leaseId=expiring, holdAtLeast="4s")
        locks = Request("GET", f"locks?prefix={self._prefix}.expired")
        wait_until("the lease and its reservation have expired", lambda: not locks.send()["locks"])

    def _write_tree(self) -> None:
        self._send("PUT", "nodes/{}", data="blue")
        self._send("PATCH", "nodes/{}", data="green")
        self._send("PUT", "nodes/{}/ephemeral", mode="ephemeral", leaseId=self._send("POST", "leases", ttl="1h")["id"])
        self._send("PUT", "nodes/{}/ttl", mode="ttl", ttl="365d")
        self._send("PUT", "nodes/{}/container", mode="container")
        self._send_and_probe("POST", "nodes/{}/container/item-", dataBase64="AP8A")
        path = f"/{self._prefix}/deleted"
        operations = [{"create": {"path": path}}, {"check": {"path": path}}, {"delete": {"path": path}}]
        self._send("POST", "tree/commit", operations=operations)
        root = f"/{self._prefix}"
        position = self._send("GET", "nodes/{}")["metadata"]["createdPosition"]
        right, wrong = [{"check": {"path": root, "expectedCreatedPosition": position + error}} for error in (0, 1)]
        self._send("POST", "tree/commit", operations=[right, {"create": {"path": f"{root}/checked"}}])
        self._reject_and_probe("POST", "tree/commit", operations=[wrong, {"delete": {"path": f"{root}/checked"}}])
        self._send("PUT", "tree/acl/{}/ttl", acl=[{"scheme": "world", "id": "anyone", "permissions": ["read"]}])

    def _write_expiring_node(self) -> None:
        self._send("PUT", "nodes/{}/expired", mode="ttl", ttl="1s")
        expired = Request("GET", f"nodes/{self._prefix}/expired")
        wait_until("the node has expired", lambda: expired.try_send()[0] == 404)

    def _write_zookeeper_session(self) -> None:
        """Creates an ephemeral node, and reconnects. A client library would close the session or keep renewing it."""
        credentials = f"{self._prefix}:{get_token(self._prefix)}"
        authenticate = struct.pack(">iii", -4, 100, 0) + encode("digest") + encode(credentials)
        acl = struct.pack(">ii", 1, 31) + encode("ip") + encode("127.0.0.0/8")
        node = encode(f"/{self._prefix}/zookeeper") + encode("red")
        create_ephemeral = struct.pack(">ii", 1, 1) + node + acl + struct.pack(">i", 1)
        id_and_password = struct.pack(">qi16x", 0, 16)
        for requests in ([authenticate, create_ephemeral], [authenticate]):
            with socket.create_connection(("127.0.0.1", ZOOKEEPER_PORT), timeout=60) as connection:
                id_and_password = exchange(connection, struct.pack(">iqi", 0, 0, 3_600_000) + id_and_password)[8:36]
                for request in requests:
                    exchange(connection, request)
        self._send("GET", "nodes/{}/zookeeper")

    def _create(self, name: str, **settings: object) -> None:
        self._send("PUT", f"sequences/{{}}.{name}", **settings)

    def _fetch_ack_id(self, consumer_path: str) -> Any:
        return self._send("GET", f"{consumer_path}/messages")["messages"][0]["ackId"]

    def _create_request(self, method: str, path: str, **fields: object) -> Request:
        return Request(method, path.format(self._prefix), fields or None, get_token(self._prefix))

    def _send(self, method: str, path: str, **fields: object) -> Any:
        return self._create_request(method, path, **fields).send()

    def _probe(self, method: str, path: str, **fields: object) -> None:
        self._probes.append(self._create_request(method, path, **fields))

    def _send_and_probe(self, method: str, path: str, **fields: object) -> None:
        self._send(method, path, **fields)
        self._probe(method, path, **fields)

    def _reject(self, method: str, path: str, **fields: object) -> None:
        status, response = self._create_request(method, path, **fields).try_send()
        if not 404 <= status < 500:
            raise RuntimeError(f"The state machine has not rejected {method} {path}: {response}")

    def _reject_and_probe(self, method: str, path: str, **fields: object) -> None:
        """A client session stores the rejection, so its status and payload become part of the data."""
        session = start_session(get_token(self._prefix))
        self._reject(method, path, **fields, session=session)
        self._probe(method, path, **fields, session=session)


def start_session(token: str = ADMIN_TOKEN) -> dict[str, object]:
    """Returns the field `session` for the first request of a new client session."""
    return {"sessionId": Request("POST", "sessions", token=token).send()["id"], "requestNumber": 1, "lowestPending": 1}


def get_token(user: str) -> str:
    return f"the-token-of-the-user-{user}"


def hash_token(user: str) -> dict[str, Any]:
    return {"tokenSha256": hashlib.sha256(get_token(user).encode()).hexdigest()}


def encode(text: str) -> bytes:
    return struct.pack(">i", len(text)) + text.encode("ascii")


def exchange(connection: socket.socket, packet: bytes) -> bytes:
    connection.sendall(struct.pack(">i", len(packet)) + packet)
    (length,) = struct.unpack(">i", connection.recv(4, socket.MSG_WAITALL))
    return connection.recv(length, socket.MSG_WAITALL)
