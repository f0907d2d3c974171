package model

import (
	"encoding/binary"
	"strings"
	"unique"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// LeftOut is the set of subjects that a ranking leaves out as overdue or delisted. Sets with the
// same subjects are equal, so a sorted index that has the set in its key outlives every write that
// does not change the set. The zero value is the empty set.
type LeftOut struct {
	// bits has one bit for each subject number, without trailing zero bytes.
	bits unique.Handle[string]
}

// NewLeftOut returns the set of some rows, which are indexed by chunk.
func NewLeftOut(chunks []expr.Bits) LeftOut {
	all := make([]byte, 0, len(chunks)*ChunkRows/8)
	for _, rows := range chunks {
		for _, word := range rows {
			all = binary.LittleEndian.AppendUint64(all, word)
		}
	}
	bits := strings.TrimRight(string(all), "\x00")
	if bits == "" {
		return LeftOut{}
	}
	return LeftOut{unique.Make(bits)}
}

// IsEmpty reports whether no subject is left out.
func (l LeftOut) IsEmpty() bool { return l == LeftOut{} }

// Has reports whether a subject is left out.
func (l LeftOut) Has(number uint32) bool {
	if l.IsEmpty() {
		return false
	}
	bits := l.bits.Value()
	return int(number/8) < len(bits) && bits[number/8]>>(number%8)&1 != 0
}

// LeaveOut removes some subjects from a resolved topic or selection. A set stays a set, so that it
// can have a sorted index.
func (r *Root) LeaveOut(p *Selection, subjects LeftOut, sc *Resolver) {
	if p.Set.Topic != "" {
		p.Set.Without = subjects
		return
	}
	p.Numbers = r.Matching(&SubjectSet{Without: subjects}, p.Numbers, sc)
}

// ReportsVersion identifies the reports of a table, apart from the values that ticks replace.
type ReportsVersion struct {
	rewrites uint64
	calendar *calendar
}

// ReportsVersion returns the version of the table's reports. It is comparable within one epoch.
func (t *Table) ReportsVersion() ReportsVersion { return ReportsVersion{t.rewrites, t.calendar} }
