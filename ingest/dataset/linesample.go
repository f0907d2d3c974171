package dataset

import (
	"fmt"
	"slices"
)

// lineSample counts the rows of a lineTable as the preview of a file does. Only the rows of that
// preview decide whether a key such as Name is a reserved column.
type lineSample struct{ rows, bytes int }

// full reports whether the preview of a file with these columns has no further row.
func (l *lineSample) full(names []string) bool {
	if l.rows+1 < sampleLines {
		return false
	}
	size := l.bytes + (l.rows+1)*(len(names)+1)
	for i := 0; i < len(names) && size < sampleBytes; i++ {
		size += len(names[i])
	}
	return size >= sampleBytes
}

// take counts the next rows, and returns those that belong to the sample.
func (l *lineSample) take(rows []Row, names []string) []Row {
	for n := range rows {
		if l.full(names) {
			return rows[:n:n]
		}
		l.rows++
		for _, field := range rows[n].Fields {
			l.bytes += len(field)
		}
	}
	return slices.Clip(rows)
}

// awaitMeaning appends later rows of the sample to the rows that have added keys, until the meaning
// of these keys is certain. It consumes no input.
func (l *lineTable) awaitMeaning(rows []Row) []Row {
	sample, width := l.sample, len(l.decoder.Names())
	if sample.full(l.decoder.Names()) {
		return rows
	}
	open := l.undecidedKeys(rows)
	if len(open) == 0 {
		return rows
	}
	l.scan.live.Hold(fmt.Errorf("line %d: %w", l.scan.line, twoMeanings(open[0])))
	defer l.scan.live.Hold(nil)
	for later, err := range l.upcoming(l.scan) {
		l.decoder.Forget(width)
		if err != nil {
			continue // Next reports the line when it gets there
		}
		later = sample.take(later, l.decoder.Names())
		for _, row := range later {
			row.Fields = row.Fields[:width]
			rows = append(rows, row)
		}
		still := l.undecidedKeys(later)
		open = slices.DeleteFunc(open, func(key string) bool { return !slices.Contains(still, key) })
		if len(open) == 0 || sample.full(l.decoder.Names()) {
			break
		}
	}
	return rows
}

// undecidedKeys returns the new keys that a word would make reserved columns, if rows have none.
func (l *lineTable) undecidedKeys(rows []Row) (keys []string) {
	header, err := headerOf(l.names(), l.o.Mapping)
	if err != nil {
		return nil // widen reports it
	}
	worded := slices.Clone(header)
	recase(header, rows, &l.o)
	recase(worded, []Row{{Fields: slices.Repeat([][]byte{[]byte("word")}, len(header))}}, &l.o)
	for i := l.widest.width; i < len(header); i++ {
		if header[i] != worded[i] {
			keys = append(keys, header[i])
		}
	}
	return keys
}

// twoMeanings returns the reason to wait for further values of a column such as Name.
func twoMeanings(name string) error {
	return fmt.Errorf("column %q can be a new indicator or the column %s: rename it, or give its use with -map", name, reservedFor(name))
}
