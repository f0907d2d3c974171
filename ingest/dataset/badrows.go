package dataset

import (
	"errors"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// RowIdentity says which subject and report a bad row is about, so that a mirror can keep them.
type RowIdentity struct {
	// Report has only the identity, or only the subject if the row has no report.
	Report protocol.Report
	// Shift is that of Record.
	Shift Shift
}

// identifies reports whether a field of this kind is a part of a row's identity.
func (k kind) identifies() bool { return k >= kindSubject && k <= kindReportType }

// identified adds the identity of the current row to its error, if the row has a valid identity.
// All fields that identify the row must have been read.
func (a *assembler) identified(err error) error {
	row, ok := errors.AsType[*RowError](err)
	if !ok || row.Skip {
		return err
	}
	var rec Record
	if a.attributesOnly && !a.dated && a.report.Subject != "" && a.edit == nil {
		rec.Report.Subject = a.report.Subject // the bad field may be the row's only attribute
	} else if a.finish(&rec) != nil {
		return err
	}
	row.Identity = identityOf(&rec)
	return err
}

func identityOf(rec *Record) *RowIdentity {
	r := &rec.Report
	return &RowIdentity{Shift: rec.Shift,
		Report: protocol.Report{Subject: strings.Clone(r.Subject), ReportDate: r.ReportDate, Type: r.Type, DeclareDate: r.DeclareDate}}
}

// withIdentity sets the identity of a bad row. With nil, the row's identity is unknown.
func withIdentity(err error, id *RowIdentity) error {
	if row, ok := errors.AsType[*RowError](err); ok {
		row.Identity = id
	}
	return err
}
