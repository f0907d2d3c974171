package write

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// A shard that applies a write cannot ask the others. What the write needs to know of their reports
// is surveyed before it enters the log, and travels in it. Other entries may come between the two.
// All shards see those, and so agree on how far the survey still holds:
//
//	since the survey                   the write
//	the catalog has changed            is rejected, and its node surveys again
//	the import to undo was written to  likewise
//	reports were removed or moved      expires nothing; an undo removes no subject; a new retention
//	                                   is rejected, and its node surveys again
//	a report of the future was put     likewise, since the survey has not checked its date
//	reports were put                   an undo removes no subject; a new market zone is rejected,
//	                                   and its node surveys again

// ErrStaleSurvey means that a write was rejected because it needs a newer survey.
var ErrStaleSurvey = errors.New("the survey of the shards is out of date")

// StaleSurvey returns ErrStaleSurvey with the code of an error that clients retry.
func StaleSurvey() error {
	return fmt.Errorf("%w: %w", ErrStaleSurvey,
		protocol.Errorf(protocol.CodeUnavailable, "concurrent writes changed what it was checked against; nothing was changed, so try again"))
}

// Survey is what shards have found for a write.
type Survey struct {
	ID    uint64 // random; with the log index it identifies the write
	Index uint64 // each shard had applied at least this entry
	Dates []Dates
	// Used has a bit for each subject that the import of an undo has created or changed, in key
	// order. It is set if the subject keeps reports in a split table.
	Used []byte
	// Zones has what the accepting node has taken from its zone data. It is the only part that the
	// survey of a full copy has.
	Zones []ZoneNote
}

// Dates describes the report dates of a split table, after the removals of the write.
type Dates struct {
	Table   uint32
	Newest  int64  // series.NoDate = there are no reports
	Oldest  int64  // series.Latest = there are none, or it was not asked for
	Subject string // the first key with a report of Newest, if Oldest was asked for

	current bool // it was found while the write was applied
}

// DatesOf returns the dates of a table. They are those of an empty one if the survey has none.
func (s *Survey) DatesOf(table uint32) *Dates {
	i := slices.IndexFunc(s.Dates, func(d Dates) bool { return d.Table == table })
	if i < 0 {
		i, s.Dates = len(s.Dates), append(s.Dates, Dates{Table: table, Newest: series.NoDate, Oldest: series.Latest})
	}
	return &s.Dates[i]
}

// Add adds what another shard has found.
func (s *Survey) Add(other *Survey) {
	for _, theirs := range other.Dates {
		d := s.DatesOf(theirs.Table)
		if theirs.Newest > d.Newest || theirs.Newest == d.Newest && theirs.Subject < d.Subject {
			d.Newest, d.Subject = theirs.Newest, theirs.Subject
		}
		d.Oldest = min(d.Oldest, theirs.Oldest)
	}
	for i, bits := range other.Used {
		s.setUsed(i, bits)
	}
}

func (s *Survey) setUsed(i int, bits byte) {
	for len(s.Used) <= i {
		s.Used = append(s.Used, 0)
	}
	s.Used[i] |= bits
}

// A version begins an encoded survey. Surveys are in the log, so another version needs a new write
// level.
const (
	surveyVersion      = 1
	zonedSurveyVersion = 2 // has Zones, which occur only from the write level of market zones on
)

// Encode returns the form of protocol.Write.Survey.
func (s *Survey) Encode() []byte {
	var w partial.Writer
	if len(s.Zones) == 0 {
		w.Int(surveyVersion)
	} else {
		w.Int(zonedSurveyVersion)
		writeZones(&w, s.Zones)
	}
	w.Uint64(s.ID)
	w.Uint64(s.Index)
	w.Int(len(s.Dates))
	for _, d := range s.Dates {
		w.Int64(int64(d.Table))
		w.Int64(d.Newest)
		w.Int64(d.Oldest)
		w.String(d.Subject)
	}
	w.Bytes(s.Used)
	return w
}

// Decode reads what Encode returns. Used refers to data.
func (s *Survey) Decode(data []byte) error {
	r := partial.NewReader(data)
	var zones []ZoneNote
	switch r.Int() {
	case surveyVersion:
	case zonedSurveyVersion:
		zones = readZones(r)
	default:
		r.Fail()
	}
	*s = Survey{ID: r.Uint64(), Index: r.Uint64(), Zones: zones}
	for range r.Count(protocol.MaxTables + 1) {
		s.Dates = append(s.Dates, Dates{Table: uint32(r.Int64()), Newest: r.Int64(), Oldest: r.Int64(), Subject: r.String()})
	}
	s.Used = r.Bytes()
	return r.Close()
}

