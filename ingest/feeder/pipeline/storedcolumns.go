package pipeline

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// reportFields has a test for each optional canonical column, which reports whether it has a value.
var reportFields = map[string]func(*protocol.Table, *protocol.Head) bool{
	"declare_date": func(_ *protocol.Table, h *protocol.Head) bool { return h.DeclareDate.Given },
	"report_type":  func(t *protocol.Table, h *protocol.Head) bool { return h.Type != t.DefaultReportType },
	"period":       func(_ *protocol.Table, h *protocol.Head) bool { return h.Period != "" },
	"year":         func(_ *protocol.Table, h *protocol.Head) bool { return h.Year != times.Year(h.ReportDate) },
}

// storedColumns returns those of some indicators and reportFields that have a value in a table.
// Provisional reports do not count: they come from other columns.
func (l *losses) storedColumns(ctx context.Context, t *protocol.Table, names []string) ([]string, error) {
	if len(names) == 0 || t.Number == 0 {
		return nil, nil
	}
	var keys []string
	err := sqldb.Subjects(l.record.Subjects).Each(ctx, func(s *protocol.Subject) { keys = append(keys, strings.Clone(s.Key)) })
	ids := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return reportFields[name] != nil })
	marker := -1
	if l.o.Stage != nil && slices.Contains(t.IDs(), l.o.Stage.Marker()) {
		id := l.o.Stage.Marker()
		ids = append(slices.DeleteFunc(ids, func(name string) bool { return name == id }), id)
		marker = len(ids) - 1
	}
	q := protocol.Period{Range: protocol.Range{From: protocol.At(protocol.MinTime), To: protocol.At(protocol.MaxTime)},
		View: protocol.View{Table: t.Name, IDs: append(ids, protocol.ReportDateField), With: protocol.WithReports | protocol.WithSuperseded}}
	empty := slices.Clone(names)
	for q.Subjects = range slices.Chunk(keys, storedSubjects) {
		if err != nil || len(empty) == 0 {
			break
		}
		err = importer.EachStored(ctx, l.record.Reports, q, func(r *protocol.Result) {
			empty = slices.DeleteFunc(empty, func(name string) bool {
				column := slices.Index(ids, name)
				for i := range r.Heads {
					if marker >= 0 && !protocol.IsMissing(r.Value(i, marker)) {
						continue
					}
					if column >= 0 && !protocol.IsMissing(r.Value(i, column)) || column < 0 && reportFields[name](t, &r.Heads[i]) {
						return true
					}
				}
				return false
			})
		})
	}
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(empty, name) }), err
}

// storedAttributes returns the canonical columns for which some subject has a value today.
func (l *losses) storedAttributes(ctx context.Context) ([]string, error) {
	found := map[string]bool{protocol.EffectiveField: true} // its values are versions, which are not listed
	note := func(name string, has bool) {
		if has {
			found[name] = true
		}
	}
	err := sqldb.Subjects(l.record.SubjectsToday).Each(ctx, func(s *protocol.Subject) {
		blank := protocol.NewSubject(s.Key)
		note("name", s.Name != blank.Name)
		note("status", s.Status != blank.Status)
		note("category", s.Category != blank.Category)
		note("listing_date", s.ListingDate != blank.ListingDate)
		note(protocol.FiscalYearEndField, s.FiscalYearEnd != blank.FiscalYearEnd)
		note("topics", len(s.Topics) > 0)
		for _, tag := range s.Tags {
			found[protocol.TagPrefix+tag.Kind] = true
		}
	})
	return slices.Sorted(maps.Keys(found)), err
}
