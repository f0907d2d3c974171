package importer

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/cespare/xxhash/v2"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file finds reports and values that queries will not see: those of a type that is not among
// the table's defaults, and those that a later declaration lacks.

// sighting is a recent report of the file.
type sighting struct {
	key      uint64 // never 0
	declared protocol.Instant
	values   uint64   // bit i%64 is set if column i has a value
	count    int      // It counts the values, since several columns may share a bit.
	_        [24]byte // a sighting fills one cache line
}

// sightings remembers the last report of a hash in a fixed number of slots. In a large file it
// misses pairs that are far apart, which a warning can afford.
type sightings []sighting

const sightingSlots = 1 << 14

// sightingKey combines the hashes of a subject and a type with a date. They have no seed, so that a
// file always gets the same warnings.
func sightingKey(subject uint64, date int64, typ uint64) uint64 {
	const odd = 0x9e3779b97f4a7c15
	return (bits.RotateLeft64((subject^uint64(date))*odd, 32) ^ typ) | 1
}

func sightingSlot(key uint64) uint32 { return uint32(key >> 1 % sightingSlots) }

// swap remembers a report, and returns the last one with its key.
func (s *sightings) swap(now sighting) (before sighting, ok bool) {
	if *s == nil {
		*s = make(sightings, sightingSlots)
	}
	slot := &(*s)[sightingSlot(now.key)]
	before, *slot = *slot, now
	return before, before.key == now.key
}

func (s *sightings) prefetch(keys []uint64) {
	if *s == nil {
		return
	}
	var slots [examinedAtOnce]uint32
	for n, key := range keys {
		slots[n] = sightingSlot(key)
	}
	prefetch.Indexed(unsafe.Pointer(&(*s)[0]), unsafe.Sizeof(sighting{}), slots[:len(keys)])
}

// watchHidden examines up to examinedAtOnce reports.
func (i *importer) watchHidden(reports []protocol.Report) {
	for n := range reports {
		i.countType(&reports[n])
	}
	if i.table.Amendments == protocol.AmendmentsMerge {
		return
	}
	var keys [examinedAtOnce]uint64
	var subject, typ uint64
	for n := range reports {
		r := &reports[n]
		if n == 0 || r.Subject != reports[n-1].Subject || r.Type != reports[n-1].Type {
			subject, typ = xxhash.Sum64String(r.Subject), xxhash.Sum64String(cmp.Or(r.Type, i.seen.defaultType))
		}
		keys[n] = sightingKey(subject, r.ReportDate, typ)
	}
	i.hidden.prefetch(keys[:len(reports)])
	for n := range reports {
		i.watchAmendments(&reports[n], keys[n])
	}
}

// countType counts a report by whether its type is among the table's default types.
func (i *importer) countType(r *protocol.Report) {
	typ := cmp.Or(r.Type, i.seen.identities.defaultType)
	switch {
	case len(i.table.ReportTypes) == 0:
	case slices.Contains(i.table.ReportTypes, typ):
		i.sum.Listed++
	default:
		i.sum.Unlisted++
		if len(i.sum.UnlistedTypes) < protocol.MaxReportTypes && !slices.Contains(i.sum.UnlistedTypes, typ) {
			i.sum.UnlistedTypes = append(i.sum.UnlistedTypes, typ)
		}
	}
}

func compareDeclared(a, b protocol.Instant) int {
	switch {
	case a.Before(b):
		return -1
	case b.Before(a):
		return 1
	}
	return 0
}

// watchAmendments notes a report that lacks values of an earlier declaration in the file, or has
// values that a later one lacks.
func (i *importer) watchAmendments(r *protocol.Report, key uint64) {
	if !r.DeclareDate.Given || i.sum.Hiding != "" {
		return
	}
	now := sighting{key: key, declared: r.DeclareDate}
	for column, v := range r.Values {
		if v == v {
			now.values |= 1 << (column % 64)
			now.count++
		}
	}
	earlier, ok := i.hidden.swap(now)
	if earlier.declared.Seconds > now.declared.Seconds {
		earlier, now = now, earlier
	}
	if ok && earlier.declared != now.declared && (earlier.values&^now.values != 0 || earlier.count > now.count) {
		i.sum.Hiding = declarationText(r.Subject, r.ReportDate, now.declared)
	}
}

func declarationText(subject string, date int64, declared protocol.Instant) string {
	return fmt.Sprintf("%s, report_date %s, declare_date %s", subject, times.Format(date), times.Format(declared.Seconds))
}

// declaration is the state of a report: which indicators have a value.
type declaration struct {
	declared protocol.Instant
	has      map[string]bool
}

