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

// universe is the set of subjects that a query evaluates, at one point in time. It implements
// expr.Universe by combining its parts. It must not be copied after init, because the parts point
// to each other.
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

	resolver model.Resolver
	// request is the screen that opened the universe. It is nil for rankings, formulas and
	// cross-sections.
	request *protocol.Screen
	scope   universeScope
	// clock is set while a cross-section is computed. Members must then have a report of its day or
	// period in this table.
	clock *pit.Table
	// freshMembers is the buffer of keepFresh.
	freshMembers []uint32
	// aggregateReads is the buffer of aggregateVersion.
	aggregateReads model.Reads
	// formulaValues is this query's contribution to Work.Formulas.
	formulaValues int
}

// A machine looks for these interfaces at run time, and silently caches nothing if a type lacks
// them.
var (
	_ expr.CachingUniverse = (*universe)(nil)
	_ expr.DerivedSource   = (*subjectBlock)(nil)
	_ expr.TextSource      = (*subjectBlock)(nil)
)

// init connects the parts of a new universe. Each part receives only the parts that it needs.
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

// start binds the universe to the context and the view of a query.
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

// open resolves the table, the point in time and the members of a screen. It returns the catalog of
// the names that the screen's expressions may use.
func (u *universe) open(q *protocol.Screen) (names screenCatalog, err error) {
	slot, err := u.Root.Catalog().Slot(q.Table)
	if err == nil {
		err = u.Root.Catalog().ZoneError(slot)
	}
	if err != nil {
		return names, err
	}
	// Plan.Screen removes the field Only before it opens the universe, so this is another kind of
	// request.
	if len(q.Only) > 0 {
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
	// Resolve the query's table now, because the size of the whole universe decides whether it gets
	// an as-of view.
	u.reader.OwnTable()
	return screenCatalog{u.Root, slot}, u.reader.Err()
}

// AsOf implements pit.Views. A universe of chunks gets no as-of view, because it reads cached
// columns instead; see subjectBlock.usesDateCache.
func (u *universe) AsOf(t *pit.Table) (*model.Table, error) {
	if u.members.chunked && u.service.columns.limit > 0 {
		return nil, nil
	}
	return u.Host.AsOf(t.Slot, &t.Filter, &t.DateRange, u.members.count())
}

// end reports the query's work to the Service, and drops all references to the root and the
// request.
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

// resolveDay stores in p the day whose subject attributes apply to a query of the table in a slot.
func (u *universe) resolveDay(p *model.Selection, slot int, at, known protocol.Instant) {
	if u.Root.ZonedAttributes() && !at.Given && !known.Given {
		at = protocol.At(u.Host.Today(slot))
	}
	u.Root.ResolveDay(p, at, known)
}

// resolve returns the distinct subjects of a screen's topic, list or selection. Without any of
// these, it returns all visible subjects.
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

// Block implements expr.Universe. It points u.block at block i, and removes the members without a
// visible report.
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
	// An option that has narrowed a swept universe of chunks has already removed the members
	// without a report.
	reported := u.members.narrowed && u.members.chunked && len(u.members.masks) > 0 && u.sweeping()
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
