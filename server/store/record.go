package store

import (
	"encoding/binary"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Versions of the records: the first byte of each value.
const (
	tableVersion    = 1
	retiredVersion  = 2 // a table with retired indicators
	seriesVersion   = 3 // a table with a series, a cadence or kinds of indicators
	partsVersion    = 4 // a table with optional parts
	subjectVersion  = 1
	fiscalVersion   = 2 // a subject with the end of its fiscal year
	datedVersion    = 3 // a subject with dated versions of its attributes
	yearEndsVersion = 4 // a subject with a version that sets the end of its fiscal year
	stampVersion    = 1
)

// reader decodes a record. It keeps the first error; later reads return zero values.
type reader struct {
	b   []byte
	err error
}

func (r *reader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
	r.b = nil
}

// version reads the first byte, which must be want.
func (r *reader) version(want byte) {
	if len(r.b) == 0 {
		r.fail(errCut)
		return
	}
	if r.b[0] != want {
		r.fail(versionError(r.b[0], want))
		return
	}
	r.b = r.b[1:]
}

// versions reads the first byte, which must be from oldest to newest, and returns it.
func (r *reader) versions(oldest, newest byte) byte {
	version := oldest
	if len(r.b) > 0 && r.b[0] > oldest {
		version = min(r.b[0], newest)
	}
	r.version(version)
	return version
}

// uvarint decodes an unsigned varint. Only the shortest form is valid. n is 0 or less if there is
// none.
func uvarint(b []byte) (v uint64, n int) {
	v, n = binary.Uvarint(b)
	if n > 1 && b[n-1] == 0 {
		return 0, 0
	}
	return v, n
}

// varint is uvarint for signed numbers.
func varint(b []byte) (v int64, n int) {
	v, n = binary.Varint(b)
	if n > 1 && b[n-1] == 0 {
		return 0, 0
	}
	return v, n
}

func (r *reader) uvarint() uint64 {
	v, n := uvarint(r.b)
	if n <= 0 {
		r.fail(errCut)
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *reader) varint() int64 {
	v, n := varint(r.b)
	if n <= 0 {
		r.fail(errCut)
		return 0
	}
	r.b = r.b[n:]
	return v
}

// text reads a length and that many bytes into a new string.
func (r *reader) text() string { return string(r.view()) }

// view reads a length and that many bytes. The result refers to the record.
func (r *reader) view() []byte {
	n := r.uvarint()
	if n > uint64(len(r.b)) {
		r.fail(errCut)
		return nil
	}
	b := r.b[:n]
	r.b = r.b[n:]
	return b
}

// count reads the number of elements that follow. It must not exceed limit, and each element needs
// at least size bytes, so that a wrong number cannot make the caller allocate too much.
func (r *reader) count(limit, size int) int {
	n := r.uvarint()
	if n > uint64(limit) {
		r.fail(fmt.Errorf("it has %d entries, over the limit of %d", n, limit))
		return 0
	}
	if int(n)*size > len(r.b) {
		r.fail(errCut)
		return 0
	}
	return int(n)
}

// end returns the first error. Remaining bytes are an error too.
func (r *reader) end() error {
	if r.err == nil && len(r.b) != 0 {
		r.err = fmt.Errorf("%d trailing bytes", len(r.b))
	}
	return r.err
}

func appendText(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

// appendStamp appends the record of a stamp.
func appendStamp(dst []byte, st protocol.Stamp) []byte {
	dst = append(dst, stampVersion)
	dst = binary.AppendVarint(dst, st.Create)
	return binary.AppendVarint(dst, st.Update)
}

func decodeStamp(b []byte) (protocol.Stamp, error) {
	r := reader{b: b}
	r.version(stampVersion)
	st := protocol.Stamp{Create: r.varint(), Update: r.varint()}
	return st, r.end()
}
