package importer

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// batch is a group of rows for one write to the sink. It owns its strings and is reused after it
// was sent.
type batch struct {
	subjects protocol.PutSubjects
	put      protocol.Put
	values   []float64  // of all reports, one after the other
	ends     []int      // where the values of each report end
	flags    []rowFlags // of each report
	bytes    int        // upper bound of its size on the wire
	// ordered is set where a row replaces one that an earlier batch may hold, so that those are
	// written first.
	ordered    bool
	superseded int // reports in it that replace an earlier one with other values
	repeated   int // reports in it that repeat an earlier one
	described  int // rows in it without a report
	fresh      int // subjects in it that no earlier batch has
	place      place
	changes    Changes // what writing it changes; set by importer.compare
}

// rowFlags say how a report relates to the earlier rows of its file.
type rowFlags uint8

const (
	rowFresh      rowFlags = 1 << iota // it is the first of its subject
	rowRepeated                        // it repeats a report
	rowSuperseded                      // it replaces a report with other values
	rowOrdered                         // it may have the identity of an earlier one
	rowTimed                           // A market zone has merged its time into a day.
	rowMoved                           // See dataset.Timing.Moved.
)

// place is where a batch lies in its file.
type place struct {
	number            int   // of the batch, from 0
	rows              int   // rows that were read up to its end, good and bad
	line              int64 // of its last row
	rejected, skipped int   // of rows
}

// Upper bounds of the bytes on the wire of a report, a subject, a text and a value, without their
// texts.
const (
	reportOverhead  = 48
	subjectOverhead = 48
	textOverhead    = 5
	valueBytes      = 9
)

func (b *batch) reset() {
	b.subjects.Subjects = b.subjects.Subjects[:0]
	b.put.IDs = b.put.IDs[:0]
	b.put.Reports = b.put.Reports[:0]
	b.values, b.ends, b.flags = b.values[:0], b.ends[:0], b.flags[:0]
	b.bytes, b.superseded, b.repeated, b.described, b.fresh, b.ordered = 0, 0, 0, 0, 0, false
	b.place, b.changes = place{}, Changes{}
}

// rows returns how many rows of the file are in the batch.
func (b *batch) rows() int { return len(b.put.Reports) + b.described }

// addReport copies and counts a report. subject is a copy of its subject that the batch may keep.
func (b *batch) addReport(r *protocol.Report, subject string, flags rowFlags) {
	own := *r
	own.Subject, own.Values = subject, nil
	b.put.Reports, b.flags = append(b.put.Reports, own), append(b.flags, 0)
	b.values = append(b.values, r.Values...)
	b.ends = append(b.ends, len(b.values))
	b.bytes += reportBytes(r)
	b.flag(len(b.flags)-1, flags)
}

// flag adds flags to a report, and counts them.
func (b *batch) flag(row int, flags rowFlags) {
	b.flags[row] |= flags
	b.ordered = b.ordered || flags&rowOrdered != 0
	switch {
	case flags&rowFresh != 0:
		b.fresh++
	case flags&rowRepeated != 0:
		b.repeated++
	case flags&rowSuperseded != 0:
		b.superseded++
	}
}

// full reports whether the batch has reached the size of a write.
func (b *batch) full(o *Options) bool { return b.rows() >= o.BatchRows || b.bytes >= o.BatchBytes }

// reportBytes returns an upper bound of a report's size on the wire.
func reportBytes(r *protocol.Report) int {
	return reportOverhead + len(r.Subject) + len(r.Type) + len(r.Period) + valueBytes*len(r.Values)
}

// updateBytes returns an upper bound of an update's size on the wire.
func updateBytes(u *protocol.SubjectUpdate) int {
	n := subjectOverhead + len(u.Key) + len(u.Name) + len(u.Status) + len(u.ListingDate) + len(u.Category)
	for _, topic := range u.Topics {
		n += textOverhead + len(topic)
	}
	for _, tag := range u.Tags {
		n += 2*textOverhead + len(tag.Kind) + len(tag.Text)
	}
	return n
}

// addSubject copies an update.
func (b *batch) addSubject(u *protocol.SubjectUpdate) {
	b.subjects.Subjects = append(b.subjects.Subjects, dataset.CloneAttributes(u))
	b.bytes += updateBytes(u)
}

// finish completes the write of the batch.
func (b *batch) finish(columns []string, keep protocol.Keep) {
	b.put.IDs = append(b.put.IDs[:0], columns...)
	b.put.Keep = keep
	b.attachValues()
}

// attachValues points the reports to their values: appending may have moved those.
func (b *batch) attachValues() {
	from := 0
	for i, end := range b.ends {
		b.put.Reports[i].Values = b.values[from:end:end]
		from = end
	}
}

// reports returns how many reports of the batch no earlier batch has.
func (b *batch) reports() int { return len(b.put.Reports) - b.superseded - b.repeated }

// send writes the batch: subjects first, so that no report appears without the name of its subject.
// Meanwhile prepare looks at the stored reports, and returns the writes of the batch's reports.
// After an error unknown is the number of reports that may be stored all the same.
func (b *batch) send(ctx context.Context, sink Sink, pace *Pace, prepare func() ([]*protocol.Put, error)) (unknown int, err error) {
	var described error
	var describing sync.WaitGroup
	if len(b.subjects.Subjects) > 0 {
		describing.Go(func() { described = pace.putSubjects(ctx, sink, &b.subjects) })
	}
	puts, err := prepare()
	describing.Wait()
	if err = cmp.Or(described, err); err != nil {
		return 0, err
	}
	for n, put := range puts {
		sent, err := pace.put(ctx, sink, put)
		if err != nil && (n+sent > 0 || !errors.Is(err, ErrNotWritten)) {
			unknown = b.reports()
		}
		if err != nil {
			return unknown, err
		}
	}
	return 0, nil
}
