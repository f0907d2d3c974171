package model

import (
	"hash/maphash"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/timespan"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file decides after which age the reports of a table are overdue, and which subjects are
// delisted (docs/reference/as-of.md).
//
// Whether a daily table holds events follows from its data, but changes how expressions compile.
// The verdicts are therefore part of the Catalog. When one changes, the root gets another edition
// of its catalog, which outdates programs, formulas and watches as any change of the catalog does.
// A catalog that a write checks has no verdicts, so all nodes accept the same writes.

// These are the default limits of age, in days.
const (
	overdueDaily    = 14
	overduePeriodic = 550
)

// maxRegularGap is the largest average number of days between the reports of a subject that reports
// regularly. It admits weekly data with a few gaps.
const maxRegularGap = 8

// reportsRegularly reports whether the reports of a series follow each other within days.
func reportsRegularly(s series.Cursor) bool {
	if !s.Exists() {
		return false
	}
	gaps := s.Len() - 1
	days := (protocol.DayStart(s.Date(0)) - protocol.DayStart(s.Date(gaps))) / protocol.SecondsPerDay
	return days > 0 && days <= maxRegularGap*int64(gaps)
}

// Census counts the subjects that have reports in a table, and those of them that report regularly.
// The counts of several shards add up.
type Census struct{ Subjects, Regular int }

// Irregularity is positive if fewer than half of the subjects report regularly. It adds up too.
func (c Census) Irregularity() int { return c.Subjects - 2*c.Regular }

// Census returns the counts of this node's subjects.
func (t *Table) Census() Census { return Census{Subjects: t.series, Regular: t.regular} }

// HoldsEvents reports whether the table in a slot is a daily table of rare events.
func (c *Catalog) HoldsEvents(slot int) bool { return slices.Contains(c.events, slot) }

// MayHoldEvents reports whether HoldsEvents depends on the data of a table.
func (c *Catalog) MayHoldEvents(slot int) bool {
	t := c.tables[slot]
	return t.Cadence == protocol.CadenceDay && (t.Overdue == "" || t.Overdue == protocol.OverdueNever)
}

// OverdueAfter returns the age beyond which the reports of a table are overdue, if there is a
// limit.
func (c *Catalog) OverdueAfter(slot int) (age expr.Span, limited bool) {
	if c.tables[slot].Overdue == protocol.OverdueNever || c.HoldsEvents(slot) {
		return age, false
	}
	return c.AgeLimit(slot), true
}

// AgeLimit is OverdueAfter for a table that is known to have a limit.
func (c *Catalog) AgeLimit(slot int) (age expr.Span) {
	switch t := c.tables[slot]; {
	case t.Overdue != "":
		age.N, age.Unit, _ = timespan.ParseAge(t.Overdue) // The write has checked it.
		return age
	case t.Cadence == protocol.CadenceDay:
		return expr.Span{N: overdueDaily, Unit: 'd'}
	}
	return expr.Span{N: overduePeriodic, Unit: 'd'}
}

// Edition identifies the catalog together with its verdicts, for the keys of caches.
func (c *Catalog) Edition() uint64 { return c.version ^ c.eventsHash }

var editionSeed = maphash.MakeSeed()

// judged returns the edition of the catalog for the given counts of each table.
func (c *Catalog) judged(census func(slot int) Census) *Catalog {
	var buffer [8]int
	events := buffer[:0]
	for slot := range c.tables {
		if c.MayHoldEvents(slot) && census(slot).Irregularity() > 0 {
			events = append(events, slot)
		}
	}
	if slices.Equal(events, c.events) {
		return c
	}
	if other := c.otherEdition.Load(); other != nil && slices.Equal(events, other.events) {
		return other
	}
	other := NewCatalog(c.tables, c.version)
	other.events = slices.Clone(events)
	for _, slot := range events {
		other.eventsHash ^= maphash.Comparable(editionSeed, slot)
	}
	c.otherEdition.Store(other)
	return other
}

// JudgeTables gives the next root the edition of its catalog that fits its reports. A shard judges
// a split table by its own share, which is only a guess; see Root.WithCensus.
func (b *Builder) JudgeTables() {
	b.next.catalog = b.next.catalog.judged(func(slot int) Census { return b.next.tables[slot].Census() })
}

// WithCensus returns the root, or a copy for one query, whose catalog fits the counts of all shards
// in the split tables of some slots.
func (r *Root) WithCensus(shared map[int]Census) *Root {
	judged := r.catalog.judged(func(slot int) Census {
		if counts, ok := shared[slot]; ok {
			return counts
		}
		return r.tables[slot].Census()
	})
	if judged == r.catalog {
		return r
	}
	with := *r
	with.catalog = judged
	return &with
}

func isDelisted(s *protocol.Subject) bool {
	return strings.EqualFold(s.Status, protocol.StatusDelisted)
}

// noteStatus records whether the subject of a row is delisted on any day. t may be nil.
func (sc *subjectChunk) noteStatus(row int, t *Timeline) {
	sc.everDelisted[row/64] &^= 1 << (row % 64)
	if isDelisted(sc.all[row]) || t != nil && slices.ContainsFunc(t.states, isDelisted) {
		sc.everDelisted.Set(row)
	}
}

// EverDelisted returns the rows of a chunk whose subjects are delisted on any day.
func (r *Root) EverDelisted(chunk int) *expr.Bits { return &r.subjects[chunk].everDelisted }

// Delisted reports whether a subject is delisted at a time. An initial status says nothing about
// the past, so it counts only if the query is about the present.
func (r *Root) Delisted(number uint32, time int64, present bool) bool {
	if !r.EverDelisted(int(number >> ChunkBits)).Has(int(number & ChunkMask)) {
		return false
	}
	t := r.dated.of(number)
	if t == nil {
		return present
	}
	return isDelisted(t.At(time)) && (present || !isDelisted(t.states[0]))
}
