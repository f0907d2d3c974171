package catalogfile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// trialSubjects bounds the memory of a trial, which holds the histories of this many subjects.
const trialSubjects = 200

// Trial evaluates conditions on a cluster's data under a catalog that the cluster does not have.
type Trial struct {
	From    *destination.Remote
	Catalog []*protocol.Table
	// Columns are the indicators that the conditions read, by table.
	Columns map[string][]string
}

// Count returns how many subjects of a table satisfy a condition. It copies the columns to a
// scratch engine, a few subjects at a time, so the condition must read no other subject, and no
// attribute.
func (t *Trial) Count(ctx context.Context, table, where string) (total int, err error) {
	subjects := &protocol.ListSubjects{Table: table, MinReports: 1, Limit: trialSubjects}
	for page, err := range t.From.Client.SubjectPages(ctx, subjects, client.Linearizable()) {
		if err != nil {
			return 0, err
		}
		n, err := t.countAmong(ctx, page.Subjects, &protocol.Screen{Table: table, Where: where, Limit: 1})
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, nil
}

func (t *Trial) countAmong(ctx context.Context, subjects []*protocol.Subject, q *protocol.Screen) (_ int, err error) {
	if len(subjects) == 0 {
		return 0, nil
	}
	var catalog []*protocol.Table
	for _, stored := range t.Catalog {
		unlimited := *stored
		unlimited.Keep = "" // A retention would reject the reports of a subject that arrive after newer ones.
		catalog = append(catalog, &unlimited)
	}
	s, err := openScratch(catalog)
	if err != nil {
		return 0, fmt.Errorf("copy the catalog: %w", err)
	}
	defer func() { err = errors.Join(err, s.close()) }()
	var keys []string
	var yearEnds protocol.PutSubjects
	for _, subject := range subjects {
		keys = append(keys, subject.Key)
		yearEnds.Subjects = append(yearEnds.Subjects, protocol.SubjectUpdate{Set: protocol.FieldFiscalYearEnd,
			Subject: protocol.Subject{Key: subject.Key, FiscalYearEnd: subject.FiscalYearEnd}})
	}
	if err := s.apply(&protocol.Write{Subjects: &yearEnds}); err != nil {
		return 0, err
	}
	for name, ids := range t.withRatios() {
		if err := s.copyReports(ctx, t.From, byname.Find(t.Catalog, name), ids, keys); err != nil {
			return 0, fmt.Errorf("copy reports of table %s: %w", name, err)
		}
	}
	var result protocol.ScreenResult
	err = s.engine.Screen(ctx, q, &result)
	return result.Total, err
}

// withRatios returns the columns together with the split ratios of their tables.
func (t *Trial) withRatios() map[string][]string {
	all := maps.Clone(t.Columns)
	for name := range t.Columns {
		holder, id := tableref.Ratios(t.Catalog, byname.Find(t.Catalog, name).Splits)
		if holder != nil && !slices.Contains(all[holder.Name], id) {
			all[holder.Name] = append(slices.Clip(all[holder.Name]), id)
		}
	}
	return all
}

// copyReports adds all declarations of some columns and subjects.
func (s *scratch) copyReports(ctx context.Context, from *destination.Remote, table *protocol.Table, ids, subjects []string) error {
	q := protocol.Period{Subjects: subjects, Range: protocol.Range{From: protocol.At(protocol.MinTime), To: protocol.At(protocol.MaxTime)},
		View: protocol.View{Table: table.Name, IDs: ids, With: protocol.WithReports | protocol.WithSuperseded}}
	q.OmitInherited = table.Amendments == protocol.AmendmentsMerge
	var reports []protocol.Report
	err := importer.EachStored(ctx, from.Stored, q, func(r *protocol.Result) {
		for row, h := range r.Heads {
			values := make([]float64, len(ids))
			for column := range values {
				values[column] = r.Value(row, column)
			}
			reports = append(reports, protocol.Report{Subject: r.Subjects[row].Key, ReportDate: h.ReportDate, DeclareDate: h.DeclareDate,
				Type: h.Type, Period: h.Period, Year: h.Year, Values: values})
		}
	})
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(reports, protocol.MaxWriteRows) {
		if err := s.apply(&protocol.Write{Put: &protocol.Put{Table: table.Name, IDs: ids, Reports: batch}}); err != nil {
			return err
		}
	}
	return nil
}
