package screen

import (
	"context"
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// universe is the subjects of a query at one point in time. It implements expr.Universe by joining
// its parts. It must not be copied after init.
type universe struct {
	ctx context.Context
	View
	service *Service

	reader  pit.Reader
	members memberSet
	dates   sweepSchedule
	budget  budgetTracker
	derived columnLookup
	across  acrossLookup
	groups  groupLookup
	texts   textLookup
	block   subjectBlock
	ends    tableEnds

	resolver       model.Resolver
	request        *protocol.Screen
	scope          universeScope
	clock          *pit.Table  // of a cross-section: members need a report of its day or period there
	freshMembers   []uint32    // the memory of keepFresh
	aggregateReads model.Reads // the memory of aggregateVersion
	formulaValues  int         // see Work.Formulas
}

// The machine looks for these interfaces at run time, and caches nothing without them.
var (
	_ expr.CachingUniverse = (*universe)(nil)
	_ expr.DerivedSource   = (*subjectBlock)(nil)
	_ expr.TextSource      = (*subjectBlock)(nil)
)

// init gives each part of a new universe what it needs.
func (u *universe) init(s *Service) {
	u.service = s
	u.dates = sweepSchedule{service: s, reader: &u.reader}
	u.budget = budgetTracker{service: s, view: &u.View, reader: &u.reader, members: &u.members, dates: &u.dates}
	u.derived = columnLookup{cache: &s.columns, reader: &u.reader, members: &u.members, dates: &u.dates,
		admission: admissionPolicy{seen: &s.columns.seen, dates: &u.dates}}
	u.across = acrossLookup{cache: &s.columns, reader: &u.reader, dates: &u.dates}
	u.texts = textLookup{cache: &s.columns, reader: &u.reader, budget: &u.budget}
	u.groups = groupLookup{cache: &s.columns, reader: &u.reader}
}

func (u *universe) start(ctx context.Context, view View) {
	u.ctx, u.View = ctx, view
	u.reader.Start(ctx, view.Root, view.History, u)
	u.reader.UseIndex(u.service.columns.index, &u.budget)
	u.reader.Ends, u.ends = &u.ends, tableEnds{}
	u.members.root = view.Root
	u.members.chunkShare = u.service.columns.chunkShare
	u.members.owned = nil
	if view.Share != nil {
		u.members.owned = &u.service.owned
	}
}

// pointAt returns the point in time of a query on the table in a slot.
func pointAt(slot int, at, known protocol.Instant, host Host) pit.Point {
	p := pit.Point{Own: slot, At: at, Known: known, OwnKnown: known}
	switch {
	case at.Given:
		p.Day = pit.DayOf(at.Seconds)
	case known.Given:
		p.Day = pit.DayOf(known.Seconds)
	default:
		p.Day = pit.DayOf(host.Today(slot))
	}
	return p
}

// open resolves the universe of a screen, and returns the names that its expressions may use.
func (u *universe) open(q *protocol.Screen) (names screenCatalog, err error) {
	slot, err := u.Root.Catalog().Slot(q.Table)
	if err == nil {
		err = u.Root.Catalog().ZoneError(slot)
	}
	if err != nil {
		return names, err
	}
	if len(q.Only) > 0 { // Plan.Screen has taken it out
		return names, validate.BadRequest("only: allowed only in a screen at one date")
	}
	if err := validate.Instant("at", q.At); err != nil {
		return names, err
	}
	if err := validate.Instant("known_at", q.KnownAt); err != nil {
		return names, err
	}
	point := pointAt(slot, q.At, q.KnownAt, u.Host)
	point.Types = q.ReportTypes
	u.reader.MoveTo(point)
	u.request = q
	u.members.cacheKey = ""
	u.scope = universeScope{request: q}
	u.budget.spare = quickSpare
	u.members.narrowed = false
	members, err := u.resolve(q)
	if err != nil {
		return names, err
	}
	u.members.partitionOwned(members, q.Topic)
	u.members.foreign = len(members) - u.members.count()
	u.derived.forget()
	u.reader.OwnTable() // whether it gets an as-of view depends on the whole universe
	return screenCatalog{u.Root, slot}, u.reader.Err()
}

// AsOf implements pit.Views. Chunks read cached columns instead; see subjectBlock.usesDateCache.
func (u *universe) AsOf(t *pit.Table) (*model.Table, error) {
	if u.members.chunked && u.service.columns.limit > 0 {
		return nil, nil
	}
	return u.Host.AsOf(t.Slot, &t.Filter, &t.DateRange, u.members.count())
}

// end lets go of the root.
func (u *universe) end() {
	u.dates.endTimeline()
	u.members.end()
	u.block.end()
	u.derived.forget()
	u.derived.admission.end(u.reader.Err() == nil)
	u.groups.end()
	u.texts.end()
	u.service.countWork(u.formulaValues, u.reader.End())
	u.across.list = nil
	u.budget.charged = 0
	u.budget.texts = 0
	u.formulaValues = 0
	u.request = nil
	u.scope = universeScope{}
	u.clock = nil
	u.ends = tableEnds{}
	u.ctx, u.View = nil, View{}
}

// resolveDay resolves on which day the attributes of subjects count in a query of a table.
func (u *universe) resolveDay(p *model.Selection, slot int, at, known protocol.Instant) {
	if u.Root.ZonedAttributes() && !at.Given && !known.Given {
		at = protocol.At(u.Host.Today(slot))
	}
	u.Root.ResolveDay(p, at, known)
}

// resolve returns the subjects that the question names, each once.
func (u *universe) resolve(q *protocol.Screen) ([]uint32, error) {
	selected := q.Selection != protocol.Selection{}
	var p model.Selection
	if q.Today {
		u.resolveDay(&p, u.reader.Own, protocol.Instant{}, protocol.Instant{})
	} else {
		u.resolveDay(&p, u.reader.Own, q.At, q.KnownAt)
	}
	u.reader.UseAttributesOf(&p)
	switch {
	case q.Topic != "" && (len(q.Subjects) > 0 || selected), len(q.Subjects) > 0 && selected:
		return nil, validate.BadRequest("universe: at most one of topic, subjects and selection may be given")
	case q.Topic != "":
		err := u.Root.ResolveSet(&p, model.SubjectSet{Topic: q.Topic}, &u.resolver)
		return p.Numbers, err
	case len(q.Subjects) > 0:
		return u.Root.Distinct(&u.resolver, u.Root.DropHidden(u.Root.FindAll(&u.resolver, q.Subjects))), nil
	case selected:
		if err := u.Root.ResolveSelection(&p, &q.Selection, &u.resolver); err != nil {
			return nil, err
		}
		return u.Root.Matching(&p.Set, p.Numbers, &u.resolver), nil
	}
	return u.Root.VisibleSubjects(), nil
}

// Blocks implements expr.Universe.
func (u *universe) Blocks() int { return u.members.blocks() }

// Block implements expr.Universe.
func (u *universe) Block(i int) (expr.Block, error) {
	if !u.reader.Proceed() {
		return expr.Block{}, u.reader.Err()
	}
	s := &u.block
	if u.members.chunked && len(u.members.masks) > 0 {
		s.begin(u, int(u.members.chunks[i]), nil)
		s.Members = u.members.masks[s.Chunk]
	} else if u.members.chunked {
		s.begin(u, i, nil)
		s.Members = expr.FirstBits(model.ChunkRows)
	} else {
		from := i * expr.BlockSize
		s.begin(u, -1, u.members.list[from:min(from+expr.BlockSize, len(u.members.list))])
		s.first = from
		s.Members = expr.FirstBits(s.Len)
	}
	reported := u.members.narrowed && u.members.chunked && len(u.members.masks) > 0 && u.sweeping() // an option has checked it
	if !u.members.paged && !reported {
		s.dropUnreported()
	}
	if u.clock != nil {
		s.keepAligned(u.clock)
	}
	return s.exprBlock(), u.reader.Failure()
}

// countBits returns how many bits are set.
func countBits(b *expr.Bits) (n int) {
	for _, word := range b {
		n += bits.OnesCount64(word)
	}
	return n
}

// Check implements expr.Universe.
func (u *universe) Check() error {
	u.reader.Proceed()
	return u.reader.Err()
}
