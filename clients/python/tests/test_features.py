"""The client refuses servers that are too old, and sends no request whose feature a server lacks."""

import asyncio
import unittest
from unittest import mock

from kamaitachi import AsyncClient, Client, UnsupportedError, _features, _session, _settings
from kamaitachi._schema import SETTINGS

from .node import Node

REMEDY = "upgrade the nodes and gateways to 0.7.0 or later first"


def without(feature):
    """Makes servers appear to lack a feature. They announce only those that the client requests."""
    return mock.patch.object(_session, "FEATURES", [name for name in _features.FEATURES if name != feature])


class Features(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node().await_ready()
        cls.addClassCleanup(cls.node.stop)

    def test_a_server_of_an_older_release_is_refused_with_the_remedy(self):
        async def ask():
            async with AsyncClient(self.node.native) as client:
                await client.formulas()

        with without("former_keys"):
            with self.assertRaisesRegex(UnsupportedError, REMEDY), Client(self.node.native) as client:
                client.formulas()
            with self.assertRaisesRegex(UnsupportedError, REMEDY):
                asyncio.run(ask())

    def test_only_the_request_that_needs_an_optional_feature_fails_without_it(self):
        with without("watch"), Client(self.node.native) as client:
            client.formulas()
            with self.assertRaisesRegex(UnsupportedError, "without the feature watch"):
                next(client.watch("1 > 0"))

    def test_a_setting_of_a_later_release_is_not_sent_to_a_node_without_its_feature(self):
        later = [setting._replace(feature="later") if setting.key == "keep" else setting for setting in SETTINGS]
        with mock.patch.object(_settings, "SETTINGS", later), Client(self.node.native) as client:
            with self.assertRaisesRegex(UnsupportedError, "without the feature later"):
                client.put_tables([{"name": "kept", "indicators": [{"id": "a"}], "keep": "2y", "cadence": "day"}])
            client.put_tables([{"name": "kept", "indicators": [{"id": "a"}], "cadence": "day"}])
