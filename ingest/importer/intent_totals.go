package importer

import (
	"math"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// sumTolerance is the relative error of a total whose parts are rounded.
const sumTolerance = 1e-3

// totals recognizes a row of sums. Its label alone does not suffice, since Total is also a company.
type totals struct {
	key       string // It is the new subject that is named like a total.
	isCompany bool   // A row of that subject has not been a sum.
	line      int64  // It is that of the last row, if that is a sum.

	sums []float64 // They are those of all other rows, by column.
	rows int
}

// consider notes a subject that is not stored.
func (t *totals) consider(key string) {
	label := key[strings.LastIndexByte(key, ':')+1:]
	if key != t.key && dataset.IsTotal(label) {
		t.key, t.isCompany = strings.Clone(key), false
	}
}

// add reports whether a row has the sums of all rows before it, or of those of its date in a batch.
func (t *totals) add(rec *dataset.Record, b *batch) bool {
	r := &rec.Report
	t.line = 0
	if rec.NoReport {
		return false
	}
	if r.Subject != t.key {
		t.sums = addValues(t.sums, r.Values)
		t.rows++
		return false
	}
	if t.isCompany {
		return false
	}
	var ofDate []float64
	rows := 0
	b.attachValues()
	for n := range b.put.Reports {
		if other := &b.put.Reports[n]; other.ReportDate == r.ReportDate && other.Subject != t.key {
			ofDate = addValues(ofDate, other.Values)
			rows++
		}
	}
	isSum := t.rows > 1 && areSums(r.Values, t.sums) || rows > 1 && areSums(r.Values, ofDate)
	if isSum {
		t.line = rec.Line
	}
	t.isCompany = !isSum
	return isSum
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

// areSums reports whether at least half of some values are sums. The others may be ratios.
func areSums(values, sums []float64) bool {
	given, equal := 0, 0
	for column, v := range values {
		if v == 0 || math.IsNaN(v) {
			continue
		}
		given++
		if math.Abs(v-valueAt(sums, column)) <= sumTolerance*math.Abs(v) {
			equal++
		}
	}
	return equal > 0 && 2*equal >= given
}

// judgeEnd rejects a source whose last row has the sums of the others.
func (j *judge) judgeEnd() error {
	if j == nil || j.totals.line == 0 || j.form.Skip.Notes {
		return nil
	}
	return ambiguous("line %d would become the subject %q, but has the sums of the rows above it; -skip notes skips such rows, "+
		"and -pad 0 takes every key as a subject", j.totals.line, j.totals.key)
}
