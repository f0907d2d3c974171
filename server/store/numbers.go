package store

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Records of the numbers by which clients may name subjects: one of the numbering, and one for each
// subject. Subjects have no numbers where the first is missing or not of the newest commit: then a
// program that knows no numbers has written since.
var (
	keyNumbering = []byte("mnumbering")
	prefixNumber = []byte("mnumber/")
)

// MaxNumbers bounds the numbers that are given in an epoch. Subjects that come later have none.
const MaxNumbers = 1 << 26

// Numbering says which numbers subjects were given.
type Numbering struct {
	Epoch uint64 // 0 = they have none
	Next  uint32 // all numbers below it were given; at most MaxNumbers
}

// numberingBytes is the length of the record: applied index, epoch, next number.
const numberingBytes = 8 + 8 + 4

func appendNumbering(dst []byte, n Numbering, applied uint64) []byte {
	dst = binary.BigEndian.AppendUint64(dst, applied)
	dst = binary.BigEndian.AppendUint64(dst, n.Epoch)
	return binary.BigEndian.AppendUint32(dst, n.Next)
}

func decodeNumbering(value []byte) (n Numbering, applied uint64, err error) {
	if len(value) != numberingBytes {
		return n, 0, damagedKey(keyNumbering, "it has %d bytes, not %d", len(value), numberingBytes)
	}
	n = Numbering{Epoch: binary.BigEndian.Uint64(value[8:]), Next: binary.BigEndian.Uint32(value[16:])}
	if n.Next > MaxNumbers {
		return n, 0, damagedKey(keyNumbering, "%d numbers were assigned, more than %d", n.Next, MaxNumbers)
	}
	return n, binary.BigEndian.Uint64(value), nil
}

// numberingOf returns the numbering of a database with this applied index.
func numberingOf(db pebble.Reader, applied uint64) (Numbering, error) {
	value, err := get(db, keyNumbering)
	if errors.Is(err, pebble.ErrNotFound) {
		return Numbering{}, nil
	}
	if err != nil {
		return Numbering{}, err
	}
	n, of, err := decodeNumbering(value)
	if err != nil || of != applied {
		return Numbering{}, err
	}
	return n, nil
}

// Numbering returns the numbering of the subjects.
func (s *Store) Numbering() (Numbering, error) {
	if err := s.use(); err != nil {
		return Numbering{}, err
	}
	defer s.done()
	return numberingOf(s.db, s.Applied())
}

// FirstEpoch returns the epoch of a cluster that nothing was written to yet, which is the same on
// all its nodes.
func (s *Store) FirstEpoch() uint64 { return epochOf(s.ClusterID()) }

// epochOf returns an epoch, which is not 0, from a random id.
func epochOf(id string) uint64 {
	return max(protocol.ParseEpoch(id[:min(len(id), 16)]), 1)
}

// NewEpoch draws an epoch, for data that take the place of others.
func NewEpoch() uint64 {
	var b [8]byte
	rand.Read(b[:]) // it never returns an error
	return binary.LittleEndian.Uint64(b[:]) | 1
}

// EachNumber calls fn for every subject that has a number, in the order of keys. subject is valid
// only during the call. It stops at the first error of fn and returns it.
func (s *Store) EachNumber(fn func(subject []byte, number uint32) error) error {
	return s.each(prefixNumber, successor(prefixNumber), func(key, value []byte) error {
		subject, number, err := parseNumber(key, value)
		if err != nil {
			return err
		}
		return fn(subject, number)
	})
}

// parseNumber decodes the record of a subject's number. subject refers to key.
func parseNumber(key, value []byte) (subject []byte, number uint32, err error) {
	subject = key[len(prefixNumber):]
	if !validName(subject) || len(value) != 4 || binary.BigEndian.Uint32(value) == 0 {
		return nil, 0, damagedKey(key, "invalid subject number")
	}
	return subject, binary.BigEndian.Uint32(value), nil
}

// PutNumbering notes the numbering as of the applied index of the commit.
func (b *Batch) PutNumbering(n Numbering, applied uint64) {
	if b.fail(nil) {
		return
	}
	b.key, b.value = append(b.key[:0], keyNumbering...), appendNumbering(b.value[:0], n, applied)
	b.set()
}

// PutNumber writes the number of a subject.
func (b *Batch) PutNumber(subject string, number uint32) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key = append(append(b.key[:0], prefixNumber...), subject...)
	b.value = binary.BigEndian.AppendUint32(b.value[:0], number)
	b.set()
}

// DeleteNumber deletes the number of a subject if it has one.
func (b *Batch) DeleteNumber(subject string) {
	if b.fail(checkName(subject)) {
		return
	}
	b.key = append(append(b.key[:0], prefixNumber...), subject...)
	b.err = b.b.Delete(b.key, nil)
}

// DeleteNumbers deletes the numbers of all subjects.
func (b *Batch) DeleteNumbers() { b.deleteRange(prefixNumber, successor(prefixNumber)) }

// renumbered moves the numbering to another applied index, and to another epoch unless that is 0.
func (s *Store) renumbered(b *pebble.Batch, to Origin) error {
	n, err := numberingOf(s.db, s.Applied())
	if err != nil {
		return err
	}
	if n.Epoch == 0 {
		return b.Delete(keyNumbering, nil)
	}
	if to.Epoch != 0 {
		n.Epoch = to.Epoch
	}
	return b.Set(keyNumbering, appendNumbering(nil, n, to.Applied), nil)
}

// numbers checks a record of the numbers of subjects, and reports whether it is one.
func (v *verifier) numbers(key, value []byte) bool {
	var err error
	switch {
	case bytes.Equal(key, keyNumbering):
		_, _, err = decodeNumbering(value)
	case bytes.HasPrefix(key, prefixNumber):
		_, _, err = parseNumber(key, value)
	default:
		return false
	}
	if err != nil {
		v.problem("%w", err)
	}
	return true
}
