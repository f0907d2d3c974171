"""Runs the program's import command for a local client."""

from __future__ import annotations

import os
import re
from typing import Mapping, Sequence, Union

from ._notices import warn_caller
from ._process import NodeProcess
from ._text import printable
from .errors import ImportFailedError


def run_import(node: NodeProcess, paths: Sequence[Union[str, os.PathLike[str]]], flags: Mapping[str, object]) -> str:
    """Imports files into a node, and returns the standard output of the command."""
    for path in paths:
        if not isinstance(path, (str, os.PathLike)):
            raise TypeError(f"import_file takes paths, not {type(path).__name__}: save the rows as CSV or Parquet, or use put")
    arguments = [_flag(name, value) for name, value in flags.items() if value is not None]
    try:
        done = node.run(["import", *arguments, "--", *(os.path.expanduser(path) for path in paths)])
    except OSError as error:
        raise ImportFailedError(f"cannot run the program: {error}") from error
    if done.returncode:
        lines = (done.stdout + done.stderr).splitlines()
        raise ImportFailedError("; ".join(lines) or f"the import ended with status {done.returncode}")
    for message in re.findall(r"\S.*(?:\n[ \t].*)*", done.stderr):  # indented lines continue a message
        warn_caller(UserWarning("\n".join(map(printable, message.splitlines()))))
    return done.stdout


def _flag(keyword: str, value: object) -> str:
    name = keyword.strip("_").replace("_", "-")
    if name in ("addr", "db"):
        raise TypeError(f"import_file writes to the client's own node, so {keyword} does not apply")
    if isinstance(value, bool):
        value = str(value).lower()
    elif isinstance(value, (list, tuple)):
        value = ",".join(map(str, value))
    elif isinstance(value, (str, os.PathLike)) and name in ("map", "catalog", "errors"):
        value = os.path.expanduser(value)
    return f"-{name}={value}"
