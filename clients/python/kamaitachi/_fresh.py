"""The field fresh of a ranking, by which a node leaves out overdue and delisted subjects."""

from __future__ import annotations

from typing import Any, Dict

from ._messages import OPERATIONS
from ._msgpack import pack, unpack

_RANKINGS = ("SNAPSHOT", "SELECT_SNAPSHOT")


def fresh_of_ranking(fresh: str, named: bool) -> str:
    """Returns the value to send for the argument fresh. named is true if the ranking names its subjects, which all stay."""
    if fresh not in ("", "none"):
        raise ValueError(f"fresh is {fresh!r}, but a ranking accepts only 'none'; to limit the age of its reports, set start")
    return "" if named or fresh else "current"


def without_fresh(operation: str, fields: Dict[str, Any]) -> Dict[str, Any]:
    """Returns a request for a node of release 0.7.0, which does not know the field, and whose rankings keep all subjects."""
    if operation in _RANKINGS:
        return {**fields, "fresh": ""}
    if operation in ("PAGE", "WATCH"):
        for number, message, _ in (OPERATIONS[name] for name in _RANKINGS):
            if number == fields["operation"]:
                return {**fields, "query": pack(message.write({**message.read(unpack(fields["query"])), "fresh": ""}))}
    return fields
