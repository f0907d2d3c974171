package importer

import (
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// sumTolerance is the relative error of a total whose parts are rounded.
const sumTolerance = 1e-3

// totals recognizes rows of sums and other statistics. A label alone does not suffice, since Total
// is also a company.
type totals struct {
	key       string            // It is the latest new subject that is named like a statistic.
	statistic dataset.Statistic // It is the one that key names.
	isTicker  bool              // The key may be a ticker, so its place proves nothing.
	companies map[string]bool   // These subjects have such a name, and a row that is no statistic.
	inSummary bool              // The last row was a statistic.

	all      rowSums // It has all rows that are no statistics.
	subtotal rowSums // It is all as of the last sum.
}

// rowSums has the number of some rows, and their sums by column.
type rowSums struct {
	sums []float64
	rows int
}

func (r *rowSums) add(values []float64) {
	r.sums = addValues(r.sums, values)
	r.rows++
}

// has reports whether some values are a statistic of the rows.
func (r *rowSums) has(statistic dataset.Statistic, values []float64) bool {
	want := slices.Clone(r.sums)
	for column := range want {
		switch statistic {
		case dataset.Mean:
			want[column] /= float64(r.rows)
		case dataset.Count:
			want[column] = float64(r.rows)
		}
	}
	return r.rows > 1 && statistic != dataset.OtherStatistic && mostlyEqual(values, want)
}

// labelOf returns a key without the prefix of its market.
func labelOf(key string) string {
	return key[strings.LastIndexByte(strings.TrimSuffix(key, ":"), ':')+1:]
}

// consider notes a subject that is not stored, and is named like a statistic.
func (t *totals) consider(key string, statistic dataset.Statistic) {
	if key != t.key && !t.companies[key] {
		t.key, t.statistic, t.isTicker = strings.Clone(key), statistic, dataset.IsShortTicker(labelOf(key))
	}
}

// add reports whether a row is a statistic of other rows.
func (t *totals) add(rec *dataset.Record, b *batch) bool {
	r := &rec.Report
	if rec.NoReport {
		return false
	}
	if r.Subject == t.key && t.summarizes(r, b) {
		if t.statistic == dataset.Sum {
			t.subtotal = rowSums{slices.Clone(t.all.sums), t.all.rows}
		}
		t.inSummary = true
		return true
	}
	if r.Subject == t.key {
		if t.companies == nil {
			t.companies = map[string]bool{}
		}
		t.companies[t.key], t.key = true, ""
	}
	t.inSummary = false
	t.all.add(r.Values)
	return false
}

// summarizes reports whether a row with the label of a statistic follows another statistic, or has
// that of all rows above it, of those since the last sum, or of those of its date in a batch.
func (t *totals) summarizes(r *protocol.Report, b *batch) bool {
	part := rowSums{slices.Clone(t.all.sums), t.all.rows - t.subtotal.rows}
	for column, sum := range t.subtotal.sums {
		part.sums[column] -= sum
	}
	repeatsOne := t.statistic == dataset.Sum && t.subtotal.rows > 0 && part.rows == 1 && mostlyEqual(r.Values, part.sums)
	if t.inSummary && !t.isTicker || repeatsOne || t.all.has(t.statistic, r.Values) || part.has(t.statistic, r.Values) {
		return true
	}
	var ofDate rowSums
	b.attachValues()
	for n := range b.put.Reports {
		if other := &b.put.Reports[n]; other.ReportDate == r.ReportDate && other.Subject != t.key {
			ofDate.add(other.Values)
		}
	}
	return ofDate.has(t.statistic, r.Values)
}

func addValues(sums, values []float64) []float64 {
	for len(sums) < len(values) {
		sums = append(sums, 0)
	}
	for column, v := range values {
		if !math.IsNaN(v) {
			sums[column] += v
		}
	}
	return sums
}

// mostlyEqual reports whether at least half of some values are as wanted. The others may be ratios.
func mostlyEqual(values, want []float64) bool {
	given, equal := 0, 0
	for column, v := range values {
		if v == 0 || math.IsNaN(v) {
			continue
		}
		given++
		if math.Abs(v-valueAt(want, column)) <= sumTolerance*math.Abs(v) {
			equal++
		}
	}
	return equal > 0 && 2*equal >= given
}

// summaryError returns the outcome of a row that is a statistic of other rows.
func (j *judge) summaryError(rec *dataset.Record) error {
	if j.form.Skip.Notes {
		return &dataset.RowError{File: j.File, Line: rec.Line, Reason: ErrAmbiguous, Skip: true}
	}
	err := ambiguous("line %d would become the subject %q, but has the sums or other statistics of the rows above it; -skip notes "+
		"skips such rows, and -pad 0 takes every key as a subject", rec.Line, rec.Report.Subject)
	if j.Stream { // One message must not end a pipe that may skip rows.
		return &dataset.RowError{File: j.File, Line: rec.Line, Reason: err}
	}
	return err
}
