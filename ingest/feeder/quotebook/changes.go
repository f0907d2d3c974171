package quotebook

import (
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
)

// truncatedQuotes is the quote of the change that deletes all rows of the source's quotes.
var truncatedQuotes = &quotes.Row{}

// quoteChange returns the change that gives an ID a row of quotes.
func quoteChange(id string, row quotes.Row) pipeline.Change { return pipeline.StageChange(id, &row) }

// quoteOf returns the row of such a change; nil for any other change.
func quoteOf(c *pipeline.Change) *quotes.Row {
	row, _ := c.Staged().(*quotes.Row)
	return row
}

// Sink adds the changed rows of quotes to the batch of their bars.
type Sink struct {
	plan *Plan
	rows pipeline.StageRows
}

// Sink returns the sink of a batch.
func (p *Plan) Sink(b *pipeline.Batch) Sink { return Sink{p, b.StageRows()} }

// Remove notes that a row is gone. Its report stays.
func (s Sink) Remove(row *dataset.Row, version uint64) {
	id, _ := s.plan.idOf(row) // a bad row is known by its cell
	s.rows.Remove(quoteChange(id, quotes.Row{}), version)
}

// Put adds a row. A bad row degrades the feed, and never stops it: the next quote replaces the row.
func (s Sink) Put(row *dataset.Row, version uint64) error {
	s.rows.Put(quoteChange(s.plan.convert(row)), version)
	return nil
}

// Truncate notes that all rows are gone. Their reports stay.
func (s Sink) Truncate() { s.rows.Reset(pipeline.StageChange("", truncatedQuotes)) }
