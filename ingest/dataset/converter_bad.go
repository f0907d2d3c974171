package dataset

import "github.com/kamaitachi/kamaitachi/protocol"

// BadField returns the field that the last Convert could not read, or -1 if no single field has
// caused its error.
func (c *Converter) BadField() int { return c.firstBad }

// Place is what a row without a valid identity still shows of its report.
type Place struct {
	// Subject is valid until the next conversion.
	Subject string
	// ReportDate is not given if it cannot be read.
	ReportDate protocol.Instant
}

// Misplaced reports whether a row of reports has a valid subject, but an invalid date or report
// type. It reads only the fields of Identity.
func (c *Converter) Misplaced(row *Row) (place Place, misplaced bool) {
	var rec Record
	only := func(kinds ...kind) [][]byte {
		fields := make([][]byte, len(row.Fields))
		for _, i := range c.fieldsOf(kinds...) {
			fields[i] = row.Fields[i]
		}
		return fields
	}
	c.cellTypes = row.Types
	identity := only(kindSubject, kindReportDate, kindDeclareDate, kindDeclareTime, kindKnownBy, kindReportType)
	if c.Assemble(row.Line, identity, &rec) == nil && (!rec.NoReport || rec.Empty) {
		return place, false
	}
	if c.Assemble(row.Line, only(kindSubject, kindReportDate), &rec) == nil && (!rec.NoReport || rec.Empty) {
		return Place{rec.Report.Subject, protocol.At(rec.Report.ReportDate)}, true
	}
	c.begin()
	if c.fill(row.Line, only(kindSubject)) != nil {
		return place, false
	}
	place.Subject = c.report.Subject
	if place.Subject == "" {
		place.Subject = c.constantKey
	}
	return place, place.Subject != ""
}
