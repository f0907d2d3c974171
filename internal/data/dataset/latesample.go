package dataset

import "slices"

// Sampled is an Input that may be an open pipe, whose rows must not wait for a full sample.
type Sampled interface {
	// SampleBytes returns the length of the whole lines that can be read without waiting, and that
	// suffice to open the source; 0 = the input is read like a file.
	SampleBytes() int
}

// NeedsEnd reports whether a source reads all of its input before its first report.
func NeedsEnd(src Source) bool {
	_, long := src.(*pivot)
	return long
}

// lateSample collects the sample of a pipe while its rows are imported, so that spellings which
// the first lines left open are still learned. A nil value belongs to a file.
type lateSample struct {
	rows    []Row
	size    int
	learned int // number of rows at the last call of teach
}

// add adds a row unless the sample is full.
func (l *lateSample) add(row *Row) {
	if l == nil || l.size >= sampleBytes && len(l.rows) >= sampleLines {
		return
	}
	l.rows = append(l.rows, row.clone())
	for _, field := range row.Fields {
		l.size += len(field) + 1
	}
}

// teach passes the sample to a source that has failed to read a cell, together with the rows that
// have already arrived. It reports whether another attempt may succeed.
func (l *lateSample) teach(t *tableSource) bool {
	if l == nil || l.learned == len(l.rows) {
		return false
	}
	l.learned = len(l.rows)
	rows := l.rows
	if t.csv != nil {
		rows = slices.Concat(rows, t.preview())
	}
	return t.learn(rows) == nil
}
