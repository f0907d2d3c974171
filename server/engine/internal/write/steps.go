package write

import (
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Work is measured in reports. A step ends with the first subject that takes it to stepWork.
const (
	stepWork        = 1 << 13
	subjectWork     = 16 // of each series
	valuesPerReport = 16 // that count as one more report
	// undividedSteps is the work, in steps, up to which a write is not divided. Small writes so
	// keep the format that older releases read.
	undividedSteps = 4
)

func workOf(subjects, reports, values int) int {
	return subjects*subjectWork + reports + values/valuesPerReport
}

// LimitStep lowers the work of a step. It is for tests.
func (w *Writer) LimitStep(work int) { w.stepWork = work }

// Long reports whether a write of so much data is to be divided. It is safe for concurrent use.
func (w *Writer) Long(subjects, reports, values int) bool {
	return workOf(subjects, reports, values) > undividedSteps*w.stepWork
}

// step applies a record of package logstep. None needs a survey or has counts to sum. Examine takes
// effect after the commit (Writer.Examine).
func (d *draft) step(r *protocol.Remove) error {
	switch {
	case r.Kind == logstep.Assign:
		d.assign(r)
	case d.w.Since.Given:
		return errNotLoaded
	case r.Kind == logstep.Retire:
		return d.retire(r)
	case r.Kind == logstep.Purge:
		return d.failed(d.purge(r))
	}
	return nil
}

// tableRef returns the reference to the table of a number.
func tableRef(number uint32) string { return strconv.FormatUint(uint64(number), 10) }
