package write

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Every shard applies every write, and keeps only its own subjects' reports of split tables.
// Invariants:
//
//   - Whether a write is accepted, and what it does to anything but those reports, depends only on
//     what all shards have and on the write's survey (survey.go).
//   - Reports, stamps, lists of created reports and journals of a split table are at the owner of
//     their key, and nowhere else.
//   - Each report is counted by exactly one shard (counts.go).

// sharing is the writer's copy of the records of a share.
type sharing struct {
	types   map[string]bool // report types of split tables
	written store.Written
}

// loadSharing reads the records of a share, and numbers its report types, so that all shards know
// the same ones.
func (w *Writer) loadSharing(st *store.Store) (s sharing, err error) {
	if share := st.Share(); !share.Split() {
		return s, nil
	}
	names, err := st.Types()
	if err != nil {
		return s, err
	}
	s.types = map[string]bool{}
	for _, name := range names {
		s.types[name] = true
		w.Dictionaries.Types.Intern(name)
	}
	s.written, err = st.Written()
	return s, err
}

// shareDraft is the part of a draft that only a share uses.
type shareDraft struct {
	survey  Survey           // of the write that is being applied
	summed  bool             // that write counts only the subjects that this shard owns
	expired protocol.Removed // draft.expired for split tables, in which it differs between shards
	written bool             // sharing.written has changed
	growth  int              // bounds the reports that the draft adds to one series
}

// writeShare is write on a shard.
func (d *draft) writeShare(w *protocol.Write) error {
	if err := d.takeSurvey(w); err != nil {
		return err
	}
	d.share.summed = Summed(d.next, w)
	if err := d.execute(w); err != nil || d.preview {
		return err
	}
	d.noteWritten(w)
	d.noteForeignEdits(w)
	if w.Remove != nil || w.Rename != nil {
		d.w.outcomes.add(outcomeKey{d.index, d.share.survey.ID}, Counts{w.Removed, d.share.summed})
	}
	return nil
}

// partialTable returns the slot of a table, if other shards have reports of it.
func partialTable(rt *model.Root, ref string) (slot int, ok bool) {
	slot, ok = rt.Catalog().Find(ref)
	return slot, ok && rt.Partial(slot)
}

// PutOf returns the Put of a write, or of its feed, or nil.
func PutOf(w *protocol.Write) *protocol.Put {
	if w.Feed != nil {
		return &w.Feed.Put
	}
	return w.Put
}

// noteWritten records which surveys an applied write has outdated.
func (d *draft) noteWritten(w *protocol.Write) {
	written := &d.w.sharing.written
	mark := func(index *uint64) { *index, d.share.written = d.index, true }
	var id protocol.ImportID
	switch p := PutOf(w); {
	case p != nil:
		id = p.Import
		slot, partial := partialTable(d.next, p.Table)
		if partial && len(p.Reports) > 0 {
			mark(&written.Put)
		}
		if partial && (w.Feed != nil && len(w.Feed.Removals) > 0 || d.next.Catalog().Table(slot).Keep == "" && hasFuture(p, w.Time)) {
			mark(&written.Removed)
		}
		if partial && slices.ContainsFunc(p.Reports, isDeclared) {
			d.w.Declared.add(d.next.Catalog().Table(slot).Number)
		}
		d.share.growth += len(p.Reports)
	case w.Subjects != nil:
		id = w.Subjects.Import
	case w.Delete != nil:
		if _, partial := partialTable(d.next, w.Delete.Table); partial {
			mark(&written.Removed)
		}
	case d.share.summed && (w.Remove == nil || w.Remove.Kind != protocol.RemoveExpired):
		mark(&written.Removed)
	}
	if isUndo(w) || isJoin(w) {
		d.share.growth += protocol.MaxSubjectRows
	}
	if isUndo(w) {
		d.w.Declared.forgetShards()
	}
	if id.Given() {
		written.Imports[id], d.share.written = d.index, true
	}
}

// hasFuture reports whether a Put has a date for which checkNewRetention may reject a retention.
func hasFuture(p *protocol.Put, now int64) bool {
	limit := now + int64(protocol.CadenceDay.MaxStep())*protocol.SecondsPerDay
	for i := range p.Reports {
		if p.Reports[i].ReportDate > limit {
			return true
		}
	}
	return false
}

// flushWritten writes what noteWritten has recorded into the batch.
func (d *draft) flushWritten() {
	if written := &d.w.sharing.written; d.share.written {
		maps.DeleteFunc(written.Imports, func(id protocol.ImportID, _ uint64) bool {
			return !slices.ContainsFunc(d.next.Imports(), func(m *protocol.Import) bool { return m.ID == id })
		})
		d.batch.PutWritten(written)
	}
}

// ownPart returns a Put to a split table without the reports of other shards. It creates the
// subjects and records the report types of all reports, as every other shard does.
func (d *draft) ownPart(p *protocol.Put, info *protocol.Table, notes *importer) *protocol.Put {
	own := *p
	own.Reports = make([]protocol.Report, 0, len(p.Reports)/d.next.Share().Shards)
	for rest := p.Reports; len(rest) > 0; {
		run := rest[:ofSameSubject(rest)]
		if rest = rest[len(run):]; d.next.Owns(notes.subjectNumber(run[0].Subject)) {
			own.Reports = append(own.Reports, run...)
		}
	}
	for i := range p.Reports {
		switch name := p.Reports[i].Type; {
		case i > 0 && name == p.Reports[i-1].Type:
		case name == "":
			d.shareType(info.DefaultReportType)
		default:
			d.shareType(name)
		}
	}
	return &own
}

