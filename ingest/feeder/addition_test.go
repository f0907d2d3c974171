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
