"""Converts the columns that describe subjects to subject updates."""

from __future__ import annotations

from typing import Any, Dict, Iterable, Iterator, List, Tuple

from ._frames import Columns
from ._scalars import calendar_value, text, whole
from .times import date, day_of, first_day

#: The attributes of a subject, in the order of their bits in the field "set" of an update.
ATTRIBUTES = ("name", "status", "listing_date", "category", "topics", "tags", "fiscal_year_end")


def describes_subject(name: str) -> bool:
    """Reports whether a column is an attribute of a subject, or the day from which the attributes apply."""
    return name in ATTRIBUTES or name == "effective" or name.startswith("tag.")


def subject_columns(columns: Columns) -> List[str]:
    """Returns the columns of a table of reports that describe its subjects."""
    found = [name for name in columns if describes_subject(name)]
    # Unlike the other names, "tags" is not reserved: a column of numbers is an indicator.
    if "tags" in found and not any(isinstance(value, (dict, list)) for value in columns["tags"]):
        found.remove("tags")
    if found == ["effective"]:
        raise ValueError("column 'effective' dates the attributes of subjects, but there is no such column as name or topics")
    return found


def changes(subjects: Iterable[str], columns: Columns, names: List[str]) -> Iterator[Tuple[int, Dict[str, Any]]]:
    """Yields the number and the attributes of each row that differs from the previous row of its subject.

    As in an import, an empty string leaves an attribute unchanged.
    """
    previous: Dict[str, Tuple[Any, ...]] = {}
    for row, (subject, values) in enumerate(zip(subjects, zip(*(columns[name] for name in names)))):
        if previous.get(subject) != values:
            previous[subject] = values
            given = {name: value for name, value in zip(names, values) if value is not None and value != ""}
            if "tags" in given and not _has_kinds(given["tags"]):
                del given["tags"]
            if given.keys() - {"effective"}:  # an update with only a day would delete that day's version
                yield row, {"subject": subject, **given}


def _has_kinds(tags: Any) -> bool:
    return any(value is not None for value in tags.values()) if isinstance(tags, dict) else tags != []


def update(row: Dict[str, Any]) -> Dict[str, Any]:
    """Returns the fields of the SubjectUpdate for a row of plain values."""
    fields: Dict[str, Any] = {}
    for name in ATTRIBUTES:
        value = row.get(name)
        if value is None or name == "tags":
            continue
        if name == "topics":
            fields[name] = _texts(name, value.replace(",", ";") if isinstance(value, str) else value)
        elif name == "fiscal_year_end":
            fields[name] = whole(name, value)
        elif name == "listing_date" and not isinstance(value, str):
            fields[name] = day_of(date(calendar_value(value)) or 0).isoformat()
        else:
            fields[name] = _text(name, value)
    if tags := _tags(row):
        fields["tags"] = tags
    bits = sum(1 << bit for bit, name in enumerate(ATTRIBUTES) if name in fields)
    effective = first_day(calendar_value(row.get("effective")))
    return {"key": text(row["subject"], "subject"), "set": bits, "effective": effective, **fields}


def _tags(row: Dict[str, Any]) -> List[Dict[str, str]]:
    given = row.get("tags") or {}
    pairs = list(given.items()) if isinstance(given, dict) else given  # an Arrow map is a list of pairs
    if not isinstance(pairs, list) or not all(isinstance(pair, (list, tuple)) and len(pair) == 2 for pair in pairs):
        raise TypeError(f"column 'tags': {given!r} has no kinds: want a dict from kind to tags, or a column named tag.KIND")
    kinds: Dict[str, List[str]] = {}
    for kind, value in pairs:
        if value is not None:
            kinds.setdefault(_text("tags", kind), []).extend(_texts("tags", value))
    for name, value in row.items():
        if name.startswith("tag.") and value is not None:
            kinds[name[4:]] = _texts(name, value)
    # An empty text removes the tags of its kind.
    return [{"kind": kind, "text": tag} for kind, tags in kinds.items() for tag in tags or [""]]


def _texts(column: str, value: Any) -> List[str]:
    """Returns the strings of an array, or the parts of a string that are separated by semicolons."""
    if isinstance(value, str):
        return [part for part in map(str.strip, text(value).split(";")) if part]
    return [_text(column, item) for item in (value if hasattr(value, "__iter__") and not isinstance(value, bytes) else [value])]


def _text(column: str, value: Any) -> str:
    if not isinstance(value, str):
        raise TypeError(f"column {column!r}: {value!r} is not a string")
    return text(value)