// shareType records a report type of a split table.
func (d *draft) shareType(name string) {
	if !d.w.sharing.types[name] {
		d.w.sharing.types[strings.Clone(name)] = true
		d.w.Dictionaries.Types.Intern(name)
		d.batch.PutType(name)
	}
}

// setHashSlot gives a slot to a key that no subject has.
func (d *draft) setHashSlot(key string, slot uint16) {
	switch {
	case d.next.Share() == nil || !d.build.SetHashSlot(key, slot):
	case slot == protocol.SlotOf(key):
		d.batch.DeleteSlot(key)
	default:
		d.batch.PutSlot(key, slot)
	}
}

// releaseHashSlot forgets the slot of a key whose subject is gone, with all records of imports. An
// undo leaves such records of other imports, and so leaves the key at their shard.
func (d *draft) releaseHashSlot(key string) { d.setHashSlot(key, protocol.SlotOf(key)) }

// checkPlacements rejects a catalog in which a table is no longer split, since no node has all of
// its reports.
func checkPlacements(rt *model.Root, grown *model.Catalog) error {
	for slot := range rt.Slots() {
		if t := grown.Table(slot); rt.Partial(slot) && t.Placement != protocol.PlacementSplit {
			return validate.BadRequest("table %q is split over %d shards, and its placement cannot be changed back; export it and import it "+
				"into a new table, or restore a backup into a cluster of one shard", t.Name, rt.Share().Shards)
		}
	}
	return nil
}

// split drops what belongs to other shards of a table that has just become split. Until then all
// shards have all of it, so they need no survey, and they record the same report types.
func (d *draft) split(slot int) error {
	dates := d.inspectDates(slot, true, false)
	dates.current = true
	d.share.survey.Dates = append(d.share.survey.Dates, dates)
	d.w.outdateRetention()
	number, types := d.next.Catalog().Table(slot).Number, d.w.Dictionaries.Types.All()
	d.eachSeries(slot, func(n uint32, s series.Cursor) bool {
		distinct := s.Len()
		if s.Regular(0, distinct) { // they have one type
			distinct = 1
		}
		for i := range distinct {
			if typ := s.Report(i).Type(); i == 0 || typ != s.Report(i-1).Type() {
				d.shareType(types[typ])
			}
		}
		if !d.next.Owns(n) {
			d.batch.DeleteRows(number, d.next.Key(n))
			d.table(slot).staged(n).forget()
		}
		return true
	})
	d.stale[slot], d.everything = true, true
	for _, m := range d.importsIn(number) {
		if err := d.splitImport(m.ID, number); err != nil {
			return err
		}
	}
	return nil
}

// splitCreated is split for an import's lists of created reports.
func (d *draft) splitCreated(id protocol.ImportID, table uint32) error {
	parts, err := d.w.store.CreatedSubjects(id, table)
	drop := func(at place) {
		if at.id == id && at.table == table && !d.next.OwnsKey(at.subject) {
			d.created[at] = &createdBy{parts: parts[at.subject], changed: true}
		}
	}
	for at := range d.created {
		drop(at)
	}
	for subject := range parts {
		drop(place{id, table, subject})
	}
	return err
}

// splitImport is split for the records of an import.
func (d *draft) splitImport(id protocol.ImportID, table uint32) error {
	if err := d.splitCreated(id, table); err != nil {
		return err
	}
	journals, err := d.readJournals(id)
	if err != nil {
		return err
	}
	for at, records := range journals {
		if at.table != table {
			continue
		}
		for _, r := range records { // an undo may restore a type that no report has any more
			steps, err := store.DecodeReportSteps(nil, at.subject, r.Steps)
			if err != nil {
				return err
			}
			for i := range steps {
				d.shareType(steps[i].Before.Type)
			}
		}
		if !d.next.OwnsKey(at.subject) {
			if _, err := d.takeJournal(at); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkJoinSlots rejects a join that might move reports to another shard. It compares slots, not
// shards, so that the outcome does not depend on their number.
func checkJoinSlots(rt *model.Root, r *protocol.Rename) error {
	if !rt.HasPartial() || rt.HashSlot(r.From) == rt.HashSlot(r.To) {
		return nil
	}
	return validate.BadRequest("subjects %q and %q are in different slots (%d and %d), and cannot be joined in a cluster with split tables; "+
		"export the reports of %q, import them as %q, and delete the subject", r.From, r.To, rt.HashSlot(r.From), rt.HashSlot(r.To), r.From, r.To)
}

// planShare is planSeries for a split table, where a join cannot be rejected. Its survey has
// ruled out collisions; should one remain, all nodes keep the report of the remaining subject.
func (d *draft) planShare(p *joinPlan, slot int) error {
	from, err := d.seriesNow(slot, p.from)
	if err != nil || !from.Exists() {
		return err
	}
	to, err := d.seriesNow(slot, p.to)
	if p.series[slot] = from; err != nil || !to.Exists() {
		return err
	}
	var colliding []int
	for i := range from.Len() {
		if d.w.editor().Find(to, from.Report(i).ID()) >= 0 {
			colliding = append(colliding, i)
		}
	}
	d.take(slot, p.from, from, colliding, &protocol.Removed{})
	if from, err = d.seriesNow(slot, p.from); err == nil && from.Exists() {
		p.series[slot] = d.reader.Open(d.w.editor().Merge(from, to))
	}
	return err
}