// findHiding is watchAmendments for the reports of the batch and the stored ones. It queries all
// columns, so it does that only for a report date that has another stored declaration.
func (c *comparison) findHiding(changes *Changes) error {
	t := &c.im.table
	if t.Amendments == protocol.AmendmentsMerge || c.im.hiding.Load() {
		return nil
	}
	q := protocol.Period{View: protocol.View{Table: t.Name, IDs: append(t.IDs(), protocol.ReportDateField), With: protocol.WithSuperseded},
		Range: protocol.Range{From: protocol.At(protocol.MaxTime), To: protocol.At(protocol.MinTime)}}
	amended := c.amendedRows()
	for _, rows := range amended {
		q.Subjects = append(q.Subjects, rows[0].Subject)
		q.Range.From.Seconds, q.Range.To.Seconds = min(q.Range.From.Seconds, rows[0].ReportDate), max(q.Range.To.Seconds, rows[0].ReportDate)
	}
	slices.Sort(q.Subjects)
	stored := map[uint64][]declaration{}
	for q.Subjects = range slices.Chunk(slices.Compact(q.Subjects), compareSubjects) {
		if err := EachStored(c.im.ctx, c.im.o.Stored, q, func(res *protocol.Result) { c.collect(res, amended, stored) }); err != nil {
			return err
		}
	}
	for key, rows := range amended {
		if later, ok := hiding(c.declarationsAfter(stored[key], rows)); ok {
			if text := declarationText(rows[0].Subject, rows[0].ReportDate, later); changes.Hiding == "" || text < changes.Hiding {
				changes.Hiding = text
			}
			c.im.hiding.Store(true)
		}
	}
	return nil
}

// amendedRows returns the reports of the batch whose date and type have a stored declaration that
// the batch does not have, by the hash of subject, date and type.
func (c *comparison) amendedRows() map[uint64][]*protocol.Report {
	others := map[uint64]bool{}
	declared := slices.ContainsFunc(c.put.Reports, func(r protocol.Report) bool { return r.DeclareDate.Given })
	for _, res := range c.stored {
		for i := range res.Subjects {
			h, key := &res.Heads[i], res.Subjects[i].Key
			if (declared || h.DeclareDate.Given) && c.rows[c.hash(key, h.Type, h.ReportDate, h.DeclareDate)] == nil {
				others[c.hash(key, h.Type, h.ReportDate, protocol.Instant{})] = true
			}
		}
	}
	amended := map[uint64][]*protocol.Report{}
	for n := 0; n < len(c.put.Reports) && len(others) > 0; n++ {
		r := &c.put.Reports[n]
		if key := c.hash(r.Subject, r.Type, r.ReportDate, protocol.Instant{}); others[key] {
			amended[key] = append(amended[key], r)
		}
	}
	return amended
}

// collect adds the stored declarations of the amended reports.
func (c *comparison) collect(res *protocol.Result, amended map[uint64][]*protocol.Report, stored map[uint64][]declaration) {
	ids := c.im.table.IDs()
	for i := range res.Subjects {
		h := &res.Heads[i]
		key := c.hash(res.Subjects[i].Key, h.Type, h.ReportDate, protocol.Instant{})
		if amended[key] == nil {
			continue
		}
		d := declaration{h.DeclareDate, map[string]bool{}}
		for column, id := range ids {
			d.has[id] = !protocol.IsMissing(res.Value(i, column))
		}
		stored[key] = append(stored[key], d)
	}
}

// declarationsAfter returns the declarations of a report date and type after rows are written.
func (c *comparison) declarationsAfter(all []declaration, rows []*protocol.Report) []declaration {
	ids := slices.Clone(c.put.IDs)
	for n, column := range c.columns { // a file may name an indicator by its code
		if column < len(ids) {
			ids[column] = c.asked[n]
		}
	}
	for _, r := range rows {
		at := slices.IndexFunc(all, func(d declaration) bool { return compareDeclared(d.declared, r.DeclareDate) == 0 })
		if at < 0 {
			at, all = len(all), append(all, declaration{r.DeclareDate, map[string]bool{}})
		}
		if c.put.Keep&protocol.KeepColumns == 0 {
			clear(all[at].has)
		}
		for column, id := range ids {
			if !isAbsent(r, column) {
				all[at].has[id] = !protocol.IsMissing(r.Values[column])
			}
		}
	}
	return all
}

// hiding returns the date of a declaration that lacks a value of the one before it.
func hiding(all []declaration) (later protocol.Instant, ok bool) {
	slices.SortFunc(all, func(a, b declaration) int { return compareDeclared(a.declared, b.declared) })
	for n := 1; n < len(all); n++ {
		for id, has := range all[n-1].has {
			if has && !all[n].has[id] {
				return all[n].declared, true
			}
		}
	}
	return later, false
}