func isUndo(w *protocol.Write) bool { return w.Remove != nil && w.Remove.Undo }

func isJoin(w *protocol.Write) bool { return w.Rename != nil && w.Rename.Join }

// DependsOnShards reports whether a write cannot be applied without a survey of all shards.
func DependsOnShards(rt *model.Root, w *protocol.Write) bool {
	return rt.Share() != nil && (isUndo(w) || isJoin(w) && rt.HasPartial() || len(expiring(rt, w)) > 0 || rezonesSplit(rt, w))
}

// expiring returns the slots of the split tables in which a write, other than an undo, may expire
// reports.
func expiring(rt *model.Root, w *protocol.Write) (slots []int) {
	switch p := PutOf(w); {
	case p != nil && len(p.Reports) > 0:
		if slot, ok := partialTable(rt, p.Table); ok && rt.Catalog().Table(slot).Keep != "" {
			return []int{slot}
		}
	case w.Remove != nil && w.Remove.Kind == protocol.RemoveExpired:
		if slot, ok := partialTable(rt, w.Remove.Table); ok {
			return []int{slot}
		}
	case w.Tables != nil:
		for i := range w.Tables.Tables {
			t := &w.Tables.Tables[i]
			if slot, ok := partialTable(rt, t.Name); ok && retentionOf(t).N > 0 && !slices.Contains(slots, slot) {
				slots = append(slots, slot)
			}
		}
	}
	return slots
}

// takeSurvey decodes the survey of a write, or rejects a write that needs a newer one. A restore
// counts as a change of the catalog, so no survey is applied to other data than it describes.
func (d *draft) takeSurvey(w *protocol.Write) error {
	s, written := &d.share.survey, &d.w.sharing.written
	if *s = (Survey{}); w.Survey != "" && s.Decode([]byte(w.Survey)) != nil {
		return validate.BadRequest("the survey of the write is malformed")
	}
	switch {
	case !DependsOnShards(d.next, w):
		*s = Survey{ID: s.ID}
	case w.Survey == "":
		return StaleSurvey()
	case d.preview: // it changes nothing, and takes the survey as it is
	case d.next.Catalog().Version() > s.Index, isUndo(w) && written.Imports[w.Remove.Import] > s.Index,
		w.Tables != nil && written.Removed > s.Index,
		isJoin(w) && max(written.Put, written.Removed) > s.Index: // reports may collide now
		return StaleSurvey()
	case written.Put > s.Index && rezonesSplit(d.next, w):
		return fmt.Errorf("pause the writes to split tables while the market zone of one is set: %w", StaleSurvey())
	}
	return nil
}

// surveyed returns the dates of a split table, which the write may update.
func (d *draft) surveyed(slot int) *Dates {
	return d.share.survey.DatesOf(d.next.Catalog().Table(slot).Number)
}

// usedElsewhere reports whether subject i of an undo (Survey.Used) may keep split reports.
func (d *draft) usedElsewhere(i int) bool {
	s, written := &d.share.survey, &d.w.sharing.written
	if !d.preview && max(written.Put, written.Removed) > s.Index {
		return d.next.HasPartial()
	}
	return i/8 < len(s.Used) && s.Used[i/8]>>(i%8)&1 != 0
}

// noteShareDates notes the dates of reports that are put into a split table with a retention.
// r.newest may so be that of another shard's report, but never of one that was removed.
func (d *draft) noteShareDates(slot int, r *retained, reports []protocol.Report) {
	dates := d.surveyed(slot)
	for i := range reports {
		date := reports[i].ReportDate
		dates.Newest, r.newest, r.floor = max(dates.Newest, date), max(r.newest, date), min(r.floor, date)
		if date < r.dueAt { // its survey is older than the cutoff
			r.due = nil
		}
	}
}

// expireShare is expire for a split table. What it drops follows from the survey and the store
// alone, so that all nodes of a shard drop the same.
func (d *draft) expireShare(slot int, r *retained) (done protocol.Removed) {
	dates := d.surveyed(slot)
	if !dates.current && d.w.sharing.written.Removed > d.share.survey.Index { // the newest report may be gone
		r.behind = true
		return done
	}
	done = d.expireBefore(slot, r, dates.Newest, &d.share.expired)
	if r.newest > dates.Newest { // a concurrent put has moved the cutoff further
		r.behind = r.floor < retentionOf(d.next.Catalog().Table(slot)).Cutoff(r.newest)
	}
	return done
}
