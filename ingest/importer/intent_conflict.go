package importer

import (
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ConflictError is ErrAmbiguous for rows that have the identity of one report, and differ.
type ConflictError struct {
	// Report has that identity, and no values.
	Report protocol.Report
	// Lines are those of two such rows; 0 = unknown. An import remembers no lines, so a caller that
	// can read the source again sets them with dataset.ConflictingLines.
	Lines [2]int64
}

func newConflict(r *protocol.Report, line int64) *ConflictError {
	identity := protocol.Report{Subject: strings.Clone(r.Subject), ReportDate: r.ReportDate, Type: strings.Clone(r.Type), DeclareDate: r.DeclareDate}
	return &ConflictError{Report: identity, Lines: [2]int64{0, line}}
}

// Error names the rows and the remedies.
func (c *ConflictError) Error() string {
	rows := "two rows"
	if c.Lines[0] != 0 {
		rows = fmt.Sprintf("line %d and line %d", c.Lines[0], c.Lines[1])
	} else if c.Lines[1] != 0 {
		rows = fmt.Sprintf("line %d and another line", c.Lines[1])
	}
	return fmt.Sprintf("%v: %s give different values to one report (%s); if they are different reports, name the column that tells them "+
		"apart with -report-type, -declare-date or -subject 'A + B'; if the later row corrects the earlier, add -duplicates last",
		ErrAmbiguous, rows, IdentityText(&c.Report))
}

// Unwrap returns ErrAmbiguous.
func (c *ConflictError) Unwrap() error { return ErrAmbiguous }

// rejectsConflicts reports whether rows of one report must be equal. The options may lack an
// Intent.
func (o *Options) rejectsConflicts() bool {
	return o.Intent != nil && !o.Intent.Stream && o.Mapping.Form().Duplicates != dataset.DuplicatesLast
}

// supersede handles a row that differs from an earlier row of its report.
func (i *importer) supersede(r *protocol.Report, line int64, flags rowFlags) error {
	switch {
	case i.judge != nil && i.judge.form.Duplicates == dataset.DuplicatesLast:
	case i.judge != nil && flags&rowMoved != 0:
		return ambiguous("line %d: %s has several times that fall on another day in UTC, and would become one report; to keep the "+
			"latest time of each day, use a table with a market zone (-market-zone); to keep all times, on their UTC days, add -days utc",
			line, r.Subject)
	case i.o.rejectsConflicts() && flags&rowTimed == 0:
		return newConflict(r, line)
	case i.sum.FirstSuperseded == "":
		i.sum.FirstSuperseded = described(&dataset.Record{Line: line, Report: *r})
	}
	return nil
}
