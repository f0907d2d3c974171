"""The part of msgpack that the protocol uses (protocol/SPEC.md, 1.1).

What is read may come from anybody, so every announced length is held against the bytes that remain
before anything is made of it, and arrays lie inside each other at most MAX_DEPTH deep.
"""

from __future__ import annotations

import struct
from typing import Any, Dict, List, Tuple

from .errors import ProtocolError

#: Arrays inside each other, the outermost counted.
MAX_DEPTH = 8


class Packed(bytes):
    """A value that is packed already, and is written as it is."""


def pack(value: Any) -> bytes:
    """Returns a value as bytes: None, int, float, str, bytes, Packed, and lists of these."""
    out = bytearray()
    _pack(value, out)
    return bytes(out)


_float = struct.Struct(">Bd").pack
_lengths = (struct.Struct(">BB").pack, struct.Struct(">BH").pack, struct.Struct(">BI").pack)


def _pack(value: Any, out: bytearray) -> None:
    kind = type(value)
    if kind is float:
        out += _float(0xCB, value)
    elif value is None:
        out.append(0xC0)
    elif kind is int:
        _pack_int(value, out)
    elif kind is str:
        raw = value.encode()
        if len(raw) < 32:
            out.append(0xA0 | len(raw))
        else:
            out += _length(0xD9, len(raw))
        out += raw
    elif kind is list:
        out += array_head(len(value))
        for element in value:
            _pack(element, out)
    elif kind is Packed:
        out += value
    elif kind is bytes:
        out += _length(0xC4, len(value)) + value
    else:
        raise TypeError(f"{value!r} cannot be encoded in the protocol")


_SHORT_ARRAYS = [bytes([0x90 | n]) for n in range(16)]


def array_head(n: int) -> bytes:
    """Returns what precedes the n elements of an array."""
    return _SHORT_ARRAYS[n] if n < 16 else _length(0xDB, n)  # there is no array of 8 bits: 0xDC has 16


def array_of(elements: List[bytes]) -> Packed:
    """Returns the array of some packed values."""
    return Packed(array_head(len(elements)) + b"".join(elements))


def _length(form: int, n: int) -> bytes:
    """Returns the shortest head with a length; form is that of 8 bits."""
    width = 0 if n < 1 << 8 and form != 0xDB else 1 if n < 1 << 16 else 2
    return _lengths[width](form + width, n)


def _pack_int(n: int, out: bytearray) -> None:
    """Appends the shortest form, the unsigned one of what is not negative."""
    if -32 <= n < 128:
        out.append(n & 0xFF)
        return
    bits = n.bit_length() if n >= 0 else (~n).bit_length() + 1
    width = 0 if bits <= 8 else 1 if bits <= 16 else 2 if bits <= 32 else 3
    if bits > 64:
        raise OverflowError(f"{n} does not fit into 64 bits")
    out.append((0xCC if n >= 0 else 0xD0) + width)
    out += n.to_bytes(1 << width, "big", signed=n < 0)


def unpack(data: bytes) -> Any:
    """Returns the one value that data is. Text that is not UTF-8 is returned as bytes.

    Equal pairs of short texts, such as tags, may be one list, so the caller must not modify the lists."""
    try:
        value, end = _unpack(data, 0, 0, {})
    except (IndexError, struct.error):
        raise ProtocolError("malformed message: truncated inside a value") from None
    if end != len(data):
        raise ProtocolError(f"malformed message: {len(data) - end} trailing bytes")
    return value


def unpack_id(data: bytes) -> int:
    """Returns the first element of an array, of which data has the beginning."""
    try:
        value, _ = _unpack(data, 1, 0, {})
    except (IndexError, struct.error):
        value = None
    if data[0] & 0xF0 != 0x90 or type(value) is not int:
        raise ProtocolError("malformed message: a response must begin with the id of its request")
    return value


#: What follows a form byte: the kind, and how many bytes the number or length has.
_FORMS = {
    0xC4: ("bin", 1), 0xC5: ("bin", 2), 0xC6: ("bin", 4),
    0xD9: ("str", 1), 0xDA: ("str", 2), 0xDB: ("str", 4),
    0xDC: ("array", 2), 0xDD: ("array", 4),
    0xCC: ("uint", 1), 0xCD: ("uint", 2), 0xCE: ("uint", 4), 0xCF: ("uint", 8),
    0xD0: ("int", 1), 0xD1: ("int", 2), 0xD2: ("int", 4), 0xD3: ("int", 8),
}  # fmt: skip
_double, _single = struct.Struct(">d").unpack_from, struct.Struct(">f").unpack_from
#: The pairs of short texts that a message has had so far, by their bytes.
_Pairs = Dict[bytes, List[Any]]


