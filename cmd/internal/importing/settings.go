package importing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// An export describes its table. A new table gets those settings from the importer. This file
// handles a table that exists, as the built-in one does on every node.

// describe records what a file says of its table, before its rows are written.
func (f *fileDefinitions) describe(ctx context.Context, d destination.Target, o *importer.Options) error {
	if f.described = o.About; o.About == nil || o.Table.Number == 0 {
		return nil
	}
	var limits importer.Limits
	var list protocol.SubjectList
	if err := d.Limit(ctx, &limits); err != nil {
		return err
	}
	err := limits.Subjects(ctx, &protocol.ListSubjects{Table: o.Table.Name, MinReports: 1, Limit: 1}, &list)
	if f.wasEmpty = err == nil && len(list.Subjects) == 0; isRejection(err) {
		return nil // settle then names the settings instead of applying them
	}
	return err
}

// setting is one setting of a table or of an indicator, as catalog set names it.
type setting struct {
	name, value string
	unset       bool
	write       protocol.Table // that gives a table this value
}

func settingsOf(t *protocol.Table) (all []setting) {
	add := func(name, value, absent string, write protocol.Table) {
		all = append(all, setting{name, cmp.Or(value, absent), value == "", write})
	}
	add("default report type", t.DefaultReportType, protocol.DefaultReportType, protocol.Table{})
	for _, s := range schema.Settings {
		if !s.NamesTable {
			var write protocol.Table
			s.Copy(&write, t)
			add("-"+s.Flag(), s.Of(t).Text(), s.Default(), write)
		}
	}
	for in := range destination.Indicators(t) {
		kind := in.Kind.String()
		if in.PerShare {
			kind += ",per_share"
		} else if in.Shares {
			kind += ",shares"
		}
		add("the kind of "+in.ID, strings.TrimPrefix(kind, ","), "none",
			protocol.Table{Indicators: []protocol.Indicator{{ID: in.ID, Kind: in.Kind, PerShare: in.PerShare, Shares: in.Shares}}})
	}
	return all
}

// settle gives a table that had no reports the described settings that it has left open, and names
// every other one that differs. It returns the resulting catalog.
func (f *fileDefinitions) settle(ctx context.Context, report Messages, d Definer, path string, tables []*protocol.Table, at int) ([]*protocol.Table, error) {
	if f.described == nil {
		return tables, nil
	}
	warnOfKeptTexts(report, path, f.described, tables[at])
	name, have := tables[at].Name, settingsOf(tables[at])
	described := *f.described
	described.Splits = byname.StoredSplits(tables, described.Splits)
	for _, want := range settingsOf(&described) {
		i := slices.IndexFunc(have, func(h setting) bool { return h.name == want.name })
		if i < 0 || have[i].value == want.value {
			continue
		}
		reason := ""
		if want.write.Name = name; f.wasEmpty && have[i].unset {
			w := &protocol.PutTables{Tables: []protocol.Table{want.write}}
			grown, err := destination.GrowTables(tables, w)
			if err == nil {
				err = d.PutTables(ctx, w)
			}
			if err == nil {
				tables = grown
				report.Infof(path, "table %s: set %s to %q", name, want.name, want.value)
				continue
			}
			if !isRejection(err) {
				return nil, fmt.Errorf("the rows are imported, but not the table's settings: %w", err)
			}
			reason = fmt.Sprintf(" (%v)", err)
		}
		report.Warnf(path, "%s is %q in the file, but %q in table %s%s; see kamaitachi catalog set", want.name, want.value,
			have[i].value, name, reason)
	}
	return tables, f.settleCalendars(ctx, report, d, path, tables[at])
}

// settleCalendars is settle for the calendars of a table.
func (f *fileDefinitions) settleCalendars(ctx context.Context, report Messages, d Definer, path string, t *protocol.Table) error {
	want := f.described.Calendars
	isMissing := func(c protocol.Calendar) bool { return !slices.ContainsFunc(t.Calendars, c.Equal) }
	if !slices.ContainsFunc(want, isMissing) {
		return nil
	}
	reason := ""
	if f.wasEmpty && len(t.Calendars) == 0 {
		err := d.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{{Name: t.Name, Calendars: want}}})
		if err == nil {
			report.Infof(path, "table %s: set its calendars", t.Name)
			return nil
		}
		if !isRejection(err) {
			return fmt.Errorf("the rows are imported, but not the table's calendars: %w", err)
		}
		reason = fmt.Sprintf(" (%v)", err)
	}
	report.Warnf(path, "the calendars in the file differ from those of table %s%s; copy them with kamaitachi catalog dump and apply", t.Name, reason)
	return nil
}
