package client

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// PutStructs writes one report for each struct, all or none. A stored report keeps the columns that
// T has no field for. NewPut describes the fields.
func PutStructs[T any](ctx context.Context, c Writer, table string, rows []T, opts ...CallOption) (index uint64, err error) {
	w, err := NewPut(table, rows)
	if err != nil {
		return 0, err
	}
	return c.Put(ctx, w, opts...)
}

// NewPut returns the write of PutStructs. Its Keep is protocol.Merge; set it to 0 to replace stored
// reports whole. An error matches ErrStruct.
//
// Fields name their columns as for Scan. The write has the names of untagged fields in snake case,
// and Client.Put corrects those that the table spells differently. T needs subject and report_date,
// and may have declare_date, report_type, period and year. Its other fields are indicators:
// numbers, or bools, which are stored as 1 and 0. A nil pointer is a missing value, and clears a
// stored one. Fields with the tag option readonly, as in `kama:"name,readonly"`, are not written.
//
// A time.Time at midnight in its own location stands for that calendar day (see Day), and any other
// for its second. If that second has another day in UTC, Client.Put stores the report on the day of
// the time's location, unless the table's market zone decides. A zero time is not given.
func NewPut[T any](table string, rows []T) (*protocol.Put, error) {
	fields, err := writtenFields(reflect.TypeFor[T]())
	if err != nil {
		return nil, err
	}
	w := &protocol.Put{Table: table, Keep: protocol.Merge, Reports: make([]protocol.Report, len(rows))}
	for _, f := range fields {
		if _, isReportField := reportFields[f.column]; isReportField {
			continue
		}
		w.IDs = append(w.IDs, f.column)
		if !f.tagged {
			w.GuessedIDs = append(w.GuessedIDs, f.column)
		}
	}
	for i := range rows {
		row, report := reflect.ValueOf(&rows[i]).Elem(), &w.Reports[i]
		report.Values = make([]float64, 0, len(w.IDs))
		for j := range fields {
			if err := fields[j].write(reflect.Indirect(row.FieldByIndex(fields[j].index)), report); err != nil {
				return nil, fmt.Errorf("row %d: %w", i, err)
			}
		}
		for j := range fields {
			if fields[j].kind != protocol.ValueDate {
				continue
			}
			if v := reflect.Indirect(row.FieldByIndex(fields[j].index)); v.IsValid() {
				noteOffset(w, report.Subject, v.Interface().(time.Time))
			}
		}
	}
	return w, nil
}

// reportFields has the type of each column of a report that is not an indicator.
var reportFields = map[string]protocol.ValueType{
	protocol.SubjectKeyField: protocol.ValueText, protocol.ReportDateField: protocol.ValueDate, protocol.DeclareDateField: protocol.ValueDate,
	protocol.ReportTypeField: protocol.ValueText, protocol.PeriodField: protocol.ValueText, protocol.YearField: protocol.ValueNumber,
}

func writtenFields(t reflect.Type) ([]structField, error) {
	row, err := rowTypeOf(t)
	if err != nil {
		return nil, err
	}
	fields := slices.DeleteFunc(slices.Clone(row.fields), func(f structField) bool { return f.readOnly })
	for _, f := range fields {
		want, isReportField := reportFields[f.column]
		switch with, _ := withOf(f.column); {
		case isReportField && f.kind != want:
			return nil, f.errorf("column %q has %s, not %s", f.column, contentsOf(want), f.typ)
		case isReportField:
		case with == protocol.WithSubjects:
			return nil, f.errorf("%q is an attribute of the subject, which UpdateSubjects writes; tag it `kama:\"%[1]s,readonly\"`", f.column)
		case f.kind != protocol.ValueNumber && f.kind != protocol.ValueCondition:
			return nil, f.errorf("an indicator is a number or a bool, not %s; tag it `kama:\"%s,readonly\"` to leave it out", f.typ, f.column)
		}
	}
	for _, column := range []string{protocol.SubjectKeyField, protocol.ReportDateField} {
		if !slices.ContainsFunc(fields, func(f structField) bool { return f.column == column }) {
			return nil, fmt.Errorf("%w: %s has no field to write as %q", ErrStruct, t, column)
		}
	}
	return fields, nil
}

