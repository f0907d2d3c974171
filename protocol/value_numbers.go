package protocol

import (
	"crypto/rand"
	"encoding/binary"
	"strconv"
	"unsafe"
)

// FeatureNumbers is the HELLO feature of peers that can identify subjects by number.
const FeatureNumbers = "numbers"

// Numbers is a list of subjects, identified by number instead of by key. It consists of an 8-byte
// epoch, followed by 4 bytes for each number, all in little-endian order.
//
// A cluster gives each new subject the next number, and never reuses a number. The epoch identifies
// this numbering, and a restore begins a new epoch. 0 is neither a valid number nor a valid epoch.
type Numbers []byte

const (
	epochBytes  = 8
	numberBytes = 4
)

// AppendEpoch appends the epoch with which a Numbers begins.
func AppendEpoch(dst Numbers, epoch uint64) Numbers {
	return binary.LittleEndian.AppendUint64(dst, epoch)
}

// AppendNumber appends the number of a subject.
func AppendNumber(dst Numbers, number uint32) Numbers {
	return binary.LittleEndian.AppendUint32(dst, number)
}

// Epoch returns the epoch, or 0 if n is too short to have an epoch.
func (n Numbers) Epoch() uint64 {
	if len(n) < epochBytes {
		return 0
	}
	return binary.LittleEndian.Uint64(n)
}

// Len returns how many subjects the list holds.
func (n Numbers) Len() int { return max(len(n)-epochBytes, 0) / numberBytes }

// At returns the subject number at index i.
func (n Numbers) At(i int) uint32 {
	at := epochBytes + numberBytes*i
	return binary.LittleEndian.Uint32(n[at : at+numberBytes])
}

// Check returns an error if n is malformed, empty, or too long for a query.
func (n Numbers) Check() error {
	switch {
	case len(n) < epochBytes+numberBytes || (len(n)-epochBytes)%numberBytes != 0:
		return Errorf(CodeBadRequest, "numbers: %d bytes, want 8 for the epoch and 4 for each subject", len(n))
	case n.Len() > maxList:
		return Errorf(CodeTooLarge, "numbers: %d subjects, at most %d are allowed", n.Len(), maxList)
	}
	return nil
}

// Key returns the bytes of the first subject's number, as the key by which the hash ring chooses a
// node. The string points into n.
func (n Numbers) Key() string {
	if n.Len() == 0 {
		return ""
	}
	return unsafe.String(&n[epochBytes], numberBytes)
}

// String returns the number of subjects, for logs.
func (n Numbers) String() string { return strconv.Itoa(n.Len()) }

// Listed returns the number of subjects that a query lists, either in v.Numbers or in the given
// keys.
func (v *View) Listed(subjects []string) int { return max(len(subjects), v.Numbers.Len()) }

// EpochText formats an epoch as 16 hexadecimal digits, as in the Detail of a CodeUnknownNumber
// error. It returns "" for 0.
func EpochText(epoch uint64) string {
	if epoch == 0 {
		return ""
	}
	text := strconv.FormatUint(epoch, 16)
	return "0000000000000000"[len(text):] + text
}

// ParseEpoch parses the result of EpochText. It returns 0 for an invalid text.
func ParseEpoch(text string) uint64 {
	epoch, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		return 0
	}
	return epoch
}

// Renumbering returns the write with which a master renumbers all subjects in a new, random epoch.
// The write appears only in the log; no client sends it.
//
// It has the form of a PutSubjects without subjects, whose client ID carries the epoch. A node of a
// release without numbers applies it as a write that changes nothing, and can therefore stay in the
// cluster.
func Renumbering() *PutSubjects {
	// Renumbers recognizes the write by Tell together with the empty list of subjects.
	p := &PutSubjects{Tell: true, Origin: Origin{Sequence: 1}}
	// rand.Read never returns an error. It ends the process instead.
	rand.Read(p.Origin.Client[:])
	return p
}

// Renumbers returns the new epoch if the write is a Renumbering, and otherwise 0.
func (p *PutSubjects) Renumbers() uint64 {
	if !p.Tell || len(p.Subjects) > 0 {
		return 0
	}
	return binary.LittleEndian.Uint64(p.Origin.Client[:])
}
