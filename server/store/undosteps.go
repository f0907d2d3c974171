package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The first byte of a step of a journal is a sum of flags.
const (
	stepDeclared = 1 << iota // the report has a declare date
	stepRemoved              // ReportStep.Removed
)

const (
	stepCreated    = 1 << iota // SubjectStep.Created
	stepKeyBefore              // the name was the key, which a rename changes
	stepKeyAfter               // the name became the key
	allSubjectStep = stepCreated | stepKeyBefore | stepKeyAfter
)

// ReportStep is what an import did to a report that it did not create. Before has the identity.
// Values that did not change are missing on both sides.
type ReportStep struct {
	Before, After protocol.Report
	Removed       bool // there is no After
}

// AppendReportStep appends a step to the Steps of an UndoRecord.
func AppendReportStep(dst []byte, s *ReportStep) []byte {
	r := &s.Before
	dst = append(dst, byte(stepDeclared*flagOf(r.DeclareDate.Given)+stepRemoved*flagOf(s.Removed)))
	dst = appendText(binary.AppendVarint(dst, r.ReportDate), r.Type)
	if r.DeclareDate.Given {
		dst = binary.AppendVarint(dst, r.DeclareDate.Seconds)
	}
	dst = prefixLength(appendRow(dst, r), len(dst))
	if s.Removed {
		return dst
	}
	return prefixLength(appendRow(dst, &s.After), len(dst))
}

// prefixLength inserts the length of dst[start:] before it.
func prefixLength(dst []byte, start int) []byte {
	var length [binary.MaxVarintLen64]byte
	return slices.Insert(dst, start, length[:binary.PutUvarint(length[:], uint64(len(dst)-start))]...)
}

// DecodeReportSteps appends the steps of a record to list. Its error wraps ErrDamaged.
func DecodeReportSteps(list []ReportStep, subject string, steps []byte) ([]ReportStep, error) {
	r := reader{b: steps}
	for len(r.b) > 0 {
		flags := r.choice("flags", stepDeclared|stepRemoved)
		id := protocol.Report{Subject: subject, ReportDate: r.varint(), Type: r.text()}
		if flags&stepDeclared != 0 {
			id.DeclareDate = protocol.At(r.varint())
		}
		if !validName(id.Type) {
			r.fail(errors.New("invalid report type"))
		}
		s := ReportStep{Before: r.row(id), Removed: flags&stepRemoved != 0}
		if !s.Removed {
			s.After = r.row(id)
		}
		list = append(list, s)
	}
	return list, damagedJournal(subject, r.err)
}

// row reads the length and the value of a row, and returns it with an identity.
func (r *reader) row(id protocol.Report) protocol.Report {
	head, values, err := decodeRow(r.view(), nil)
	if err != nil {
		r.fail(err)
	}
	id.Period, id.Year, id.Values = string(head.period), head.year, values
	return id
}

func damagedJournal(subject string, err error) error {
	if err == nil {
		return nil
	}
	return undecodable(fmt.Sprintf("an undo record of subject %q", subject), err)
}

// Attributes are the initial attributes of a subject and its dated versions, or some of them.
type Attributes struct {
	protocol.Subject
	Versions []protocol.SubjectVersion
}

// SubjectStep is what an import did to a subject. Attributes, kinds of tags and versions that did
// not change are empty on both sides.
type SubjectStep struct {
	Before, After Attributes
	Created       bool // with default attributes; there is no Before or After
}

// AppendSubjectStep appends a step to the Steps of an UndoRecord.
func AppendSubjectStep(dst []byte, subject string, s *SubjectStep) []byte {
	if s.Created {
		return append(dst, stepCreated)
	}
	dst = append(dst, byte(stepKeyBefore*flagOf(s.Before.Name == subject)+stepKeyAfter*flagOf(s.After.Name == subject)))
	for _, a := range []Attributes{s.Before, s.After} {
		if a.Name == subject {
			a.Name = ""
		}
		dst = prefixLength(appendSubject(dst, &a.Subject, a.Versions), len(dst))
	}
	return dst
}

// DecodeSubjectSteps appends the steps of a record to list. Its error wraps ErrDamaged.
func DecodeSubjectSteps(list []SubjectStep, subject string, steps []byte) ([]SubjectStep, error) {
	r := reader{b: steps}
	for len(r.b) > 0 {
		switch flags := r.choice("flags", allSubjectStep); {
		case flags == stepCreated:
			list = append(list, SubjectStep{Created: true})
		case flags&stepCreated != 0:
			r.fail(fmt.Errorf("invalid flags %d", flags))
		default:
			list = append(list, SubjectStep{Before: r.attributes(subject, flags&stepKeyBefore != 0),
				After: r.attributes(subject, flags&stepKeyAfter != 0)})
		}
	}
	return list, damagedJournal(subject, r.err)
}

// attributes reads the length and the record of a subject.
func (r *reader) attributes(key string, namedByKey bool) Attributes {
	s, versions, err := decodeSubject(key, r.view(), &subjectInterner{})
	if err != nil {
		r.fail(err)
	}
	if namedByKey {
		s.Name = key
	}
	return Attributes{*s, versions}
}
