"""Discovers the members of the cluster, and chooses the one that gets the requests."""

import functools
import threading
from time import monotonic

from . import _http
from ._errors import OrdoRejectedError
from ._http import AttemptError, Request
from ._models import Json
from ._pool import ConnectionPool
from ._runtime import Runtime
from ._settings import Settings, parse_address
from ._silence import INQUIRY_TIMEOUT, SilenceDetector

DISCOVERY_INTERVAL = 60
CLUSTER_ID_CHECK_TIMEOUT = 0.5
CLUSTER_ID_CHECK_INTERVAL = 0.005
GET_CLUSTER = Request("GET", "cluster")


class Members:
    def __init__(self, settings: Settings, runtime: Runtime, cluster_id: str | None) -> None:
        self._settings = settings
        self._runtime = runtime
        self._lock = threading.RLock()
        self._discover_at: dict[str, float] = {}
        self._member_ids: dict[str, int | None] = {}
        self._silence = SilenceDetector(runtime, self._read_status)
        self._check_deadline = 0.0
        self._reported_ids: dict[str, str | None] = {}
        """The results of the check of the endpoints. An endpoint that has failed has None."""
        self.pool = ConnectionPool(runtime, settings.get_ssl_context)
        self.cluster_id = cluster_id
        self.addresses = list(dict.fromkeys(settings.addresses))
        """All calls use the first address. One that fails moves to the end. If threads race, either list will do."""

    async def send(self, address: str, request: Request, headers: dict[str, str], timeout: float) -> Json:
        """Makes one attempt, which a member of another cluster rejects."""
        if self.cluster_id is not None:
            headers = {**headers, "Ordo-Cluster-Id": self.cluster_id}
        check = None
        member_id = self._member_ids.get(address)
        endpoints = set(self._settings.addresses)
        # A single endpoint may be a proxy, so the client makes no inquiries.
        if member_id is not None and len(endpoints) > 1:
            due_at = monotonic() + request.wait
            check = functools.partial(self._silence.check, member_id, address, due_at, endpoints - {address}, headers)
        return await _http.send(self.pool, address, request, headers, timeout, check)

    async def probe(self, address: str, headers: dict[str, str], timeout: float) -> str | None:
        """Reads the cluster's status, unless the member is known to work. Returns why it accepts no writes, or None.

        A write to a member that is frozen or has no quorum would have an unknown outcome. A read does no harm.
        """
        if monotonic() < self._discover_at.get(address, 0):
            return None
        cluster = await self.send(address, GET_CLUSTER, headers, timeout)
        backend = cluster.get("backend", {})
        problem: str = backend.get("detail") or "It is not a working member of an Ordo cluster."
        if "id" not in cluster or "members" not in cluster:
            raise AttemptError("unavailable", problem)

        voters = [member for member in cluster["members"] if not member.get("learner")]
        advertised = [parse_address(member.get("address", "")) for member in voters]
        discovered = [other for other in advertised if other is not None and self._settings.allows(other)]
        if self.cluster_id is None:
            await self._check_other_endpoints(address, cluster["id"], headers)
            with self._lock:
                self.cluster_id = self.cluster_id or cluster["id"]
        if self.cluster_id.lower() != cluster["id"]:
            raise AttemptError("rejected", f"It is not in the cluster {self.cluster_id}.", "cluster-mismatch")
        self._member_ids[address] = cluster.get("responder")
        wanted = [address, *self._settings.addresses, *discovered]
        self.addresses = [other for other in dict.fromkeys(self.addresses + wanted) if other in wanted]

        if not backend.get("healthy"):
            return problem
        self._discover_at[address] = monotonic() + DISCOVERY_INTERVAL
        return None

    def fail_over(self, failed_address: str) -> None:
        self._discover_at.pop(failed_address, None)
        self.addresses = sorted(self.addresses, key=lambda address: address == failed_address)

    async def _read_status(self, endpoint: str, headers: dict[str, str]) -> Json:
        status = await _http.send(self.pool, endpoint, GET_CLUSTER, headers, INQUIRY_TIMEOUT, check=None)
        return status if status.get("id") == str(self.cluster_id).lower() else {}

    async def _check_other_endpoints(self, address: str, cluster_id: str, headers: dict[str, str]) -> None:
        """Fails if the endpoints belong to several clusters, because the client cannot know which one is meant.

        It also asks the cluster's own members, because one of them may have been restored as a new cluster. All calls
        share one check, and a refusal is final, because a second check could miss a slow cluster.
        """
        endpoints = set(self._settings.addresses)

        async def read_id(other: str) -> None:
            # With this header, another cluster reveals itself even if it does not accept the credentials.
            pinned = {**headers, "Ordo-Cluster-Id": cluster_id}
            try:
                cluster = await self.send(other, GET_CLUSTER, pinned, CLUSTER_ID_CHECK_TIMEOUT)
                self._reported_ids[other] = cluster.get("id")
            except AttemptError as failure:
                self._reported_ids[other] = "another cluster" if failure.code == "cluster-mismatch" else None

        with self._lock:
            if not self._check_deadline:
                self._reported_ids = {address: cluster_id}
                for other in endpoints - {address}:
                    self._runtime.spawn(read_id(other))
                self._check_deadline = monotonic() + CLUSTER_ID_CHECK_TIMEOUT
        while len(self._reported_ids) < len(endpoints) and monotonic() < self._check_deadline:
            await self._runtime.sleep(CLUSTER_ID_CHECK_INTERVAL)

        (first, first_id), *others = self._reported_ids.copy().items()
        for other, other_id in [*others, (address, cluster_id)]:
            if other_id not in (None, first_id):
                raise OrdoRejectedError(
                    f"The endpoints belong to different clusters: {first} is in {first_id}, but {other} is not. "
                    "List the members of only one cluster, or pass cluster_id. Then create a new client.",
                    "cluster-mismatch",
                )
