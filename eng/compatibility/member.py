"""The only member of a cluster, and a client for it."""

import http.client
import json
import os
import subprocess
import time
from calendar import timegm
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from programs import Process, running, wait_until

API_PORT = 29410
ZOOKEEPER_PORT = 29411
ETCD_URL = "http://127.0.0.1:29413"
ADMIN_TOKEN = "the-token-of-the-stored-admin"


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    body: object = None
    token: str = ADMIN_TOKEN

    def try_send(self) -> tuple[int, Any]:
        body = None if self.body is None else json.dumps(self.body)
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        with closing(http.client.HTTPConnection("127.0.0.1", API_PORT, timeout=60)) as connection:
            connection.request(self.method, f"/v1/{self.path}", body, headers)
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "{}")

    def send(self) -> Any:
        status, response = self.try_send()
        if status >= 400:
            raise RuntimeError(f"{self.method} {self.path} failed: {response}")
        return response


class Member:
    def __init__(self, ordo: Path, folder: Path, backend: str, year: int) -> None:
        self.folder = folder
        self.backend = backend
        self._ordo = str(ordo)
        self._environment = create_environment(year)
        ports = {"apiPort": API_PORT, "zookeeperPort": ZOOKEEPER_PORT, "peerPort": 29412}
        config = {
            "cluster": {"members": [{"id": 1, "address": "127.0.0.1", "data": "member-1", **ports}]},
            "access": {"adminToken": ADMIN_TOKEN},
            "backend": backend,
            **({"etcd": {"servers": [ETCD_URL]}} if backend == "etcd" else {}),
        }
        (folder / "ordo.json").write_text(json.dumps(config))

    def run(self, *arguments: str | Path) -> None:
        subprocess.check_output([self._ordo, *arguments], cwd=self.folder, env=self._environment)

    def restore(self, backup: Path, *options: str) -> None:
        self.run("restore", backup, "--config", "ordo.json", *options)

    @contextmanager
    def serving(self) -> Iterator[Process]:
        is_new = not (self.folder / "member-1").exists()
        with running([self._ordo, "serve", "--member", "1"], self.folder, self._environment) as process:
            if is_new:
                wait_until("the cluster is initialized", lambda: Request("POST", "cluster/init").try_send()[0] == 200)
            wait_until("the member is ready", lambda: Request("GET", "cluster/settings").try_send()[0] == 200)
            yield process


def create_environment(year: int) -> dict[str, str]:
    """Returns the environment of the member and the CLI, whose wall clocks start at the beginning of a year."""
    offset = timegm((year, 1, 1, 0, 0, 0)) - int(time.time())
    return dict(
        os.environ,
        ORDO_SERVER=f"127.0.0.1:{API_PORT}",
        ORDO_TOKEN=ADMIN_TOKEN,
        LD_PRELOAD=str(next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
        FAKETIME=f"{offset:+}",
        FAKETIME_DONT_FAKE_MONOTONIC="1",
        FAKETIME_FORCE_MONOTONIC_FIX="0",
    )