// write adds the field's value to a report. v is invalid if the field is a nil pointer.
func (s *structField) write(v reflect.Value, r *protocol.Report) error {
	missing := !v.IsValid()
	if missing {
		v = reflect.Zero(s.typ)
	}
	switch s.column {
	case protocol.SubjectKeyField:
		r.Subject = v.String()
	case protocol.ReportTypeField:
		r.Type = v.String()
	case protocol.PeriodField:
		r.Period = v.String()
	case protocol.DeclareDateField:
		r.DeclareDate = instantOf(v.Interface().(time.Time))
	case protocol.ReportDateField:
		at := instantOf(v.Interface().(time.Time))
		if r.ReportDate = at.Seconds; !at.Given {
			return s.errorf("a report date is required")
		}
	case protocol.YearField:
		year, _ := numberOf(v)
		if r.Year = int32(year); float64(r.Year) != year {
			return s.errorf("%v is not a year", v)
		}
	default:
		number, storable := numberOf(v)
		if !storable {
			return s.errorf("%v cannot be stored: values are finite float64 numbers, and a missing one is a nil pointer", v)
		}
		if missing {
			number = protocol.Missing
		}
		r.Values = append(r.Values, number)
	}
	return nil
}

func instantOf(t time.Time) protocol.Instant {
	switch hour, minute, second := t.Clock(); {
	case t.IsZero():
		return protocol.Instant{}
	case hour+minute+second+t.Nanosecond() == 0:
		return OnDay(t)
	}
	return At(t)
}

// numberOf returns a number or bool as a value, and whether it can be stored without loss.
func numberOf(v reflect.Value) (_ float64, storable bool) {
	switch {
	case v.CanInt():
		f := float64(v.Int())
		return f, f < 1<<63 && int64(f) == v.Int()
	case v.CanUint():
		f := float64(v.Uint())
		return f, f < 1<<64 && uint64(f) == v.Uint()
	case v.Kind() == reflect.Float32: // by its decimal digits, so that 0.1 stays 0.1
		f, err := strconv.ParseFloat(strconv.FormatFloat(v.Float(), 'g', -1, 32), 64)
		return f, err == nil && protocol.Storable(f)
	case v.CanFloat():
		return v.Float(), protocol.Storable(v.Float())
	case v.Bool():
		return 1, true
	}
	return 0, true
}

// UpdateSubjects creates subjects, or changes the attributes that are filled in and keeps the
// others; all or none. See NewSubjectUpdate.
func (c *Client) UpdateSubjects(ctx context.Context, subjects []protocol.Subject, opts ...CallOption) (index uint64, err error) {
	w := &protocol.PutSubjects{Subjects: make([]protocol.SubjectUpdate, len(subjects))}
	for i := range subjects {
		w.Subjects[i] = NewSubjectUpdate(subjects[i])
	}
	return c.PutSubjects(ctx, w, opts...)
}

// NewSubjectUpdate returns the update that sets the attributes of s that are filled in. Its topics
// are added to the stored topics, and a tag with an empty text removes its kind. To clear a text,
// add its field to Set. To date the change, set Effective. With Effective, or with the TopicMode
// protocol.ReplaceTopics, topics that are not nil are the subject's whole list.
func NewSubjectUpdate(s protocol.Subject) protocol.SubjectUpdate {
	u := protocol.SubjectUpdate{Subject: s}
	set := func(field protocol.SubjectField, filled bool) {
		if filled {
			u.Set |= field
		}
	}
	set(protocol.FieldName, s.Name != "")
	set(protocol.FieldStatus, s.Status != "")
	set(protocol.FieldListingDate, s.ListingDate != "")
	set(protocol.FieldCategory, s.Category != "")
	set(protocol.FieldTopics, s.Topics != nil)
	set(protocol.FieldTags, len(s.Tags) > 0)
	set(protocol.FieldFiscalYearEnd, s.FiscalYearEnd != 0)
	if s.Topics != nil {
		u.TopicMode = protocol.AddUndatedTopics
	}
	return u
}
