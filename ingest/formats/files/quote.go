package files

import (
	"fmt"
	"time"
)

// A quoted cell may span lines, so only time shows that its closing quotation mark is missing.
const (
	quotePatience     = 10 * time.Second
	quotedRowPatience = time.Second // if a line in the cell looks like a row
)

// openQuote is the last CSV record whose reader has needed a further line within a quoted cell.
type openQuote struct {
	line      int64
	since     time.Time
	waiting   bool // the reader still needs that line
	holdsRows bool
	warned    bool
}

// AwaitQuote implements dataset.Sampled.
func (f *file) AwaitQuote(line int64, holdsRow bool) {
	if f.pipe == nil {
		return
	}
	q := &f.pipe.quote
	if line != 0 && line != q.line {
		*q = openQuote{line: line, since: time.Now()}
	}
	q.waiting, q.holdsRows = line != 0, q.holdsRows || holdsRow
}

// overdue returns a channel that delivers when the warning is due; nil = none will be.
func (o *openQuote) overdue() <-chan time.Time {
	switch {
	case !o.waiting || o.warned:
		return nil
	case o.holdsRows:
		return time.After(quotedRowPatience - time.Since(o.since))
	}
	return time.After(quotePatience - time.Since(o.since))
}

func (o *openQuote) warning() string {
	return fmt.Sprintf("line %d has a quotation mark that is not closed yet, so neither it nor later lines are written; if that is a "+
		"mistake, end the input and send it again from the corrected line", o.line)
}
