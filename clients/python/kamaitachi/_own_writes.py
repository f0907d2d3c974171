"""The index of a client's own writes, which its reads demand (protocol/SPEC.md, 5)."""

from __future__ import annotations

import threading


class OwnWrites:
    """The highest index of the writes that were acknowledged to a client.

    The index may cease to exist, because the cluster was rebuilt or its directories were replaced by older copies. It is
    therefore doubted whenever a node greets with a lower index, or a read that had to wait for it fails. A read that would
    wait for a doubted index is sent as a linearizable read instead, whose response shows whether the cluster has the index.
    """

    def __init__(self, index: int = 0) -> None:
        self.index = index
        self.doubted = False
        #: Counts writes and doubts, so that a response does not settle anything that happened after its request.
        self.version = 0
        self._lock = threading.Lock()

    def acknowledge(self, index: int) -> None:
        """Notes the index of a write."""
        with self._lock:
            self.index = max(self.index, index)
            self.version += 1

    def doubt(self) -> None:
        """Notes that the cluster may not have the index."""
        with self._lock:
            self.doubted = True
            self.version += 1

    def confirm(self, version: int, applied: int) -> None:
        """Takes the index of a linearizable read that was sent at a version."""
        with self._lock:
            if version == self.version:
                self.index, self.doubted = min(self.index, applied), False
