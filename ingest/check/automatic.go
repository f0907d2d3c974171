package check

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// automaticTimeout bounds an automatic check, which may need a shard that the command did not.
const automaticTimeout = 10 * time.Second

// warningList collects the outcome of an automatic check.
type warningList struct {
	texts    []string
	commands []string // tables that share their split ratios have the same finding
}

func (w *warningList) add(found []Finding) {
	for _, f := range found {
		if !slices.Contains(w.commands, f.Command) {
			w.texts, w.commands = append(w.texts, f.String()), append(w.commands, f.Command)
		}
	}
}

// fail reports an error, unless a later check would fail too or the user has interrupted this one.
func (w *warningList) fail(table string, err error) {
	if err != nil && !unreadable(err) && !errors.Is(err, context.Canceled) {
		w.texts = append(w.texts, fmt.Sprintf("%v; try again with: kamaitachi check -table %s", err, shellword.Quote(table)))
	}
}

func (w *warningList) run(ctx context.Context, i *inquiry) []Finding {
	if len(i.Rules) == 0 {
		return nil
	}
	found, err := i.run(ctx)
	w.fail(i.table.Name, err)
	return found
}

// AfterWrite returns warnings about the table that got some reports, and about the tables whose
// split ratios were among them. It resets written.
func AfterWrite(ctx context.Context, source Source, table string, written *Written) []string {
	l := written.take()
	if len(l.spread) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, automaticTimeout)
	defer cancel()
	var w warningList
	catalog, err := source.Tables(ctx)
	if err != nil {
		w.fail(table, fmt.Errorf("table %s was not checked against the catalog: %w", table, err))
		return w.texts
	}
	for _, t := range catalog {
		i := inquiry{source: source, catalog: catalog, table: t, sample: &sample{leads: l}}
		i.Range = protocol.Range{From: protocol.At(protocol.DayStart(l.from)),
			To: protocol.At(min(protocol.DayStart(l.to)+protocol.SecondsPerDay-1, protocol.MaxTime))}
		if t.Name == table {
			i.Rules, i.IDs = []string{RuleKind, RuleAdjusted, RuleEmpty, RuleSameDay}, slices.Collect(maps.Keys(l.columns))
		}
		holder, id := tableref.Ratios(i.catalog, i.table.Splits)
		if _, wrote := l.columns[id]; wrote && holder != nil && holder.Name == table {
			i.Rules, i.IDs = append(i.Rules, RuleAdjusted, RuleFactor), nil
		}
		w.confirm(ctx, i, w.run(ctx, &i))
	}
	return w.texts
}

// confirm adds findings about written reports. A change of the catalog affects all subjects and
// dates, so it is suggested only if a sample of the whole table agrees.
func (w *warningList) confirm(ctx context.Context, i inquiry, found []Finding) {
	i.Scope, i.sample = Scope{IDs: i.IDs}, &sample{leads: i.sample.leads, wholeTable: true}
	for _, f := range found {
		if f.Indicator == "" {
			w.add([]Finding{f})
		} else {
			i.Rules = append(i.Rules, f.Rule)
		}
	}
	w.add(w.run(ctx, &i))
}

// AfterChange returns warnings about the claims in which a catalog differs from its predecessor.
func AfterChange(ctx context.Context, source Source, before, after []*protocol.Table) []string {
	ctx, cancel := context.WithTimeout(ctx, automaticTimeout)
	defer cancel()
	var w warningList
	for _, t := range after {
		old := &protocol.Table{Cadence: t.Cadence, Series: t.Series} // a new table has no reports
		if at := slices.IndexFunc(before, func(b *protocol.Table) bool { return b.Name == t.Name }); at >= 0 {
			old = before[at]
		}
		w.add(w.run(ctx, &inquiry{Scope: changed(old, t), source: source, catalog: after, table: t, sample: &sample{wholeTable: true}}))
	}
	return w.texts
}

// changed returns the rules and indicators whose claims differ between two versions of a table.
func changed(old, t *protocol.Table) (s Scope) {
	for at := range min(len(old.Indicators), len(t.Indicators)) { // a new indicator has no values
		was, in := &old.Indicators[at], &t.Indicators[at]
		if was.Kind != in.Kind {
			s.Rules, s.IDs = append(s.Rules, RuleKind), append(s.IDs, in.ID)
		}
		if was.PerShare != in.PerShare {
			s.Rules, s.IDs = append(s.Rules, RuleAdjusted, RuleFactor), append(s.IDs, in.ID)
		}
	}
	if old.Series != t.Series {
		s.Rules, s.IDs = append(s.Rules, RuleKind), nil
	}
	if old.Splits != t.Splits {
		s.Rules, s.IDs = append(s.Rules, RuleAdjusted, RuleFactor), nil
	}
	if old.Cadence != t.Cadence {
		s.Rules, s.IDs = ClaimRules, nil
	}
	return s
}
