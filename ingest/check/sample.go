package check

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bounds of samples.
const (
	maxLeads        = 16 // subjects that are remembered for each reason
	writtenSubjects = 64
	tableSubjects   = 256
	splitSubjects   = 32      // with a split that can be judged
	writtenValues   = 1 << 18 // that one scan reads
	tableValues     = 1 << 22
)

// sample chooses the subjects of an automatic check.
type sample struct {
	leads
	wholeTable bool // it also has subjects that were not written
}

// pick is what a rule needs from a sample.
type pick struct {
	first  []string // subjects that are likely to have evidence
	search bool     // evidence is rare, so any subject of the table may be read
}

func (s *sample) values() int {
	if s.wholeTable {
		return tableValues
	}
	return writtenValues
}

// subjects returns distinct keys in the order in which they should be read.
func (s *sample) subjects(ctx context.Context, source Source, table string, p pick) ([]string, error) {
	keys := slices.Concat(p.first, s.spread)
	if s.wholeTable || p.search {
		listed, err := listKeys(ctx, source, &protocol.ListSubjects{Table: table, MinReports: 1, Limit: protocol.MaxLimit})
		if err != nil {
			return nil, err
		}
		slices.SortFunc(listed, shuffled)
		if !p.search {
			listed = listed[:min(len(listed), tableSubjects)]
		}
		keys = append(keys, listed...)
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(keys, func(key string) bool {
		repeated := seen[key]
		seen[key] = true
		return repeated
	}), nil
}

// shuffled orders keys by a fixed hash, so that a sample spans all markets and is repeatable.
func shuffled(a, b string) int { return cmp.Compare(hash(a), hash(b)) }

func hash(key string) (h uint64) {
	for i := range len(key) {
		h = (h ^ h>>32 ^ uint64(key[i])) * 0x9e3779b97f4a7c15
	}
	return h
}

// Written remembers where the reports of an import or a copy may contradict the catalog. Its memory
// depends only on the number of columns. The zero value is ready, and is safe for concurrent use.
type Written struct {
	mu    sync.Mutex
	leads leads
}

type leads struct {
	from, to     int64    // report dates
	spread       []string // the first subjects in shuffled order
	empty, timed []string // subjects with a row without values, and with a time of day
	// unlabeled is true if a report lacks the label of a quarter.
	unlabeled bool
	// columns has, for each written column, subjects with a value that would be a large split.
	// The catalog may name the column of ratios only after the rows are written.
	columns map[string][]string
}

// Add notes a batch of reports, and keeps no reference to it.
func (w *Written) Add(put *protocol.Put) {
	if len(put.Reports) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	l := &w.leads
	if l.columns == nil {
		l.columns, l.from, l.to = map[string][]string{}, protocol.MaxTime, protocol.MinTime
	}
	for n := range put.Reports {
		r := &put.Reports[n]
		l.from, l.to = min(l.from, r.ReportDate), max(l.to, r.ReportDate)
		l.unlabeled = l.unlabeled || spanname.Quarter(r.Period) == 0
		if n == 0 || r.Subject != put.Reports[n-1].Subject {
			l.offer(r.Subject)
		}
		if r.ReportDate%protocol.SecondsPerDay != 0 {
			l.timed = remember(l.timed, r.Subject)
		}
		if !slices.ContainsFunc(r.Values, func(v float64) bool { return !protocol.IsMissing(v) }) {
			l.empty = remember(l.empty, r.Subject)
		}
	}
	for column, id := range put.IDs {
		keys := l.columns[id]
		for n := 0; n < len(put.Reports) && len(keys) < maxLeads; n++ {
			if r := &put.Reports[n]; column < len(r.Values) && isLarge(r.Values[column]) {
				keys = remember(keys, r.Subject)
			}
		}
		l.columns[id] = keys
	}
}

// Scope returns the sampled subjects, and all indicators and dates that were written. It has no
// subjects if nothing was written.
func (w *Written) Scope() Scope {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := &w.leads
	return Scope{Subjects: slices.Clone(l.spread), IDs: slices.Sorted(maps.Keys(l.columns)),
		Range: protocol.Range{From: protocol.At(l.from), To: protocol.At(l.to)}}
}

// take returns the leads, and forgets them.
func (w *Written) take() (l leads) {
	w.mu.Lock()
	defer w.mu.Unlock()
	l, w.leads = w.leads, leads{}
	return l
}

func (l *leads) offer(key string) {
	if len(l.spread) == writtenSubjects && shuffled(key, l.spread[writtenSubjects-1]) >= 0 {
		return
	}
	if at, known := slices.BinarySearchFunc(l.spread, key, shuffled); !known {
		l.spread = slices.Insert(l.spread[:min(len(l.spread), writtenSubjects-1)], at, strings.Clone(key))
	}
}

func remember(keys []string, key string) []string {
	if n := len(keys); n == maxLeads || n > 0 && keys[n-1] == key || slices.Contains(keys, key) {
		return keys
	}
	return append(keys, strings.Clone(key))
}
