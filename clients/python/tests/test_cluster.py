"""In a cluster writes find the master, also a new one, and take effect once."""

import signal
import time
import unittest
from dataclasses import replace

from kamaitachi import Client, request

from .node import cluster


class Clusters(unittest.TestCase):
    def test_writes_find_the_master_and_reads_go_on_when_it_dies(self) -> None:
        *nodes, gateway = cluster()
        master, *slaves = nodes
        self.addCleanup(lambda: [node.stop() for node in (gateway, *nodes)])
        with Client(gateway.native, timeout=30) as client:
            index = client.put([{"subject": "x", "report_date": str(year), "assets": year} for year in (2018, 2019)])
            found = client.with_options(at_least=index).screen_at_dates("assets > 0", ["2018", "2019"], "at", columns="assets")
            self.assertEqual(list(found["assets"]), [2018, 2019])
            self.assertEqual(len(client.pipeline([request.recent("assets", "x")] * 200)), 200)
        with Client(slaves[0].native, timeout=30) as client:  # which knows the master by what the slave says
            index = client.put([{"subject": "x", "report_date": "2020", "assets": 1}])
            seen = client.with_options(at_least=index).recent("assets", "x")
            self.assertEqual(seen["assets"][0], 1)
        with Client([node.native for node in nodes], timeout=30) as client:
            client.put([{"subject": "x", "report_date": "2020", "assets": 2}])
            client._patience = replace(client._patience, attempt=0.5)
            slaves[0].process.send_signal(signal.SIGSTOP)
            began = time.monotonic()
            for _ in range(100):
                client.snapshot("assets", subjects="x")
            self.assertLess(time.monotonic() - began, 10)  # the first one waits for the node that hangs
            slaves[0].process.send_signal(signal.SIGCONT)
            master.kill()
            began = time.monotonic()
            for _ in range(100):
                self.assertEqual(client.with_options(at_least=index).recent("assets", "x", limit=1)["subject"], ["x"])
            self.assertLess(time.monotonic() - began, 10)
            after = client.put([{"subject": "x", "report_date": "2020", "assets": 3}])
            self.assertEqual(client.with_options(linearizable=True).recent("assets", "x")["assets"][0], 3)
            self.assertGreater(after, index + 1)
