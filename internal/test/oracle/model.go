package oracle

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Model is one Kamaitachi, as simple as it can be said. It is not safe for concurrent use. Results
// that it fills borrow subjects from it; those are replaced, never changed, so that an answer stays
// what it was.
type Model struct {
	// Mistake is a rule of screens that the model breaks on purpose (screen.Mistakes,
	// MistakesAsOf), or "".
	Mistake string
	// Now is the time of queries that name none; not given = that of the machine.
	Now      protocol.Instant
	rounding *Rounding
	// Purpose says for which kind of query the model computes its screens.
	Purpose Purpose
	// InFormula is true if the columns of a screen stand for stored formulas.
	InFormula bool
	// Shares makes the rows of a history adjusted; it may be nil.
	Shares *Shares

	strict   bool // The current write is strict, or a dry run.
	previews bool

	applied        uint64
	catalogVersion uint64
	tables         []protocol.Table             // by number
	subjects       map[string]*protocol.Subject // as they are from the beginning
	dated          map[string][]dated           // by subject, in the order in which they came
	series         map[seriesKey]*series
	imports        []*imported     // that are remembered, oldest first
	feeds          []protocol.Feed // by name; replaced, never changed
}

// seriesKey names the reports of one subject in one table.
type seriesKey struct {
	table   uint32
	subject string
}

// series is all reports of one subject in one table, in the order in which their identities were
// first written. A subject without reports in a table has no series there.
type series struct {
	reports []protocol.Report
	stamp   protocol.Stamp
}

// New returns a model without tables, subjects and reports.
func New() *Model {
	return &Model{subjects: map[string]*protocol.Subject{}, dated: map[string][]dated{}, series: map[seriesKey]*series{}}
}

// Applied returns the greatest index that was given to Apply.
func (m *Model) Applied() uint64 { return m.applied }

// tableNamed finds a table by "" (table 1), number or name (decision 6), or returns nil.
func (m *Model) tableNamed(ref string) *protocol.Table {
	if ref == "" {
		ref = "1"
	}
	for i := range m.tables {
		t := &m.tables[i]
		if t.Name == ref || strconv.FormatUint(uint64(t.Number), 10) == ref {
			return t
		}
	}
	return nil
}

// columnNamed finds an indicator of the table by id or code, or returns -1. One that was deleted
// has no name.
func columnNamed(t *protocol.Table, name string) int {
	return slices.IndexFunc(t.Indicators, func(ind protocol.Indicator) bool {
		return name != "" && !ind.Retired && (ind.ID == name || ind.Code == name)
	})
}

// reportsOf returns the reports of a subject in a table as queries see them, in no order that means
// anything. They belong to the model.
func (m *Model) reportsOf(t *protocol.Table, subject string) []protocol.Report {
	if s := m.series[seriesKey{t.Number, subject}]; s != nil {
		return inheriting(t, s.reports)
	}
	return nil
}

// subjectsWhere returns the keys of the subjects that keep accepts as they are at a time, in byte
// order (rule 9).
func (m *Model) subjectsWhere(at int64, keep func(*protocol.Subject) bool) []string {
	var keys []string
	for key := range m.subjects {
		if keep(m.subject(key, at)) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// subjectsOfTopic returns the keys of a topic's visible subjects at a time.
func (m *Model) subjectsOfTopic(topic string, at int64) []string {
	return m.visibleWhere(at, func(s *protocol.Subject) bool { return slices.Contains(s.Topics, topic) })
}

// distinct returns the list with repetitions counted once, first place kept (rule 7).
func distinct(list []string) []string {
	var out []string
	for _, s := range list {
		if !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

// cloneAll copies strings and the slice that holds them: what comes in with a write or query is
// only lent.
func cloneAll(list []string) []string {
	var out []string
	for _, s := range list {
		out = append(out, strings.Clone(s))
	}
	return out
}
