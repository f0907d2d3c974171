"""The messages of the protocol: the tables of fields of protocol/SPEC.md, and how they are packed.

A message is a dict from field to value here, and an array of its fields on the wire (SPEC.md, 1.2).
What is left out of a dict has its default. Tests compare these tables with SPEC.md.
"""

from __future__ import annotations

from functools import lru_cache
from itertools import chain, repeat
from operator import index
from typing import Any, Callable, Dict, List, Mapping, Tuple

from ._msgpack import Packed
from ._schema import TABLE_FIELDS
from .errors import ProtocolError

#: Rows of one answer.
MAX_ROWS = 4_194_304


class _Type:
    """How a field is written and read. given says that zero and "" are no defaults."""

    __slots__ = ("default", "given", "read", "write")

    def __init__(self, write: Callable[[Any], Any], read: Callable[[Any], Any], default: Callable[[], Any], given: bool = False) -> None:
        self.write, self.read, self.default, self.given = write, read, default, given


class Message:
    """A message or a group of fields, by its table in SPEC.md."""

    def __init__(self, name: str, fields: str, optional: bool = False) -> None:
        self.name, self.optional = name, optional
        self.fields: List[Tuple[str, str, _Type]] = []
        for field in filter(None, fields.split(",")):
            label, kind = field.split()
            self.fields.append((label, kind.rstrip("?"), _type(kind)))
        self._known = frozenset(label for label, _, _ in self.fields)
        _TYPES[name] = _Type(self.write, self.read, _none if optional else lambda: self.read(None), optional)

    def write(self, values: Any) -> Any:
        """Returns the fields as an array without the defaults at its end."""
        if type(values) is Packed:
            return values
        if values is None:
            return None if self.optional else []
        if not self._known.issuperset(values):
            raise ValueError(f"{self.name} has no field {', '.join(sorted(set(values) - self._known))}")
        out: List[Any] = []
        size = 0
        for label, _, kind in self.fields:
            value = values.get(label)
            value = kind.write(value)
            out.append(value)
            if value or (kind.given and value is not None):
                size = len(out)
        return out[:size]

    def read(self, wire: Any) -> Dict[str, Any]:
        """Returns all fields of a message that was received."""
        if wire is None:
            wire = ()
        elif type(wire) is not list:
            raise _malformed(self.name, wire)
        if len(wire) > len(self.fields):
            raise ProtocolError(f"malformed message: {self.name} has {len(wire)} fields, want at most {len(self.fields)}")
        values: Dict[str, Any] = {}
        for (label, name, kind), value in zip(self.fields, chain(wire, repeat(None))):
            if type(value) is str and name == "str":  # This is the most frequent field, and needs no call.
                values[label] = value
            else:
                values[label] = kind.default() if value is None else kind.read(value)
        return values


def _malformed(want: str, got: object) -> ProtocolError:
    return ProtocolError(f"malformed message: {want} expected, found {str(got)[:40]!r}")


def _none() -> None:
    return None


def _same(value: Any) -> Any:
    return value


def _read_str(wire: Any) -> str:
    if type(wire) is not str:
        if type(wire) is bytes:
            try:
                return wire.decode()
            except UnicodeDecodeError:
                pass
        raise _malformed("text in UTF-8", wire)
    return wire


def _read_bin(wire: Any) -> bytes:
    if type(wire) is str:
        return wire.encode()
    if type(wire) is not bytes:
        raise _malformed("bytes", wire)
    return wire


def _read_num(wire: Any) -> float:
    if type(wire) is not float and type(wire) is not int:
        raise _malformed("a number", wire)
    return float(wire)


def _write_num(value: Any) -> Any:
    if value is None or value != value:  # NaN is missing, as in pandas
        return None
    return float(value)


