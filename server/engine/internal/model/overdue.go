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

// A subject is overdue once it has missed its own next report, but never before the least limit of
// its table's cadence.
const (
	// overdueDaily is in days, and exceeds the longest holiday of a market.
	overdueDaily = 14
	// overdueMonthly is in months.
	overdueMonthly = 3
	// overdueQuarterly is in days. An annual report is over 400 days old when the next one appears.
	overdueQuarterly = 550

	// missedIntervals is the number of usual intervals after which a subject has missed a report.
	missedIntervals = 2
	// MaxInterval is the longest usual interval that counts, in days.
	MaxInterval = 366
)

// AgeLimit says from which age the reports of a table are overdue.
type AgeLimit struct {
	// Least is the limit of a subject that reports often.
	Least expr.Span
	// Fixed is set if all subjects have that limit, because the table has the setting "overdue".
	Fixed bool
}

// FirstDay returns the earliest day of a report that is not overdue, if ages count from a day.
// interval is the usual number of days between the subject's reports.
func (a AgeLimit) FirstDay(from, interval int64) int64 {
	if from < protocol.MinTime/protocol.SecondsPerDay {
		return from
	}
	first := a.Least.Start(from)
	if a.Fixed {
		return first
	}
	return min(first, from-missedIntervals*min(interval, MaxInterval))
}

// Weekly returns rows whose newest reports are regular and at most a week apart, so that they have
// the least limit of age. It may omit such a row.
func (c *Chunk) Weekly() *expr.Bits { return &c.weekly }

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

// Census counts the subjects that have reports in a table.
type Census struct {
	// Subjects and Regular add up over shards. Regular counts those that report regularly.
	Subjects, Regular int
	// Lone is the greatest number of subjects whose only report is of the same day.
	Lone int
}

// Irregularity is positive if fewer than half of the subjects report regularly. It adds up too.
func (c Census) Irregularity() int { return c.Subjects - 2*c.Regular }

// ShowsQuotes reports whether most subjects have only a report of the same day, as in a file of the
// latest quotes. Regular subjects count too, so that this holds while the next day's quotes arrive.
func (c Census) ShowsQuotes() bool { return c.Lone > 1 && 2*(c.Lone+c.Regular) > c.Subjects }

// Census returns the counts of this node's subjects.
func (t *Table) Census() Census {
	_, lone := t.LoneLeader()
	return Census{Subjects: t.series, Regular: t.regular, Lone: lone}
}

// HoldsEvents reports whether the table in a slot is a daily table of rare events.
func (c *Catalog) HoldsEvents(slot int) bool { return slices.Contains(c.events, slot) }

// MayHoldEvents reports whether HoldsEvents depends on the data of a table.
func (c *Catalog) MayHoldEvents(slot int) bool {
	t := c.tables[slot]
	return t.Cadence == protocol.CadenceDay && (t.Overdue == "" || t.Overdue == protocol.OverdueNever)
}

// Expires reports whether the reports of a table can become overdue.
func (c *Catalog) Expires(slot int) bool {
	return c.tables[slot].Overdue != protocol.OverdueNever && !c.HoldsEvents(slot)
}

// AgeLimit returns the limit of a table for which Expires is true.
func (c *Catalog) AgeLimit(slot int) (limit AgeLimit) {
	switch t := c.tables[slot]; {
	case t.Overdue != "":
		limit.Least.N, limit.Least.Unit, _ = timespan.ParseAge(t.Overdue) // The write has checked it.
		limit.Fixed = true
	case t.Cadence == protocol.CadenceDay:
		limit.Least = expr.Span{N: overdueDaily, Unit: 'd'}
	case t.Cadence.Monthly():
		limit.Least = expr.Span{N: overdueMonthly, Unit: 'm'}
	default:
		limit.Least = expr.Span{N: overdueQuarterly, Unit: 'd'}
	}
	return limit
}

// Edition identifies the catalog together with its verdicts, for the keys of caches.
func (c *Catalog) Edition() uint64 { return c.version ^ c.eventsHash }

var editionSeed = maphash.MakeSeed()

// judged returns the edition of the catalog for the given counts of each table.
func (c *Catalog) judged(census func(slot int) Census) *Catalog {
	var buffer [8]int
	events := buffer[:0]
	for slot := range c.tables {
		if !c.MayHoldEvents(slot) {
			continue
		}
		if counts := census(slot); counts.Irregularity() > 0 && !counts.ShowsQuotes() {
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
