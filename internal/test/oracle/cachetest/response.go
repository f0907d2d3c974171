package cachetest

import (
	"bytes"
	"fmt"
	"math"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// slidingTolerance is the relative error that a window may get by sliding from date to date. It
// applies only to the roundedColumn of queries at many dates. All else must have the same bits.
const slidingTolerance = 1e-12

// response is all that a node has responded to a request.
type response struct {
	err error
	// messages has one message for each date of a screen at many dates, and otherwise one in all.
	messages []protocol.Message
	// rounded holds the numbers that may differ by slidingTolerance. They are not in the messages.
	rounded []float64
}

// ask sends a request. A panic becomes an error, so that the failure names the request.
func ask(read Reader, request Request) (r response) {
	defer func() {
		if cause := recover(); cause != nil {
			r.err = protocol.Errorf(protocol.CodeInternal, "panic: %v\n%s", cause, debug.Stack())
		}
	}()
	switch request.Op {
	case protocol.OpBacktest:
		r.readDates(read, request)
	case protocol.OpPanel:
		r.readPanel(read, request)
	default:
		message := request.Op.Operation().Reply()
		r.messages = append(r.messages, message)
		r.err = read(request, message, nil)
	}
	return r
}

func (r *response) readDates(read Reader, request Request) {
	var reused protocol.ScreenResult
	r.err = read(request, &reused, func() error {
		date := new(protocol.ScreenResult)
		err := date.Decode(reused.AppendTo(nil))
		for i := range date.Columns {
			if column := &date.Columns[i]; column.Name == roundedColumn {
				r.rounded = append(r.rounded, column.Numbers...)
				column.Numbers = nil
			}
		}
		r.messages = append(r.messages, date)
		return err
	})
}

// readPanel joins the batches of a panel, since nodes may divide the rows differently. Keys of the
// joined batch has the subject of each row.
func (r *response) readPanel(read Reader, request Request) {
	var batch protocol.PanelBatch
	all := new(protocol.PanelBatch)
	r.messages = append(r.messages, all)
	r.err = read(request, &batch, func() error {
		if all.Columns == nil {
			all.Columns = make([]protocol.PanelValues, len(batch.Columns))
		}
		for _, key := range batch.Subjects {
			all.Keys = append(all.Keys, batch.Keys[key])
		}
		all.Times = append(all.Times, batch.Times...)
		all.Notices = slices.Clone(batch.Notices)
		for i, column := range batch.Columns {
			numbers := &all.Columns[i].Numbers
			if column.Name == roundedColumn {
				numbers = &r.rounded
			}
			*numbers = append(*numbers, column.Numbers...)
		}
		return nil
	})
}

// diff describes how r differs from want, or returns "" if it does not. An internal error always
// counts as a difference.
func (r *response) diff(want *response) string {
	if r.err != nil || want.err != nil {
		bothReject := r.err != nil && want.err != nil
		if bothReject && r.err.Error() == want.err.Error() && protocol.AsError(r.err).Code != protocol.CodeInternal {
			return ""
		}
		return fmt.Sprintf("the error is %v, and that of the reference is %v", r.err, want.err)
	}
	if len(r.messages) != len(want.messages) {
		return fmt.Sprintf("%d dates, want %d", len(r.messages), len(want.messages))
	}
	for i, message := range r.messages {
		if !bytes.Equal(message.AppendTo(nil), want.messages[i].AppendTo(nil)) {
			return fmt.Sprintf("message %d: %s", i, describeDifference(message, want.messages[i]))
		}
	}
	for i, x := range r.rounded {
		y := want.rounded[i]
		if math.IsNaN(x) != math.IsNaN(y) || math.Abs(x-y) > slidingTolerance*math.Abs(y) {
			return fmt.Sprintf("value %d of the column %s is %v, want %v", i, roundedColumn, x, y)
		}
	}
	return ""
}

// describeDifference shows where two unequal messages begin to differ.
func describeDifference(got, want protocol.Message) string {
	gotLines, wantLines := linesOf(got), linesOf(want)
	for i := range min(len(gotLines), len(wantLines)) {
		if gotLines[i] != wantLines[i] {
			return fmt.Sprintf("line %d\n got %.900s\nwant %.900s", i, gotLines[i], wantLines[i])
		}
	}
	return fmt.Sprintf("\n got %.900s\nwant %.900s", fmt.Sprintf("%+v", got), fmt.Sprintf("%+v", want))
}

// linesOf returns a line for the counts of a message, one for each row, and one for the notices.
func linesOf(message protocol.Message) (lines []string) {
	switch m := message.(type) {
	case *protocol.Result:
		lines = append(lines, fmt.Sprint(m.Rows(), " rows"))
		for row, subject := range m.Subjects {
			line := subject.Key
			for value := row; value < len(m.Values); value += m.Rows() {
				line += fmt.Sprint(" ", m.Values[value])
			}
			lines = append(lines, line)
		}
		return append(lines, fmt.Sprintf("%+v", m.Notices))
	case *protocol.ScreenResult:
		lines = append(lines, fmt.Sprint(m.Total, " matches of ", m.Universe, ", left out ", m.LeftOut))
		for row := range m.Rows {
			line := m.Rows[row].Subject
			for _, column := range m.Columns {
				if column.Numbers != nil {
					line += fmt.Sprint(" ", column.Numbers[row])
				}
			}
			lines = append(lines, line)
		}
		return append(lines, fmt.Sprintf("%+v", m.Notices))
	}
	return strings.SplitAfter(fmt.Sprintf("%+v", message), " ")
}
