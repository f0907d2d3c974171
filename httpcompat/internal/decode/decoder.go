package decode

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxKeptItems is the maximum capacity of a list that is kept for the next request.
const maxKeptItems = 4 << 10

// Decoder decodes one request body at a time. The zero value is ready for use.
type Decoder struct {
	reader  reader
	body    body
	queries queries
}

// Query decodes the query of an operation that has one in its body. Reset must be called between
// two different bodies.
func (d *Decoder) Query(op protocol.Op, data []byte) (protocol.Query, error) {
	k := &queryKinds[op]
	d.reader.reset(data)
	fields := k.fields
	if d.reader.V2 && fieldsV2[op] != nil {
		fields = fieldsV2[op]
	}
	if err := d.body.read(&d.reader, fields); err != nil {
		return nil, err
	}
	if d.reader.Legacy {
		d.body.acceptLegacyPage(op)
	}
	d.body.tellsMore = d.reader.V2
	q, err := k.fill(&d.body, &d.queries)
	if err == nil && d.reader.Legacy {
		acceptLegacyScope(q)
	}
	if err == nil && d.reader.V2 {
		err = protocol.CheckFresh(d.body.fresh)
		protocol.SpellFresh(q)
	}
	if err == nil && op == protocol.OpRecent {
		d.reader.notePeriods(d.body.periods, d.queries.recent.Periods)
	}
	return q, err
}

// DefaultIDs reports whether the last query was given the default indicators, and names no other
// indicator in its field or its condition.
func (d *Decoder) DefaultIDs() bool {
	field := cmp.Or(d.body.field, d.body.orderBy)
	return d.body.usual && d.body.where == "" && (field == "" || slices.Contains(usualIDs, field))
}

// Ignored returns the unknown fields of the last body, and for each the most similar known one or
// "".
func (d *Decoder) Ignored() (fields, suggestions []string) { return d.reader.ignored, d.reader.meant }

// Screen decodes a screen, which is a backtest if it has a list or a range of dates.
func (d *Decoder) Screen(data []byte, q *protocol.Backtest) error {
	var b bodyOfScreen
	err := b.read(d.strict(data), backtestFields)
	*q = b.Backtest
	return err
}

// Explain decodes a request to explain a screen for one subject.
func (d *Decoder) Explain(data []byte, q *protocol.Explain) error {
	var b bodyOfScreen
	err := b.read(d.strict(data), explainFields)
	*q = protocol.Explain{Screen: b.Screen, Subject: b.subject}
	if err == nil && b.Saved != "" {
		err = q.SetKnowledge(b.Known, b.Lag)
		if b.Known == protocol.KnownLatest { // The saved screen may have a date.
			q.KnownAt = protocol.At(protocol.MaxTime)
		}
	}
	if err == nil && q.Subject == "" {
		return FieldError("subject", "a subject key is required")
	}
	return err
}

// Groups decodes a request for the groups of a screen.
func (d *Decoder) Groups(data []byte, q *protocol.Groups) error {
	var b bodyOfScreen
	err := b.read(d.strict(data), groupsFields)
	dated := b.dated()
	*q = protocol.Groups{Screen: b.Screen, By: b.by, Dates: dated.Dates, Known: dated.Known, Lag: dated.Lag}
	return err
}

// Save decodes the reports of one subject as a write to a table.
func (d *Decoder) Save(data []byte, table string) (*protocol.Put, error) {
	var s saveBody
	if err := s.read(d.strict(data)); err != nil {
		return nil, err
	}
	for i, key := range s.keys {
		date := times.Reading{Seconds: s.reports[i].ReportDate, Offset: times.Offset(key)}
		d.reader.rows = append(d.reader.rows, times.RowDates{Report: date, Declare: s.declared})
	}
	return s.put(table), nil
}

// Subjects decodes a list of attribute updates.
func (d *Decoder) Subjects(data []byte) ([]protocol.SubjectUpdate, error) {
	return readUpdates(d.strict(data))
}

// Tables decodes a list of table definitions.
func (d *Decoder) Tables(data []byte) ([]protocol.Table, error) { return readTables(d.strict(data)) }

// Rename decodes the renaming of a subject.
func (d *Decoder) Rename(data []byte, w *protocol.Rename) error {
	return readFields(d.strict(data), w, renameFields)
}

// Remove decodes a delete. Deleting every report of a table must be confirmed by the field "all".
func (d *Decoder) Remove(data []byte) (*protocol.Remove, error) {
	var w removeBody
	if err := readFields(d.strict(data), &w, removeFields); err != nil {
		return nil, err
	}
	switch {
	case w.Kind == 0:
		return nil, FieldError("what", "one of reports, subjects, indicator, table, import and expired is required")
	case w.Kind == protocol.RemoveReports && !w.all && !w.Narrowed():
		return nil, FieldError("all", "must be true to delete every report of a table; no condition is given")
	case w.all && (w.Kind != protocol.RemoveReports || w.Narrowed()):
		return nil, FieldError("all", "cannot be combined with conditions, because it deletes every report of a table; omit it to "+
			"delete only some")
	}
	return &w.Remove, nil
}

func (d *Decoder) strict(data []byte) *reader {
	d.reader.resetStrict(data)
	return &d.reader
}

// Reset invalidates all that was decoded, and frees buffers that a request has made large.
func (d *Decoder) Reset() {
	if d.reader.Len() == 0 {
		return // nothing was decoded
	}
	d.body.reset()
	d.queries.reset()
	d.reader.reset(nil)
	d.reader.Release()
}
