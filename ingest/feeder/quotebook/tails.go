package quotebook

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bounds of a query for tails.
const (
	firstTailReports = 4 // of each subject: a few quotes and a bar
	maxTailReports   = 4096
)

// storedTails caches the ends of the stored series, by subject.
type storedTails struct {
	stage *Stage
	table string
	tails map[string]*quotes.Tail

	// today returns the present day of a subject. If it is nil, bars of the future count too.
	today func(key string) int64
}

// load reads the tails that are missing, or that are too short for the removal of some bars. needed
// has the dates of those bars, by subject.
func (s *storedTails) load(ctx context.Context, needed map[string]map[int64]bool) error {
	for limit := firstTailReports; ; limit *= 8 {
		var keys []string
		for key, removed := range needed {
			t := s.tails[key]
			if t != nil && s.today != nil {
				t.Today = protocol.At(s.today(key))
			}
			if t == nil || !t.Survives(removed) {
				keys = append(keys, strings.Clone(key))
			}
		}
		if len(keys) == 0 {
			return nil
		}
		for some := range slices.Chunk(keys, max(1, maxTailReports/limit)) {
			if err := s.read(ctx, some, limit); err != nil {
				return err
			}
		}
	}
}

// read replaces the tails of some subjects by at least limit reports, if they have as many.
func (s *storedTails) read(ctx context.Context, keys []string, limit int) error {
	view := protocol.View{Table: s.table, With: protocol.WithReports}
	for _, c := range s.stage.columns {
		view.IDs = append(view.IDs, c.Indicator)
	}
	for _, key := range keys {
		s.tails[key] = &quotes.Tail{Whole: true}
	}
	if limit <= protocol.MaxRecentLimit {
		var r protocol.Result
		switch err := s.stage.feed.Record.Recent(ctx, &protocol.Recent{View: view, Subjects: keys, Limit: limit}, &r); {
		case err == nil && len(r.Renamed) > 0: // The query below leaves out the former keys.
		case err == nil:
			for key, n := range s.add(&r) {
				s.tails[key].Whole = n < limit
			}
			return nil
		case !errors.Is(err, protocol.ErrTooLarge):
			return err
		}
	}
	all := protocol.Range{From: protocol.At(protocol.MinTime), To: protocol.At(protocol.MaxTime)}
	return importer.EachStored(ctx, s.stage.feed.Record.Reports, protocol.Period{View: view, Subjects: keys, Range: all},
		func(r *protocol.Result) { s.add(r) })
}

// add adds stored reports to their tails, and counts them by subject.
func (s *storedTails) add(r *protocol.Result) map[string]int {
	counts, values := map[string]int{}, make([]float64, len(s.stage.columns))
	for i := len(r.Heads) - 1; i >= 0; i-- { // oldest first
		for column := range values {
			values[column] = r.Value(i, column)
		}
		key := r.Subjects[i].Key
		s.tails[key].Add(r.Heads[i].ReportDate, values)
		counts[key]++
	}
	return counts
}
