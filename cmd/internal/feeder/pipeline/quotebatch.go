package pipeline

import (
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// truncatedQuotes is the quote of the change that deletes all rows of the source's quotes.
var truncatedQuotes = &quotes.Row{}

// quoteChange returns the change that gives an ID a row of quotes.
func quoteChange(id string, row quotes.Row) Change {
	return Change{report: protocol.Report{Subject: id}, quote: &row}
}

// QuoteBatch adds the changed rows of quotes to the batch of their bars.
type QuoteBatch struct {
	plan *QuotePlan
	open *transaction
}

// Quotes returns the part of the batch that takes quotes.
func (b *Batch) Quotes() QuoteBatch { return QuoteBatch{b.session.Quotes.QuotePlan, &b.quoted} }

// Remove notes that a row is gone. Its report stays.
func (q QuoteBatch) Remove(row *dataset.Row, version uint64) {
	id, _ := q.plan.idOf(row) // a bad row is known by its cell
	c := quoteChange(id, quotes.Row{})
	c.removes = true
	q.open.remove(c, version)
}

// Put adds a row. A bad row degrades the feed, and never stops it: the next quote replaces the row.
func (q QuoteBatch) Put(row *dataset.Row, version uint64) error {
	c := quoteChange(q.plan.convert(row))
	c.report.Values = q.plan.blank // so that it has the size of its report
	q.open.put(c, version)
	return nil
}

// Truncate notes that all rows are gone. Their reports stay.
func (q QuoteBatch) Truncate() { *q.open = transaction{described: []Change{{quote: truncatedQuotes}}} }
