package feeder

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

const scanTime = 10 * time.Second

// slowScans is a large source. It counts the searches for values.
type slowScans struct {
	source.Source
	scans chan struct{}
}

func (s slowScans) CountFilled(ctx context.Context, r source.Relation, f source.Filled) (int64, error) {
	if f.Columns == nil { // Polls count all rows to find deletes.
		return s.Source.CountFilled(ctx, r, f)
	}
	s.scans <- struct{}{}
	if err := pause.For(ctx, scanTime); err != nil {
		return 0, err
	}
	return s.Source.CountFilled(ctx, r, f)
}

func TestQuotesContinueWhileANewColumnIsSearched(t *testing.T) {
	for name, seed := range map[string]int{"watermark": markedBars, "checksums": unmarkedBars} {
		runScript(t, name, seed, func(o *pipeline.Options) { o.Compare = time.Hour }, func(s *script) {
			scans := make(chan struct{}, 1000)
			s.wrapSource = func(origin source.Source) source.Source { return slowScans{origin, scans} }
			s.restart()
			s.wait(5 * time.Second)
			rows := slices.SortedFunc(maps.Values(s.rows[bars]), slices.Compare)
			for i := range rows {
				rows[i] = append(slices.Clone(rows[i]), "")
			}
			s.db.Set(bars, append(slices.Clone(reportColumns), sqldb.Column{Name: "added", Kind: sqldb.Decimal}), rows)
			s.wait(3 * time.Second)
			s.db.Set(latest, marketColumns[latest], [][]string{{"1", "1999-12-21 18:00:00+00", "5"}})
			s.wait(2 * time.Second)
			if s.hasQuotes("21"); len(scans) != 1 {
				s.t.Fatalf("%d searches have begun", len(scans))
			}
			s.wait(scanTime)
			s.staysCurrent(10 * time.Minute)
			if len(scans) > 3 {
				s.t.Errorf("%d searches in ten minutes", len(scans))
			}
		})
	}
}

// slowBars is a source whose bars take long to read.
type slowBars struct{ source.Source }

func (s slowBars) Read(ctx context.Context, r source.Relation, q source.Query) (*sqldb.Rows, error) {
	if r.Table == bars && !q.NoRows {
		if err := pause.For(ctx, 10*scanTime); err != nil {
			return nil, err
		}
	}
	return s.Source.Read(ctx, r, q)
}

func TestQuotesContinueDuringALaterCopy(t *testing.T) {
	for name, cause := range map[string]func(*script){
		"resume": func(s *script) { s.resume(false) },
		"another column of the quotes": func(s *script) {
			s.feeds[1].Quotes.Columns = "value, listing_id=number"
			s.restart()
		},
	} {
		runScript(t, name, unmarkedBars, nil, func(s *script) {
			s.wrapSource = func(origin source.Source) source.Source { return slowBars{origin} }
			s.restart()
			cause(s)
			s.wait(2 * scanTime)
			s.quoteAt("1", "21 12:00", "5")
			if s.hasQuotes("21"); s.feeders[0].feeds[1].Record.Known().Setup != "" {
				s.t.Fatal("no copy is running")
			}
		})
	}
}
