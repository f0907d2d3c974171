"""Imports: listing them, and undoing one."""

from __future__ import annotations

from typing import Any, Dict, List, NamedTuple

from ._calls import Request

_REMOVE_IMPORT = 5
_STATES = {0: "not_recorded", 1: "available", 2: "too_large"}


class Import(NamedTuple):
    """An import that the cluster remembers."""

    #: 32 hexadecimal digits.
    id: str
    source: str
    #: UTC seconds of its first and of its last write.
    first: int
    last: int
    reports: int
    created: int
    changed: int
    removed: int
    #: ``available`` if it can be undone; otherwise ``not_recorded`` or ``too_large``.
    undo: str


class Undone(NamedTuple):
    """What an undo did, or would do: counts of reports, and of subjects."""

    restored: int
    removed: int
    #: Not undone, or only in part, because of later writes.
    left: int
    restored_subjects: int
    removed_subjects: int
    left_subjects: int
    #: The undo had been applied by an earlier attempt whose response was lost, so the counts are 0.
    repeated: bool
    #: The applied index that shows it.
    applied: int


def imports() -> Request[List[Import]]:
    """Lists the 16 most recent imports of each table, oldest first."""
    return Request("IMPORTS", None, _imports)


def undo_import(import_id: str, *, dry_run: bool = False) -> Request[Undone]:
    """Removes what an import added and restores what it changed or removed, except where later writes changed that again.

    ``import_id`` is what ``kamaitachi import`` prints and ``imports`` lists. ``dry_run`` only counts.
    """
    try:
        raw = bytes.fromhex(import_id)
    except ValueError:
        raw = b""
    if len(raw) != 16:
        raise ValueError(f"invalid import id {import_id!r}: expected 32 hexadecimal digits")
    return Request("REMOVE", {"kind": _REMOVE_IMPORT, "import": raw, "dry": int(dry_run), "undo": 1}, _undone)


def _imports(answer: Dict[str, Any], _applied: int) -> List[Import]:
    return [
        Import._make((bytes(m["id"]).hex(), *(m[name] for name in Import._fields[1:-1]), _STATES.get(m["undo"], str(m["undo"]))))
        for m in answer["imports"]
    ]


def _undone(answer: Dict[str, int], applied: int) -> Undone:
    return Undone(
        restored=answer["restored"],
        removed=answer["reports"],
        left=answer["left"],
        restored_subjects=answer["restored_subjects"],
        removed_subjects=answer["subjects"],
        left_subjects=answer["left_subjects"],
        repeated=bool(answer["repeated"]),
        applied=applied,
    )
