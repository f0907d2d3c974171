package store

import (
	"bytes"
	"errors"
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// interner returns the same string for equal bytes. There are few types and periods, but millions
// of rows.
type interner map[string]string

func (i interner) string(b []byte) string {
	if s, ok := i[string(b)]; ok { // no allocation
		return s
	}
	s := string(b)
	i[s] = s
	return s
}

// rowReader decodes rows into memory that it reuses.
type rowReader struct {
	texts  interner
	typ    string // of the previous row; most rows have the same
	period string // likewise
	rows   []protocol.Report
	values []float64
}

// add decodes one row of a subject. The reader must not be used after an error.
func (r *rowReader) add(subject string, k *rowKey, key, value []byte) error {
	start := len(r.values)
	head, values, err := decodeRow(value, r.values)
	if err != nil {
		return damagedKey(key, "%w", err)
	}
	r.values = values
	if r.typ != string(k.reportType) {
		r.typ = r.texts.string(k.reportType)
	}
	if r.period != string(head.period) {
		r.period = r.texts.string(head.period)
	}
	r.rows = append(r.rows, protocol.Report{
		Subject:     subject,
		ReportDate:  k.reportDate,
		Type:        r.typ,
		DeclareDate: k.declareDate,
		Period:      r.period,
		Year:        head.year,
		Values:      values[start:len(values):len(values)],
	})
	return nil
}

// seriesWalk collects the rows of each subject.
type seriesWalk struct {
	rowReader
	stamps  *stampReader
	subject string
	fn      func(subject string, st protocol.Stamp, rows []protocol.Report) error
}

// row adds the next row, in the order of keys.
func (s *seriesWalk) row(key, value []byte) error {
	k, ok := parseRowKey(key)
	if !ok {
		return damagedKey(key, "malformed row key")
	}
	if s.subject != string(k.subject) {
		if err := s.flush(); err != nil {
			return err
		}
		s.subject = string(k.subject)
	}
	return s.add(s.subject, &k, key, value)
}

// flush passes the rows of a subject to fn and starts anew.
func (s *seriesWalk) flush() error {
	if len(s.rows) == 0 {
		return nil
	}
	st, err := s.stamps.find(s.subject)
	if err != nil {
		return err
	}
	if err := s.fn(s.subject, st, s.rows); err != nil {
		return err
	}
	s.rows, s.values = s.rows[:0], s.values[:0]
	return nil
}

// EachSeries calls fn for every subject with reports in the table, in the order of keys. fn gets
// the stamp (zero if there is none) and the reports, sorted by report_date, report_type and
// declare_date, all from one moment. rows and their Values are reused for the next call; fn may
// keep strings. It stops at the first error of fn and returns it.
func (s *Store) EachSeries(table uint32, fn func(subject string, st protocol.Stamp, rows []protocol.Report) error) error {
	return s.EachSeriesWithin(table, "", "", fn)
}

// EachSeriesWithin is EachSeries for the subjects from the key from (inclusive; "": the first) to
// before (exclusive; "": all). Several ranges may be read concurrently.
func (s *Store) EachSeriesWithin(table uint32, from, before string,
	fn func(subject string, st protocol.Stamp, rows []protocol.Report) error) error {
	return s.walkSeries(table, from, before, fn, s.eachOf)
}

// walkSeries is EachSeriesWithin for the rows that scan selects from a range of keys.
func (s *Store) walkSeries(table uint32, from, before string, fn func(string, protocol.Stamp, []protocol.Report) error,
	scan func(db pebble.Reader, lower, upper []byte, row func(key, value []byte) error) error) error {
	if err := s.use(); err != nil {
		return err
	}
	defer s.done()
	snapshot := s.db.NewSnapshot() // so that rows and stamps are from one moment
	defer snapshot.Close()
	stamps, err := openStamps(snapshot, table, from)
	if err != nil {
		return err
	}
	defer stamps.it.Close()
	w := seriesWalk{rowReader: rowReader{texts: interner{}}, stamps: stamps, fn: fn}
	lower, upper := tableBounds(prefixRow, table)
	if from != "" {
		lower = appendSeriesPrefix(nil, table, from)
	}
	if before != "" {
		upper = appendSeriesPrefix(nil, table, before)
	}
	if err := scan(snapshot, lower, upper, w.row); err != nil {
		return err
	}
	return w.flush()
}

// Series has all data of a subject in a table at one moment.
type Series struct {
	Applied uint64            // the applied index at that moment
	Stamp   protocol.Stamp    // zero if there is none
	Reports []protocol.Report // in the order of EachSeries, in memory of their own
}

// Series returns the reports of a subject in a table. A subject without reports is no error.
func (s *Store) Series(table uint32, subject string) (found Series, err error) {
	return s.SeriesWithin(table, subject, math.MinInt64, math.MaxInt64)
}

// SeriesWithin is Series for the reports with from <= report date <= to.
func (s *Store) SeriesWithin(table uint32, subject string, from, to int64) (found Series, err error) {
	if err := s.use(); err != nil {
		return found, err
	}
	defer s.done()
	snapshot := s.db.NewSnapshot()
	defer snapshot.Close()
	return s.seriesIn(snapshot, table, subject, from, to)
}

// seriesIn is SeriesWithin for a snapshot. The caller must have called use.
func (s *Store) seriesIn(snapshot *pebble.Snapshot, table uint32, subject string, from, to int64) (found Series, err error) {
	if found.Applied, err = readIndex(snapshot, keyApplied); err != nil || !validName(subject) {
		return found, err // it cannot have been written
	}
	r := rowReader{texts: interner{}}
	prefix := appendSeriesPrefix(nil, table, subject)
	lower, upper := prefix, successor(prefix)
	if from > math.MinInt64 {
		lower = appendTime(bytes.Clone(prefix), from)
	}
	if to < math.MaxInt64 {
		upper = appendTime(bytes.Clone(prefix), max(to+1, from))
	}
	err = s.eachOf(snapshot, lower, upper, func(key, value []byte) error {
		k, ok := parseRowKey(key)
		if !ok {
			return damagedKey(key, "malformed row key")
		}
		return r.add(subject, &k, key, value)
	})
	if err != nil {
		return found, err
	}
	found.Reports = r.rows
	found.Stamp, err = readStamp(snapshot, table, subject)
	return found, err
}

// readStamp returns the stamp of a subject in a table; zero if there is none.
func readStamp(db pebble.Reader, table uint32, subject string) (protocol.Stamp, error) {
	key := appendStampKey(nil, table, subject)
	value, err := get(db, key)
	if errors.Is(err, pebble.ErrNotFound) {
		return protocol.Stamp{}, nil
	}
	if err != nil {
		return protocol.Stamp{}, err
	}
	st, err := decodeStamp(value)
	if err != nil {
		return st, damagedKey(key, "%w", err)
	}
	return st, nil
}

// stampReader reads the stamps of a table in parallel to its series.
type stampReader struct {
	it    *pebble.Iterator
	valid bool
}

// openStamps starts at a subject; "": the first.
func openStamps(db pebble.Reader, table uint32, from string) (*stampReader, error) {
	lower, upper := tableBounds(prefixStamp, table)
	if from != "" {
		lower = appendStampKey(nil, table, from)
	}
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	if err != nil {
		return nil, readError(fmt.Sprintf("read the stamps of table %d", table), err)
	}
	return &stampReader{it: it, valid: it.First()}, nil
}

// find returns the stamp of a subject; zero if there is none. Calls must be in ascending order of
// subjects.
func (s *stampReader) find(subject string) (protocol.Stamp, error) {
	for ; s.valid; s.valid = s.it.Next() {
		key := s.it.Key()
		_, name, ok := parseStampKey(key)
		if !ok {
			return protocol.Stamp{}, damagedKey(key, "malformed stamp key")
		}
		order := bytes.Compare(name, []byte(subject))
		if order < 0 {
			continue
		}
		if order > 0 {
			return protocol.Stamp{}, nil
		}
		value, err := s.it.ValueAndErr()
		if err != nil {
			return protocol.Stamp{}, readError("read "+describeKey(key), err)
		}
		st, err := decodeStamp(value)
		if err != nil {
			return st, damagedKey(key, "%w", err)
		}
		return st, nil
	}
	if err := s.it.Error(); err != nil {
		return protocol.Stamp{}, readError(fmt.Sprintf("read the stamp of %q", subject), err)
	}
	return protocol.Stamp{}, nil
}