def _integer(least: int, most: int) -> Tuple[Callable[[Any], int], Callable[[Any], int]]:
    def write(value: Any) -> int:
        n = index(value or 0)
        if not least <= n <= most:
            raise ValueError(f"{n} is out of range: want {least} to {most}")
        return n

    def read(wire: Any) -> int:
        if type(wire) is not int or not least <= wire <= most:
            raise _malformed(f"an integer from {least} to {most}", wire)
        return wire

    return write, read


def _list(of: _Type) -> _Type:
    def write(values: Any) -> Any:
        return values if type(values) is Packed else [of.write(value) for value in values or ()]

    def read(wire: Any) -> List[Any]:
        if type(wire) is not list:
            raise _malformed("a list", wire)
        if of.read is _read_str and set(map(type, wire)) == {str}:
            return list(wire)  # Other values may share the unpacked list.
        return [of.default() if value is None else of.read(value) for value in wire]

    return _Type(write, read, list)


#: How many texts of a column may be repeated by their number.
_REMEMBERED = 16


def _write_texts(values: Any) -> List[Any]:
    """Writes a column of texts, in which repeated ones are numbers (SPEC.md, 4.4)."""
    seen: Dict[str, int] = {}
    wire: List[Any] = []
    for text in values or ():
        wire.append(seen.get(text, text))
        if text not in seen and len(seen) < _REMEMBERED:
            seen[text] = len(seen)
    return wire


def _read_texts(wire: Any) -> List[str]:
    if type(wire) is not list:
        raise _malformed("a column of strings", wire)
    seen: List[str] = []
    texts = []
    for value in wire:
        if type(value) is int:
            if not 0 <= value < len(seen):
                raise _malformed("the index of an earlier string", value)
            texts.append(seen[value])
            continue
        texts.append(_read_str(value))
        if len(seen) < _REMEMBERED:
            seen.append(texts[-1])
    return texts


_TYPES: Dict[str, _Type] = {
    "str": _Type(lambda value: value or "", _read_str, str),
    "bin": _Type(lambda value: value or None, _read_bin, bytes),
    "num": _Type(_write_num, _read_num, _none, True),
    "texts": _Type(_write_texts, _read_texts, list),
    "plain": _Type(list, _read_texts, list),  # texts that are hardly ever repeated, and are written in full
}
for _bits in (8, 16, 32, 64):
    _TYPES[f"u{_bits}"] = _Type(*_integer(0, (1 << _bits) - 1), int)
    _TYPES[f"i{_bits}"] = _Type(*_integer(-1 << _bits - 1, (1 << _bits - 1) - 1), int)
_TYPES["instant"] = _Type(_same, _TYPES["i64"].read, _none, True)
_TYPES["i64?"] = _Type(lambda n: None if n is None else _TYPES["i64"].write(n), _TYPES["i64"].read, _none, True)  # nil = not given


def _read_tag(wire: Any) -> Dict[str, Any]:
    """Reads a Tag. Many subjects have the same tag, so equal tags may be one dict, which must not be modified."""
    if type(wire) is list and len(wire) == 2 and type(wire[0]) is str and type(wire[1]) is str:
        return _tag(*wire)
    return TAG.read(wire)


@lru_cache(maxsize=4096)
def _tag(kind: str, text: str) -> Dict[str, Any]:
    return {"kind": kind, "text": text}


def _type(kind: str) -> _Type:
    if kind.startswith("["):
        return _list(_type(kind[1:-1]))
    return _TYPES[kind]


HELLO = Message("Hello", "min_version u32, max_version u32, client str, cluster_id str, token str, features [str]")
STALENESS = Message("Staleness", "code str, since i64, message str")
PONG = Message("Pong", "stale Staleness", optional=True)
WELCOME = Message(
    "Welcome",
    "version u32, node str, cluster_id str, role str, catalog_version u64, features [str], max_request u32, max_reply u32,"
    " max_in_flight u32, epoch u64, stale Staleness",
)
ERROR = Message("Error", "message str, detail str")

