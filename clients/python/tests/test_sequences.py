"""Tests creating, reading and deleting a sequence. ORDO_URL must name a running member."""

import asyncio
import dataclasses
import datetime
import unittest
from typing import Any
from unittest import mock

from test_client import TIMEOUT, URL, call_api, unique_name

from ordo_client import AsyncOrdoClient, LockFence, OrdoClient, OrdoRejectedError, SequenceInfo, _http


class SequenceTests(unittest.TestCase):
    def setUp(self) -> None:
        self.client = self.enterContext(OrdoClient(URL, timeout=TIMEOUT, stall_timeout=TIMEOUT))
        self.name = unique_name()

    def test_sequence_is_created_read_deleted_and_purged(self) -> None:
        client, name, start = self.client, self.name, 2**60
        self.assertEqual((None, False), (client.get_sequence(name), client.delete_sequence(name)))
        created = client.create_sequence(name, start=start, step=5, key_retention=90.5)
        self.assertEqual(SequenceInfo(name, start, 5, start - 5, 90.5, None, None, False, False), created)
        self.assertTrue(client.create_sequence(name, start=start, step=5).already_existed)
        self.assertRaisesRegex(OrdoRejectedError, "configuration-mismatch", client.create_sequence, name)
        self.assertEqual(start, client.next_id(name))
        self.assertEqual(dataclasses.replace(created, last_id=start, already_existed=None), client.get_sequence(name))

        self.assertEqual((True, None), (client.delete_sequence(name), client.get_sequence(name)))
        self.assertRaisesRegex(OrdoRejectedError, "sequence-deleted", client.create_sequence, name)
        self.assertTrue(client.delete_sequence(name, purge=True))
        self.assertEqual(0, client.create_sequence(name).last_id)

    def test_all_settings_of_a_register_reach_the_member(self) -> None:
        async def create_and_use() -> SequenceInfo | None:
            async with AsyncOrdoClient(URL, timeout=TIMEOUT) as client:
                await client.create_sequence(
                    self.name,
                    format="R{yyyy}-{id}",
                    period="year",
                    year_start="07-01",
                    chronological=True,
                    period_start_ids={"2026": 418},
                    max_length=30,
                )
                await client.next_number(self.name, datetime.date(2026, 8, 1))
                return await client.get_sequence(self.name)

        sequence = asyncio.run(create_and_use())
        assert sequence is not None
        self.assertEqual(("R{yyyy}-{id}", "R2026-418"), (sequence.format, sequence.last_number))
        register = call_api("GET", f"sequences/{self.name}")["register"]
        settings = [register[field] for field in ["period", "yearStart", "chronological", "maxLength"]]
        self.assertEqual(["year", "07-01", True, 30], settings)
        self.assertRaisesRegex(OrdoRejectedError, "not-empty", self.client.delete_sequence, self.name)

    def test_stale_fence_prevents_a_creation_and_a_deletion(self) -> None:
        client, fence = self.client, LockFence(self.name, 1)
        self.assertRaisesRegex(OrdoRejectedError, "stale-fencing", client.create_sequence, self.name, fence=fence)
        client.create_sequence(self.name)
        self.assertRaisesRegex(OrdoRejectedError, "stale-fencing", client.delete_sequence, self.name, fence=fence)

    def test_retry_after_a_lost_response_has_the_first_result(self) -> None:
        async def send(pool: Any, address: str, request: _http.Request, *arguments: Any) -> Any:
            response = await original(pool, address, request, *arguments)
            if request.method in methods_to_lose:
                methods_to_lose.remove(request.method)
                raise _http.AttemptError("outcome-unknown", "The connection was closed.")
            return response

        original, methods_to_lose = _http.send, {"PUT", "DELETE"}
        with mock.patch.object(_http, "send", send):
            self.assertIs(False, self.client.create_sequence(self.name).already_existed)
            self.assertTrue(self.client.delete_sequence(self.name))
        self.assertEqual(set(), methods_to_lose)

    def test_error_names_the_invalid_setting(self) -> None:
        settings: dict[str, Any] = {
            "start": -1,
            "step": 0,
            "key_retention": "7d",
            "format": "",
            "period": "2026",
            "year_start": "July",
            "chronological": 1,
            "period_start_ids": {2026: 1},
            "max_length": 201,
        }
        for name, value in settings.items():
            with self.assertRaisesRegex((TypeError, ValueError), f"^Invalid {name}"):
                self.client.create_sequence(self.name, **{name: value})


if __name__ == "__main__":
    unittest.main()
