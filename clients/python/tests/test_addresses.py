"""Addresses may be a comma-separated list, as on the command line."""

import os
import unittest
from unittest import mock

from kamaitachi import AsyncClient, Client

from .node import filings


class Addresses(unittest.TestCase):
    def test_lists_are_split_except_within_credentials(self):
        for given, addresses, token in (
            ("a:1,b:2", ["a:1", "b:2"], ""),
            (" a:1 , kama://[::1]:2, ", ["a:1", "[::1]:2"], ""),
            (["a:1,b:2", "c:3"], ["a:1", "b:2", "c:3"], ""),
            ("kama://u:p,w@a:1", ["a:1"], "u:p,w"),
            ("u:1,2@a:1,u:1,2@b:2", ["a:1", "b:2"], "u:1,2"),
            ("a:1,kama://u:p@b:2", ["a:1", "b:2"], "u:p"),
        ):
            for client in (Client, AsyncClient):
                with self.subTest(given), mock.patch.dict(os.environ, KAMAITACHI_TOKEN=""):
                    settings = client(given)._shared.settings
                    self.assertEqual((settings.addresses, settings.identity.token), (addresses, token))

    def test_invalid_lists_are_rejected(self):
        for given in ("", ",", "a:1,,b:2", "a:1,b", "a:1,a:1"):
            with self.subTest(given), self.assertRaises(ValueError):
                Client(given)

    def test_the_environment_variable_is_a_list(self):
        addresses = [filings().native, "localhost:" + filings().native.rpartition(":")[2]]
        with mock.patch.dict(os.environ, KAMAITACHI_ADDR=",".join(addresses)), Client() as client:
            self.assertEqual(client._shared.settings.addresses, addresses)
            self.assertIn("assets", client.catalog()["id"])
