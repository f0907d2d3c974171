package notices

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countTypes counts the report types that are combined or compared.
func countTypes(a *Audit, use *expr.Usage, t *tableFindings) {
	d, names := a.reader.Table(use.Table), a.reader.Root.Types()
	if use.Quarters != "" {
		countUndeclared(a, use, t)
	}
	if len(names) < 2 || use.Compared == expr.Returned || d.Filter.Types != nil {
		return
	}
	t.types = map[string]int{}
	for typ, n := range a.typeCounts(d, use.Compared) {
		if n > 0 {
			t.types[names[typ]] = n
		}
	}
	if t.returnedRivals = a.Grouped; !a.Grouped && oneKind(a, use, t) {
		n, _ := rivals(a, d, expr.Returned)
		t.returnedRivals = n > 0
	}
}

// oneKind reports whether the counted types raise no notice by themselves.
func oneKind(a *Audit, use *expr.Usage, t *tableFindings) bool {
	groups, _ := typeGroups(a, a.reader.Table(use.Table).Rules(), t.types)
	return t.alternating == 0 && len(groups) < 2
}

// typeGroup is the report types that belong together, and how many reports have one of them.
type typeGroup struct {
	typ   uint32 // of those that occur, the first by name
	count int
}

// typeGroups sums the counts of report types that belong together, and returns the total too.
func typeGroups(a *Audit, rules *pit.Rules, counts map[string]int) (groups []typeGroup, total int) {
	inSeries := -1 // the group of the table's series
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		typ, known := a.reader.Root.FindType(name)
		if !known { // all shards know all report types
			a.reader.Fail(partial.ErrMalformed)
			continue
		}
		total += counts[name]
		if _, ok := rules.Months(typ); ok && inSeries >= 0 {
			groups[inSeries].count += counts[name]
			continue
		} else if ok {
			inSeries = len(groups)
		}
		groups = append(groups, typeGroup{typ, counts[name]})
	}
	return groups, total
}

// mixedTypes finds reports of unrelated types that are compared, or of which one was chosen by its
// name.
func mixedTypes(a *Audit, use *expr.Usage, t *tableFindings) protocol.Notice {
	d := a.reader.Table(use.Table)
	if t.alternating > 0 {
		return noSeries(a, d, use, t)
	}
	if len(t.types) < 2 {
		return rivalTypes(a, d, t)
	}
	rules := d.Rules()
	groups, all := typeGroups(a, rules, t.types)
	if len(groups) < 2 {
		return rivalTypes(a, d, t)
	}
	slices.SortFunc(groups, func(x, y typeGroup) int {
		return cmp.Or(cmp.Compare(y.count, x.count), cmp.Compare(a.reader.Root.Types()[x.typ], a.reader.Root.Types()[y.typ]))
	})
	others := all - groups[0].count
	return notice(protocol.NoticeMixedTypes, others, "the reports%s of %s have a different type, such as %q, from those of the other %d; %s",
		a.inTable(d.Slot), subjects(others), a.reader.Root.Types()[groups[1].typ], groups[0].count, typesRemedy(a, d, rules.SeriesOf(groups[0].typ)...))
}

// typesRemedy returns how to make a query read only some report types of a table.
func typesRemedy(a *Audit, d *pit.Table, types ...uint32) string {
	names := make([]string, len(types))
	for i, typ := range types {
		names[i] = a.reader.Root.Types()[typ]
	}
	if d.Slot == a.reader.Own() {
		return fmt.Sprintf("set report_types to %q", strings.Join(names, ","))
	}
	return fmt.Sprintf("make %q the default report types of that table", strings.Join(names, ","))
}

// countRivals reads the series of every compared subject, so only if a returned one has a rival.
// A shard of a panel cannot know whether another shard has returned such a subject.
func countRivals(a *Audit, use *expr.Usage, t *tableFindings) {
	if (t.returnedRivals || a.Panel && use.Compared > expr.Matches && len(t.types) > 0) && oneKind(a, use, t) {
		t.rivals, t.rivalExample = rivals(a, a.reader.Table(use.Table), use.Compared)
	}
}

// rivals counts the current reports that were chosen over one of an unrelated type with the same
// date.
func rivals(a *Audit, d *pit.Table, scope expr.Scope) (n int, example string) {
	if !a.hasFact(d, rivalFact, scope) {
		return rivalsAmong(a, d, a.Current(d.Slot, scope))
	}
	affected := a.having(d, rivalFact, scope)
	if n = affected.count(); n > 0 {
		_, example = rivalsAmong(a, d, d.AppendCurrent(nil, []uint32{affected.first(a.reader.Root)}))
	}
	return n, example
}

// rivalsAmong is rivals for a list of current reports.
func rivalsAmong(a *Audit, d *pit.Table, reports []pit.Current) (n int, example string) {
	for _, c := range reports {
		hasRival := func(of series.Cursor) bool {
			_, ok := rivalOf(d, of, c)
			return ok
		}
		if a.Panel && !a.holds(factRival, d, c.Number, hasRival) {
			continue
		}
		d.WithSeries(c.Number, func(of series.Cursor) {
			if rival, ok := rivalOf(d, of, c); ok {
				if key := a.reader.Root.Key(c.Number); example == "" || key < example {
					example = key + "\x00" + a.reader.Root.Types()[c.Type()] + "\x00" + a.reader.Root.Types()[rival]
				}
				n++
			}
		})
	}
	return n, example
}

// rivalOf returns a report type that is unrelated to that of a subject's current report, and has a
// visible report of the same date.
func rivalOf(d *pit.Table, of series.Cursor, c pit.Current) (rival uint32, ok bool) {
	first, chosen := d.CurrentPosition(of, c.Number), c.Type()
	for row := first; row >= 0 && row < of.Len() && of.Date(row) == of.Date(first); row = of.After(row, &d.Filter) {
		if r := of.Report(row); d.Filter.Passes(r) && !d.Rules().OneSeries(r.Type(), chosen) {
			return r.Type(), true
		}
	}
	return 0, false
}

// rivalTypes finds current reports that were chosen over one of an unrelated type with the same
// date.
func rivalTypes(a *Audit, d *pit.Table, t *tableFindings) protocol.Notice {
	_, types, _ := strings.Cut(t.rivalExample, "\x00")
	chosen, other, _ := strings.Cut(types, "\x00")
	rival, known := a.reader.Root.FindType(other)
	if t.rivals == 0 || !t.returnedRivals || !known {
		return protocol.Notice{}
	}
	return notice(protocol.NoticeMixedTypes, t.rivals, "for %s, one of several report types of the same date%s was chosen, such as %q over %q; %s, or the other type",
		subjects(t.rivals), a.inTable(d.Slot), chosen, other, typesRemedy(a, d, d.Rules().SeriesOf(rival)...))
}
