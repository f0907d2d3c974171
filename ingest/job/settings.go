package job

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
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
	if err := d.Limit(ctx, &limits); err != nil {
		return err
	}
	hasReports, err := importer.Lister(limits.Subjects).HasReports(ctx, o.Table.Name)
	f.wasEmpty = err == nil && !hasReports
	if isRejection(err) {
		return nil // settle then names the settings instead of applying them
	}
	return err
}

// difference is a setting in which a table differs from its description in a file.
type difference struct {
	write   protocol.Table // It gives the table the described value.
	isUnset bool           // The table has no value of its own.

	change, problem, remedy string // These are the words of the messages.
}

// differences compares the settings, the kinds of indicators and the calendars of a table with
// their description.
func differences(described, t *protocol.Table) (all []difference) {
	compare := func(name, want, have, absent string, write protocol.Table) {
		isUnset := have == ""
		want, have = cmp.Or(want, absent), cmp.Or(have, absent)
		if want != have {
			all = append(all, difference{write: write, isUnset: isUnset, change: fmt.Sprintf("%s to %q", name, want),
				problem: fmt.Sprintf("%s is %q in the file, but %q in table %s", name, want, have, t.Name), remedy: "see kamaitachi catalog set"})
		}
	}
	compare("default report type", described.DefaultReportType, t.DefaultReportType, protocol.DefaultReportType, protocol.Table{})
	for _, s := range schema.Settings {
		if !s.NamesTable {
			var write protocol.Table
			s.Copy(&write, described)
			compare("-"+s.Flag(), s.Of(described).Text(), s.Of(t).Text(), s.Default(), write)
		}
	}
	for _, in := range described.Indicators {
		if at := slices.IndexFunc(t.Indicators, func(have protocol.Indicator) bool { return have.ID == in.ID && !have.Retired }); at >= 0 {
			write := protocol.Table{Indicators: []protocol.Indicator{{ID: in.ID, Kind: in.Kind, PerShare: in.PerShare, Shares: in.Shares}}}
			compare("the kind of "+in.ID, dataset.KindText(in), dataset.KindText(t.Indicators[at]), "none", write)
		}
	}
	isMissing := func(c protocol.Calendar) bool { return !slices.ContainsFunc(t.Calendars, c.Equal) }
	if slices.ContainsFunc(described.Calendars, isMissing) {
		all = append(all, difference{write: protocol.Table{Calendars: described.Calendars}, isUnset: len(t.Calendars) == 0, change: "its calendars",
			problem: "the calendars in the file differ from those of table " + t.Name, remedy: "copy them with kamaitachi catalog dump and apply"})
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
	described := *f.described
	described.Splits = byname.StoredSplits(tables, described.Splits)
	for _, diff := range differences(&described, tables[at]) {
		if f.wasEmpty && diff.isUnset {
			diff.write.Name = tables[at].Name
			w := &protocol.PutTables{Tables: []protocol.Table{diff.write}}
			grown, err := destination.GrowTables(tables, w)
			if err == nil {
				err = d.PutTables(ctx, w)
			}
			if err == nil {
				tables = grown
				report.Infof(path, "table %s: set %s", diff.write.Name, diff.change)
				continue
			}
			if !isRejection(err) {
				return nil, fmt.Errorf("the rows are imported, but not the table's settings: %w", err)
			}
			diff.problem += fmt.Sprintf(" (%v)", err)
		}
		report.Warnf(path, "%s; %s", diff.problem, diff.remedy)
	}
	return tables, nil
}
