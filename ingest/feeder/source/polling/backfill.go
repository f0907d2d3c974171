package polling

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// A migration often fills its new column without touching the watermark. So for one interval of
// comparisons after a new column, the feed counts the old rows that have a value in it. Once that
// count has grown and come to rest, it compares all rows.

const (
	// maxBackfillColumns keeps a cursor within protocol.MaxCursorLen.
	maxBackfillColumns = 8
	// A count is followed by a pause of restPerBusy times its duration, and of at least the age of
	// the columns divided by agePerRest.
	restPerBusy = 20
	agePerRest  = 4
)

// backfill looks for such values beside the polls.
type backfill struct {
	counting sync.WaitGroup
	result   chan rowCount // of the running count; nil = none is running
	due      time.Time     // of the next count

	last, compared int64 // the last count, and the count that the table is known to have
}

type rowCount struct {
	rows int64
	took time.Duration
	err  error
}

// expect notes new columns in the session's cursor. took is the duration of their first query.
func (b *backfill) expect(s *pipeline.Session, p *pipeline.Plan, a *pipeline.Addition, took time.Duration) {
	mark, err := strconv.ParseInt(s.Cursor.Position, 10, 64)
	if err != nil { // every poll compares all rows
		return
	}
	next := record.Backfill{Since: time.Now().Unix(), Mark: mark}
	if earlier := s.Cursor.Backfill; earlier != nil { // later rows may have got its values by polls
		next.Mark = min(mark, earlier.Mark)
	}
	for _, field := range slices.Concat(a.Fields, awaitedFields(s.Cursor.Backfill, a.Before)) {
		if len(next.Columns) < maxBackfillColumns {
			next.Columns = append(next.Columns, slices.Index(p.Mapped, field))
		}
	}
	s.Cursor.Backfill, b.due = &next, time.Now().Add(restPerBusy*took)
}

// awaitedFields returns the fields of a plan that a cursor's Backfill names.
func awaitedFields(stored *record.Backfill, p *pipeline.Plan) (fields []int) {
	for i, field := range p.Mapped {
		if stored != nil && slices.Contains(stored.Columns, i) {
			fields = append(fields, field)
		}
	}
	return fields
}

// isComplete starts a count if one is due, and reports whether the counts so far have found a
// backfill that has ended. The caller must then compare all rows.
func (b *backfill) isComplete(ctx context.Context, s *pipeline.Session, p *pipeline.Plan, watermark sqldb.Column) (complete bool) {
	stored, f := s.Cursor.Backfill, s.Feed
	if stored == nil {
		return false
	}
	age, fields := time.Since(time.Unix(stored.Since, 0)).Abs(), awaitedFields(stored, p)
	if age > f.Compare || len(fields) == 0 {
		s.Cursor.Backfill = nil
		return false
	}
	select {
	case count := <-b.result:
		b.result, b.due = nil, time.Now().Add(max(restPerBusy*count.took, age/agePerRest))
		if count.err != nil {
			f.Log.Warn("cannot tell yet whether old rows have values in the new columns", "error", count.err)
			return false
		}
		if count.rows <= b.last {
			complete, b.compared = count.rows > b.compared, count.rows
		}
		b.last = count.rows
	default:
	}
	if account := columnsAccount(f); b.result == nil && !time.Now().Before(b.due) && account.Wait() == 0 {
		result := make(chan rowCount, 1)
		b.result = result
		filled := source.Filled{Columns: p.Names(fields), Except: &source.Mark{Column: watermark, From: stored.Mark + 1}}
		b.counting.Go(func() {
			began := time.Now()
			rows, err := f.Origin.CountFilled(sqldb.WithMeter(ctx, account.Charge), f.Relation(), filled)
			result <- rowCount{rows, time.Since(began), err}
		})
	}
	return complete
}
