package pipeline

import (
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A retention counts from the newest report of the whole table. So a row that is dated far ahead
// would drop the history of all subjects, or make the cluster reject its write. Such a row is a bad
// row instead, until a comparison finds that its date has come near.

// leadLimit is what the retention of a table means for the dates of its rows.
type leadLimit struct {
	keep string
	days int64 // A row may be this far ahead of today in UTC.
}

// noteRetention gives all plans of the feed the limit of a table's present retention. Splits and
// dividends are announced ahead, but bars, which quotes complete, are not.
func (m *Mapper) noteRetention(t *protocol.Table) {
	keep, err := protocol.ParseRetention(t.Keep)
	if err != nil || keep.N == 0 {
		m.lead.Store(nil)
		return
	}
	days := int64(1)
	if m.o.Stage == nil {
		kept := -keep.Cutoff(0) / protocol.SecondsPerDay
		days = max(days, min(kept/2, int64(t.Cadence.MaxStep())))
	}
	m.lead.Store(&leadLimit{t.Keep, days})
}

// checkLead returns the *dataset.RowError of a converted row that is dated too far ahead.
func (p *Plan) checkLead(row *dataset.Row, rec *dataset.Record) error {
	limit, date := p.lead.Load(), rec.Report.ReportDate
	if limit == nil || rec.NoReport || protocol.DayStart(date) <= time.Now().Unix()+limit.days*protocol.SecondsPerDay {
		return nil
	}
	reason := fmt.Errorf("the date %s is so far ahead that keep = %s would drop the reports of other subjects", times.Format(date), limit.keep)
	return &dataset.RowError{Line: row.Line, Reason: reason}
}