# Queries.
VIEW = Message("View", "table str, ids [str], report_types [str], known_at instant, with u8, numbers bin")
RANKING = Message("Ranking", "field str, order i8, offset i64, limit i64")
RANGE = Message("Range", "from instant, to instant")
SELECTION = Message("Selection", "kind str, topic str, subject str, keyword str, match u8")
TAG = Message("Tag", "kind str, text str")
_TYPES["Tag"].read = _read_tag
SNAPSHOT = Message(
    "Snapshot",
    "view View, ranking Ranking, subjects [str], topic str, timestamp instant, range Range, where str, notices u8, fresh str",
)
PERIOD = Message("Period", "view View, subjects [str], range Range, omit_inherited u8, adjusted u8, as_filed u8")
RECENT = Message("Recent", "view View, subjects [str], periods [i64], limit i64, adjusted u8")
SELECT_SNAPSHOT = Message(
    "SelectSnapshot",
    "selection Selection, view View, ranking Ranking, timestamp instant, range Range, where str, notices u8, fresh str",
)
SELECT_PERIOD = Message("SelectPeriod", "selection Selection, view View, ranking Ranking, range Range, where str, notices u8")
GET = Message("Get", "table str, subject str")
SEARCH = Message("Search", "table str, subjects [str], range Range, offset i64, limit i64")
LIST_SUBJECTS = Message(
    "ListSubjects",
    "topic str, tags [Tag], after str, limit i64, at instant, history u8, numbered u8, min_reports i64, table str, q str,"
    " permitted [str]",
)
LIST_VALUES = Message("ListValues", "of str, topic str, after str, limit i64, at instant, permitted [str]")
SCREEN_COLUMN = Message("ScreenColumn", "as str, of str")
SCREEN_KEY = Message("ScreenKey", "of str, order i8")
SCREEN_FILTER = Message("ScreenFilter", "column str, min num, max num, from str, to str, in [str], contains str")
TOP_PER = Message("TopPer", "by str, limit i64")
SCREEN = Message(
    "Screen",
    "table str, where str, columns [ScreenColumn], sort [ScreenKey], topic str, subjects [str], selection Selection, at instant,"
    " known_at instant, top_per TopPer, offset i64, limit i64, universe_at u8, among str, fresh str, report_types [str], notices u8,"
    " saved str, params str, permitted [str], only [str], end_user_rows i64, filters [ScreenFilter], select [str],"
    " top_per_first u8, top_per_skips i64",
)
BACKTEST = Message("Backtest", "screen Screen, dates [i64], known u8, lag i64")
RESOLVE = Message("Resolve", "backtest Backtest")
RESOLUTION = Message("Resolution", "backtest Backtest")
EXPLAIN = Message("Explain", "screen Screen, subject str")
GROUPS = Message("Groups", "screen Screen, by str, dates [i64], known u8, lag i64")
RETURNS = Message(
    "Returns",
    "backtest Backtest, price str, benchmark str, quantiles i64, cost num, delay i64?, all_holdings u8, zero_is_loss u8, "
    "weight str, trading_days u8",
)
PAGE = Message("Page", "operation u8, query bin, cursor str")
PAGE_RESULT = Message("PageResult", "result bin, next str, operation u8, renamed_in u8, left_out_in u8")
PANEL = Message(
    "Panel", "screen Screen, from instant, to instant, dates [i64], known u8, lag i64, row_subjects [str], row_times [i64], total_rows i64"
)
WATCH = Message("Watch", "operation u8, query bin")

