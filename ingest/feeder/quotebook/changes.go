package quotebook

import (
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
)

// quoteEdit is what a change does to the source's quotes.
type quoteEdit struct {
	quotes.Row
	truncates bool // It deletes all rows.
	commit    Commit
}

// quoteChange returns the change by which a poll or a review gives an ID a row of quotes.
func quoteChange(id string, row quotes.Row) pipeline.Change {
	return pipeline.StageChange(id, &quoteEdit{Row: row})
}

// quoteOf returns the edit of a change of quotes; nil for any other change.
func quoteOf(c *pipeline.Change) *quoteEdit {
	edit, _ := c.Staged().(*quoteEdit)
	return edit
}

// Sink adds the changed rows of quotes to the batch of their bars.
type Sink struct {
	plan   *Plan
	rows   pipeline.StageRows
	commit *Commit
}

// Sink returns the sink of a batch. The caller keeps the transaction of the rows in commit.
func (p *Plan) Sink(b *pipeline.Batch, commit *Commit) Sink { return Sink{p, b.StageRows(), commit} }

// Remove notes that a row is gone. Its report stays.
func (s Sink) Remove(row *dataset.Row, version uint64) {
	id, _ := s.plan.idOf(row) // a bad row is known by its cell
	s.rows.Remove(pipeline.StageChange(id, &quoteEdit{commit: *s.commit}), version)
}

// Put adds a row. A bad row degrades the feed, and never stops it: the next quote replaces the row.
func (s Sink) Put(row *dataset.Row, version uint64) error {
	id, quote := s.plan.convert(row)
	s.rows.Put(pipeline.StageChange(id, &quoteEdit{Row: quote, commit: *s.commit}), version)
	return nil
}

// Truncate notes that all rows are gone. Their reports stay.
func (s Sink) Truncate() {
	s.rows.Reset(pipeline.StageChange("", &quoteEdit{truncates: true, commit: *s.commit}))
}
