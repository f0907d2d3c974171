package store

import (
	"bytes"
	"encoding/binary"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// prefixRepeat is the key prefix of the records of writes that were carried out, by origin.
var prefixRepeat = []byte("mrepeat/")

// clientBytes is the length of a client id.
const clientBytes = len(protocol.ClientID{})

// afterSequences sorts after every sequence of a client.
var afterSequences = bytes.Repeat([]byte{0xff}, 9)

func appendRepeatKey(dst []byte, o protocol.Origin) []byte {
	dst = append(append(dst, prefixRepeat...), o.Client[:]...)
	return binary.BigEndian.AppendUint64(dst, o.Sequence)
}

// parseRepeat decodes the record of a write that was carried out.
func parseRepeat(key, value []byte) (o protocol.Origin, index uint64, err error) {
	name, ok := bytes.CutPrefix(key, prefixRepeat)
	if !ok || len(name) != clientBytes+8 {
		return o, 0, damagedKey(key, "malformed deduplication key")
	}
	if len(value) != 8 {
		return o, 0, damagedKey(key, "it has %d bytes, not 8", len(value))
	}
	o.Sequence = binary.BigEndian.Uint64(name[copy(o.Client[:], name):])
	return o, binary.BigEndian.Uint64(value), nil
}

// PutRepeat records that the log entry index carried out the write with that origin.
func (b *Batch) PutRepeat(o protocol.Origin, index uint64) {
	if b.fail(nil) {
		return
	}
	b.key, b.value = appendRepeatKey(b.key[:0], o), binary.BigEndian.AppendUint64(b.value[:0], index)
	b.set()
}

// DeleteRepeat deletes the record of a write.
func (b *Batch) DeleteRepeat(o protocol.Origin) {
	if b.fail(nil) {
		return
	}
	b.key = appendRepeatKey(b.key[:0], o)
	b.err = b.b.Delete(b.key, nil)
}

// DeleteRepeats deletes the records of all writes of a client.
func (b *Batch) DeleteRepeats(client protocol.ClientID) {
	if b.fail(nil) {
		return
	}
	b.key = append(append(b.key[:0], prefixRepeat...), client[:]...)
	behind := append(bytes.Clone(b.key), afterSequences...)
	b.err = b.b.DeleteRange(b.key, behind, nil)
}

// EachRepeat calls fn for every recorded write, by client and sequence, with the log entry that
// carried it out. It stops at the first error of fn and returns it.
func (s *Store) EachRepeat(fn func(o protocol.Origin, index uint64) error) error {
	return s.each(prefixRepeat, successor(prefixRepeat), func(key, value []byte) error {
		o, index, err := parseRepeat(key, value)
		if err != nil {
			return err
		}
		return fn(o, index)
	})
}

// PutTime writes the timestamp of the newest log entry, in UTC seconds.
func (b *Batch) PutTime(seconds int64) {
	if b.fail(nil) {
		return
	}
	b.key, b.value = append(b.key[:0], keyTime...), binary.BigEndian.AppendUint64(b.value[:0], uint64(seconds))
	b.set()
}

// Time returns the timestamp of the newest log entry at the time of Open, in UTC seconds; 0: not
// known.
func (s *Store) Time() int64 { return s.meta.time }