# Writes.
REPORT = Message("Report", "subject str, report_date i64, type str, declare_date instant, period str, year i32, values [num]")
PUT = Message(
    "Put",
    "table str, ids [str], reports [Report], client bin, sequence u64, keep u8, import bin, source str, create_time instant,"
    " update_time instant, undoable u8",
)
SUBJECT_UPDATE = Message(
    "SubjectUpdate",
    "key str, set u8, name str, status str, listing_date str, category str, topics [str], tags [Tag], fiscal_year_end u8,"
    " effective instant, topic_mode u8",
)
PUT_SUBJECTS = Message(
    "PutSubjects", "subjects [SubjectUpdate], client bin, sequence u64, tell u8, import bin, source str, expected u64, reuse_keys u8"
)
SHADOWED = Message("Shadowed", "subjects [str]")
INDICATOR = Message("Indicator", "id str, code str, title str, unit str, retired u8, kind u8, per_share u8, format str, set u8, shares u8")
FORMULA = Message("Formula", "id str, expression str, title str, unit str, format str, topic str, delete u8, fresh str")
SAVED_SCREEN = Message(
    "SavedScreen",
    "name str, title str, delete u8, dates [i64], known u8, lag i64, " + ", ".join(f"{name} {kind}" for name, kind, _ in SCREEN.fields),
)
SHORT_DAY = Message("ShortDay", "day str, hours str")
CALENDAR = Message("Calendar", "name str, tag Tag, zone str, weekdays str, hours str, closed [str], short [ShortDay], due str, every str")
TABLE = Message("Table", TABLE_FIELDS)
FENCE = Message("Fence", "feed str, cursor str")
PUT_TABLES = Message("PutTables", "tables [Table], client bin, sequence u64, fence Fence")
REMOVE = Message(
    "Remove",
    "kind u8, table str, subjects [str], range Range, types [str], declared Range, undeclared u8, indicator str, import bin,"
    " dry u8, client bin, sequence u64, keep str, undo u8",
)
RENAME = Message("Rename", "from str, to str, dry u8, client bin, sequence u64, join u8, fence Fence, reuse_keys u8")
REMOVED = Message(
    "Removed",
    "reports i64, values i64, subjects i64, indicators i64, tables i64, left i64, repeated u8, newest instant, cutoff instant,"
    " restored i64, restored_subjects i64, left_subjects i64",
)

# Answers.
NOTICE = Message("Notice", "code str, count i64, message str")
RENAMED = Message("Renamed", "from str, to str")
ATTRIBUTES = Message("Attributes", "names plain, statuses texts, listing_dates plain, categories texts", optional=True)
HEADS = Message(
    "Heads",
    "report_dates [i64], declare_dates [instant], types texts, periods texts, years [i32]",
    optional=True,
)
RESULT = Message(
    "Result",
    "with u8, rows u32, values bin, missing bin, subjects [str], attributes Attributes, groups [u32], heads Heads, stamps [i64],"
    " total i64, ids [str], numbers bin, notices [Notice], renamed [Renamed]",
)
SUBJECT = Message(
    "Subject",
    "key str, name str, status str, listing_date str, category str, topics [str], tags [Tag], fiscal_year_end u8",
)
SUBJECT_VERSION = Message(
    "SubjectVersion",
    "subject str, effective instant, set u8, name str, status str, category str, topics [str], tags [Tag],"
    " fiscal_year_end u8",
)
SUBJECT_LIST = Message("SubjectList", "subjects [Subject], history [SubjectVersion], numbers bin")
VALUE = Message("Value", "value str, subjects i64")
VALUE_LIST = Message("ValueList", "values [Value]")
CATALOG = Message("Catalog", "version u64, tables [Table]")
SCREEN_ROW = Message("ScreenRow", "subject str, name str, status str, listing_date str, category str, group str")
TEXT_SET = Message("TextSet", "texts [str]")
SCREEN_VALUES = Message("ScreenValues", "name str, type u8, numbers [num], texts [str], sets [TextSet]")
PANEL_VALUES = Message("PanelValues", "name str, type u8, numbers bin, texts [str], sets [TextSet]")
PANEL_BATCH = Message(
    "PanelBatch",
    "more u8, done i64, total i64, keys [str], subjects bin, times bin, columns [PanelValues], notices [Notice], renamed [Renamed]",
)
SCREEN_RESULT = Message(
    "ScreenResult",
    "total i64, kept i64, universe i64, rows [ScreenRow], columns [ScreenValues], notices [Notice], unknown i64, formats [str],"
    " renamed [Renamed], left_out i64",
)
EXPLAINED_PART = Message(
    "ExplainedPart",
    "in str, depth i64, column i64, value ScreenValues, failed u8, report_date instant, declare_date instant, report_type str",
)
EXPLANATION = Message("Explanation", "subject ScreenRow, is u8, parts [ExplainedPart], excluded_by str")
GROUP_DATE = Message("GroupDate", "at i64, total i64, ungrouped i64, universe i64, groups i64, names [str], notices [Notice], left_out i64")
GROUP_LIST = Message(
    "GroupList",
    "total i64, ungrouped i64, universe i64, groups i64, names [str], columns [ScreenValues], notices [Notice], dates [GroupDate],"
    " date_columns [ScreenValues], left_out i64",
)
FIGURE_COLUMN = Message("FigureColumn", "name str, type u8, numbers [num], texts [str]")
PERFORMANCE = Message(
    "Performance", "summary [FigureColumn], periods [FigureColumn], holdings [FigureColumn], notices [Notice], days [FigureColumn]"
)
IMPORT = Message(
    "Import",
    "id bin, source str, index u64, first i64, last i64, reports i64, created i64, changed i64, removed i64, undo u8, undo_bytes i64",
)
IMPORT_LIST = Message("ImportList", "imports [Import]")
FEED = Message(
    "Feed",
    "name str, table str, source str, cursor str, heartbeat i64, last_success i64, last_error str, last_error_at i64, failing u8,"
    " lag_millis i64, slot_bytes i64, interval i64",
)
FEED_LIST = Message("FeedList", "feeds [Feed], now i64")
ROW_CHANGE = Message("RowChange", "is u8, subject str, from i64, to i64")
WATCH_EVENT = Message("WatchEvent", "kind u8, data ScreenResult, changes [RowChange], heartbeat u32, stale Staleness")
NOTHING = Message("nil", "", optional=True)  # the payload of requests and answers that say nothing