def _unpack(data: bytes, at: int, depth: int, pairs: _Pairs) -> Tuple[Any, int]:
    """Returns the value at an offset, and the offset behind it."""
    form = data[at]
    at += 1
    if form < 0x80:
        return form, at
    if form >= 0xE0:
        return form - 256, at
    if 0xA0 <= form < 0xC0:
        return _text(data, at, form & 31)
    if 0x90 <= form < 0xA0:
        return _array(data, at, form & 15, depth, pairs)
    if form == 0xCB:
        return _double(data, at)[0], at + 8
    if form == 0xC0:
        return None, at
    if form == 0xCA:
        return _single(data, at)[0], at + 4
    if form not in _FORMS:
        raise ProtocolError(f"malformed message: unsupported msgpack type {form:#x}")
    kind, width = _FORMS[form]
    if at + width > len(data):
        raise IndexError
    n = int.from_bytes(data[at : at + width], "big", signed=kind == "int")
    at += width
    if kind == "bin":
        if n > len(data) - at:
            raise IndexError
        return data[at : at + n], at + n
    if kind == "str":
        return _text(data, at, n)
    if kind == "array":
        return _array(data, at, n, depth, pairs)
    return n, at


def _text(data: bytes, at: int, n: int) -> Tuple[Any, int]:
    end = at + n
    if end > len(data):
        raise IndexError
    raw = data[at:end]
    try:
        return raw.decode(), end
    except UnicodeDecodeError:
        return raw, end


_MANY = 64
_ASCII, _FIXSTR = bytes(range(0x80)), bytes(range(0xA0, 0xC0))
_TO_SEPARATORS, _TO_LENGTHS = bytes.maketrans(_FIXSTR, b"\xa0" * 32), bytes.maketrans(_FIXSTR, bytes(range(32)))


def _short_texts(data: bytes, at: int, n: int) -> Tuple[List[Any], int]:
    """Reads n short ASCII strings that another one follows, such as keys, without a loop; or else reads nothing.

    It splits at the bytes that can begin such a string, and then checks that these give the lengths of the parts."""
    texts = data[at + 1 : at + 1 + 32 * n].translate(_TO_SEPARATORS).decode("latin-1").split("\xa0", n)[:-1]
    lengths = list(map(len, texts))
    end = at + len(texts) + sum(lengths)
    return (texts, end) if list(data[at:end].translate(_TO_LENGTHS, _ASCII)) == lengths else ([], at)


def _array(data: bytes, at: int, n: int, depth: int, pairs: _Pairs) -> Tuple[List[Any], int]:
    size = len(data)
    if n > size - at:
        raise IndexError
    if depth == MAX_DEPTH:
        raise ProtocolError(f"malformed message: more than {MAX_DEPTH} nested arrays")
    elements: List[Any] = []
    if n >= _MANY and 0xA0 <= data[at] < 0xC0:
        elements, at = _short_texts(data, at, n - 1)
        n -= len(elements)
    # Short texts, pairs of them and short arrays make up most of a listing, so they are read without a call of _unpack.
    element: Any
    while n:
        n -= 1
        form = data[at]
        if 0xA0 <= form < 0xC0:
            start = at + 1
            at = start + form - 0xA0
            if at > size:
                raise IndexError
            try:
                element = data[start:at].decode()
            except UnicodeDecodeError:
                element = data[start:at]
        elif form == 0x92 and depth + 1 < MAX_DEPTH and 0xA0 <= data[at + 1] < 0xC0:
            second = at + 2 + data[at + 1] - 0xA0
            if 0xA0 <= data[second] < 0xC0:
                packed = data[at : second + 1 + data[second] - 0xA0]
                if packed not in pairs:
                    pairs[packed], _ = _array(data, at + 1, 2, depth + 1, pairs)
                element, at = pairs[packed], at + len(packed)
            else:
                element, at = _array(data, at + 1, 2, depth + 1, pairs)
        elif 0x90 <= form < 0xA0:
            element, at = _array(data, at + 1, form - 0x90, depth + 1, pairs)
        else:
            element, at = _unpack(data, at, depth + 1, pairs)
        elements.append(element)
    return elements, at
