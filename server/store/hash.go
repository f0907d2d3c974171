package store

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"

	"github.com/cockroachdb/pebble/v2"
)

// rowHash is the SHA-256 of the rows in the order of keys, each as the lengths and bytes of key and
// value.
type rowHash struct {
	sum hash.Hash
	buf []byte
}

func newRowHash() *rowHash { return &rowHash{sum: sha256.New()} }

func (r *rowHash) add(key, value []byte) {
	r.buf = binary.AppendUvarint(r.buf[:0], uint64(len(key)))
	r.buf = append(r.buf, key...)
	r.buf = binary.AppendUvarint(r.buf, uint64(len(value)))
	r.buf = append(r.buf, value...)
	r.sum.Write(r.buf)
}

func (r *rowHash) String() string { return hex.EncodeToString(r.sum.Sum(nil)) }

// pieceBytes is the size of the keys and values from which on a piece of the rows ends.
const pieceBytes = 4 << 20

// RowView has all rows as of one moment. It must be closed soon: until then the store keeps what is
// replaced or deleted.
type RowView struct {
	s    *Store
	rows *pebble.Snapshot
}

// ViewRows returns the rows as they are now.
func (s *Store) ViewRows() (*RowView, error) {
	if err := s.use(); err != nil {
		return nil, err
	}
	return &RowView{s: s, rows: s.db.NewSnapshot()}, nil
}

// Hash returns the SHA-256 of a piece of the rows: those from a key on, or from the first one if
// from is empty. next is the key at which the next piece begins; nil: there is none. Stores with
// equal rows have equal pieces.
func (r *RowView) Hash(from []byte) (sum [sha256.Size]byte, next []byte, err error) {
	lower := []byte{prefixRow}
	if len(from) > 0 && from[0] != prefixRow {
		return sum, nil, fmt.Errorf("%w: the rows have no key %q", ErrInvalid, from)
	}
	if len(from) > 0 {
		lower = from
	}
	h, bytes := newRowHash(), 0
	err = r.s.eachOf(r.rows, lower, []byte{prefixRow + 1}, func(key, value []byte) error {
		if bytes >= pieceBytes {
			next = append([]byte{}, key...)
			return errPieceEnds
		}
		bytes += len(key) + len(value)
		h.add(key, value)
		return nil
	})
	if errors.Is(err, errPieceEnds) {
		err = nil
	}
	h.sum.Sum(sum[:0])
	return sum, next, err
}

// errPieceEnds ends the reading of a piece.
var errPieceEnds = errors.New("end of the range")

// Close ends the view.
func (r *RowView) Close() error {
	defer r.s.done()
	return r.rows.Close()
}

// RowHash returns the SHA-256 of all rows of all tables, as 64 hexadecimal digits. It is equal for
// stores with equal rows, whatever the history of their files. Subjects, tables and stamps are not
// part of it. It reads all rows as of one moment.
func (s *Store) RowHash() (string, error) {
	h := newRowHash()
	err := s.each([]byte{prefixRow}, []byte{prefixRow + 1}, func(key, value []byte) error {
		h.add(key, value)
		return nil
	})
	if err != nil {
		return "", err
	}
	return h.String(), nil
}