#: The operations: number, request and answer (SPEC.md, 4).
OPERATIONS: Mapping[str, Tuple[int, Message, Message]] = {
    "HELLO": (1, HELLO, WELCOME),
    "PING": (2, NOTHING, PONG),
    "SNAPSHOT": (3, SNAPSHOT, RESULT),
    "PERIOD": (4, PERIOD, RESULT),
    "RECENT": (5, RECENT, RESULT),
    "SELECT_SNAPSHOT": (6, SELECT_SNAPSHOT, RESULT),
    "SELECT_PERIOD": (7, SELECT_PERIOD, RESULT),
    "GET": (8, GET, RESULT),
    "SEARCH": (9, SEARCH, RESULT),
    "SUBJECTS": (10, LIST_SUBJECTS, SUBJECT_LIST),
    "TABLES": (11, NOTHING, CATALOG),
    "IMPORTS": (14, NOTHING, IMPORT_LIST),
    "VALUES": (15, LIST_VALUES, VALUE_LIST),
    "PUT": (16, PUT, NOTHING),
    "PUT_SUBJECTS": (18, PUT_SUBJECTS, SHADOWED),
    "PUT_TABLES": (19, PUT_TABLES, NOTHING),
    "REMOVE": (20, REMOVE, REMOVED),
    "RENAME": (21, RENAME, REMOVED),
    "SCREEN": (27, SCREEN, SCREEN_RESULT),
    "EXPLAIN": (28, EXPLAIN, EXPLANATION),
    "GROUPS": (29, GROUPS, GROUP_LIST),
    "BACKTEST": (30, BACKTEST, SCREEN_RESULT),
    "WATCH": (33, WATCH, WATCH_EVENT),
    "RETURNS": (39, RETURNS, PERFORMANCE),
    "FEEDS": (40, NOTHING, FEED_LIST),
    "RESOLVE": (41, RESOLVE, RESOLUTION),
    "PAGE": (46, PAGE, PAGE_RESULT),
    "PANEL": (47, PANEL, PANEL_BATCH),
}
