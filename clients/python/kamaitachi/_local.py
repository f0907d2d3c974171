"""A client with a node of its own, for notebooks and scripts."""

from __future__ import annotations

import os
import threading
import weakref
from typing import Any, Mapping, Optional, Union

from ._importing import run_import
from ._process import NodeProcess
from .client import Client, _Pool
from .errors import ClosedError

_SAMPLE_TOPIC = "us_listed"

# A notebook runs a cell again while the earlier client is open, and a directory admits one node. So clients share that node.
_nodes: weakref.WeakValueDictionary[str, NodeProcess] = weakref.WeakValueDictionary()
_lock = threading.RLock()  # of _nodes, and of their clients


class _LocalPool(_Pool):
    """The connections to a private node. They keep it running."""

    node: NodeProcess

    def close(self) -> None:
        super().close()
        with _lock:
            self.node.clients.discard(self)
            if not self.node.clients:
                self.node.stop()


class LocalClient(Client):
    """The Client that ``local`` returns. Closing the last client of a node stops that node."""

    _opens = _LocalPool
    _shared: _LocalPool

    @property
    def address(self) -> str:
        """The node's native address, for an AsyncClient or for KAMAITACHI_ADDR."""
        return self._shared.node.addresses["native"]

    @property
    def token(self) -> str:
        """The token that the node requires."""
        return self._shared.node.token

    @property
    def url(self) -> str:
        """The URL of the node's HTTP API. The console is at /console/."""
        return "http://" + self._shared.node.addresses["http"]

    def import_file(self, path: Union[str, os.PathLike[str]], *more: Union[str, os.PathLike[str]], **flags: object) -> str:
        """Runs ``kamaitachi import`` on files or database URLs, and returns its summary.

        Each keyword is a flag, with underscores for hyphens: ``import_file("index.csv", members=True, member_from="added")``, or
        ``import_file("px.csv", map="px.ini", table="px", create=True)``. ``from_`` is ``-from``. A list is joined by commas, and
        None omits the flag. The program's warnings become a UserWarning each, and a failure raises ImportFailedError.
        """
        if self._shared not in self._shared.node.clients:
            raise ClosedError("the client is closed")
        return run_import(self._shared.node, (path, *more), flags)


def _setting(value: object) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    return str(int(value) if isinstance(value, float) and value.is_integer() else value)


def local(
    directory: Union[str, os.PathLike[str], None] = None,
    *,
    sample: bool = False,
    settings: Optional[Mapping[str, object]] = None,
    timeout: Optional[float] = None,
    **options: Any,
) -> LocalClient:
    """Starts a private node that keeps its data in a directory, and returns its client.

    ``sample=True`` loads the bundled filings of US companies into a new directory, or without one into a temporary directory.
    ``settings`` are keys of the node's configuration, such as ``{"memory.limit": "2GiB"}``. The other arguments are those of Client.

    The node listens on free loopback ports, and requires a random token. It ends with ``close``, with a ``with`` block, or with
    Python, but not on an interrupt. The program is that of the package kamaitachi-server, or else ``kamaitachi`` on the PATH.
    """
    if not directory and not sample:
        raise ValueError('local needs a directory for its data, as in local("data"), or sample=True')
    path = os.path.realpath(os.path.expanduser(directory)) if directory else ""
    wanted = {key: _setting(value) for key, value in (settings or {}).items()}
    has_data = os.path.isdir(path) and bool(os.listdir(path))
    with _lock:
        node = _nodes.get(path) if path else None
        if node is not None and not has_data:  # its directory was deleted, to start afresh
            node.stop()
        if node is None or not node.running:
            node = _nodes[path] = NodeProcess(path, sample and not has_data, wanted)
        elif settings is not None and wanted != node.settings:
            raise ValueError(f"the node of {path} is running with other settings: close its client first")
        client = LocalClient(node.addresses["native"], token=node.token, tls=False, timeout=timeout, **options)
        client._shared.node = node
        node.clients.add(client._shared)
    if sample and has_data and _SAMPLE_TOPIC not in client.values()["value"]:
        client.close()
        raise ValueError(f"{path} has other data than the sample: name a new directory, or omit sample=True")
    return client
