package screen

import (
	"context"
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// This file defines the universe, through which a program reads its subjects. A universe is used in
// this order:
//
//   1. init connects its parts, once.
//   2. start binds it to a query.
//   3. open moves it to a point in time, and resolves its members. A query at many dates calls open
//      again for each date. Rankings, formulas and cross-sections have their own variants of this
//      step.
//   4. A machine runs a program by calling Block for each block of members.
//   5. end releases the query's data, so that the universe can be started again.

// universe is the set of subjects that a query evaluates, at one point in time. It implements
// expr.Universe by combining its parts. It must not be copied after init, because the parts point
// to each other.
type universe struct {
	ctx context.Context
	View
	service *Service

	// reader reads reports at the universe's point in time, and records the query's first error.
	// reader.Own is the slot of the query's table.
	reader  pit.Reader
	members memberSet
	// dates connects the universe to the timeline of a query at many dates.
	dates  sweepSchedule
	budget budgetTracker
	// derived finds the derived columns in the cache.
	derived columnLookup
	// across finds the values of formulas that contain functions of the universe.
	across acrossLookup
	// groups finds the group of each subject. The field texts finds the cached columns of texts.
	groups groupLookup
	texts  textLookup
	// block is the current block, which each call of Block overwrites.
	block subjectBlock
	// ends supplies the last day on which each table has reports (ends.go).
	ends tableEnds

	// resolver is the working memory for resolving subjects.
	resolver model.Resolver
	// request is the screen that opened the universe. It is nil for rankings, formulas and
	// cross-sections.
	request *protocol.Screen
	// scope records how the members were chosen, so that a cross-section can choose them again on
	// another day.
	scope universeScope
	// clock is nil except while a cross-section is computed. It is then the table whose reports are
	// the steps of the enclosing function over time. A member counts only if it has a report in
	// this table on the cross-section's day or in its period, and the method Block removes the
	// other members.
	clock *pit.Table
	// leftOut holds the subjects that were dropped as overdue or delisted (leftout.go).
	leftOut subjectBits
	// marked holds the subjects that a ranking keeps, by chunk or by block (satisfy.go).
	marked []expr.Bits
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
	_ expr.PartialSource   = (*subjectBlock)(nil)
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
	u.reader.UseIndex(u.service.columns.index, &u.budget, &u.derived.admission)
	u.ends = tableEnds{}
	u.reader.Ends = &u.ends
	u.reader.NewestDays = u
	u.members.root = view.Root
	u.members.chunkShare = u.service.columns.chunkShare
	u.members.owned = nil
	if view.Share != nil {
		u.members.owned = &u.service.owned
	}
}

// open resolves the table, the point in time and the members of a screen. It returns the catalog of
// the names that the screen's expressions may use.
func (u *universe) open(q *protocol.Screen) (names screenCatalog, err error) {
	if err := u.moveTo(q); err != nil {
		return names, err
	}
	members, err := u.resolve(q)
	if err != nil {
		return names, err
	}
	// A shard keeps only its own members, and counts the others as foreign.
	u.members.partitionOwned(members, q.Topic)
	u.members.foreign = len(members) - u.members.count()
	// Resolve the query's table now, because the size of the whole universe decides whether it gets
	// an as-of view.
	u.reader.OwnTable()
	return screenCatalog{u.Root, u.reader.Own()}, u.reader.Err()
}

// openAll is like open, but makes all chunks the blocks, whichever subjects the screen names. It is
// for a request that takes its members from a sheet.
func (u *universe) openAll(q *protocol.Screen) error {
	if err := u.moveTo(q); err != nil {
		return err
	}
	u.resolveAttributes(q, new(model.Selection))
	u.members.partition(nil)
	u.members.chunked = true
	return nil
}

// moveTo resolves the table and the point in time of a screen.
func (u *universe) moveTo(q *protocol.Screen) error {
	slot, err := u.Root.Catalog().Slot(q.Table)
	if err == nil {
		err = u.Root.Catalog().ZoneError(slot)
	}
	if err != nil {
		return err
	}
	// Plan.Screen removes the field Only before it opens the universe. If the field is still set,
	// the request is of another kind, which does not support it.
	if len(q.Only) > 0 {
		return validate.BadRequest("only: allowed only in a screen at one date")
	}
	if q.TopPerFirst || q.TopPerSkips != 0 {
		return validate.BadRequest("top_per_first: allowed only in a screen at one date, and required by top_per_skips")
	}
	if err := validate.Instant("at", q.At); err != nil {
		return err
	}
	if err := validate.Instant("known_at", q.KnownAt); err != nil {
		return err
	}
	u.moveToScreen(&u.reader, slot, q)
	// Forget what applied to the previous date, and give a quick screen its allowance.
	u.request = q
	u.members.cacheKey = ""
	u.leftOut = u.leftOut[:0]
	u.scope = universeScope{request: q, drops: u.exclusionsOf(q)}
	u.budget.spare = quickSpare
	u.members.narrowed = false
	u.derived.forget()
	return nil
}

// clockOf returns the present time of a query on the table in a slot.
func (u *universe) clockOf(slot int) asof.Clock {
	return asof.Clock{Now: u.Host.Now(), Today: u.Host.Today(slot)}
}

// momentOf returns the moment of a screen on the table in a slot.
func (u *universe) momentOf(slot int, q *protocol.Screen) asof.Moment {
	return asof.OfScreen(u.Root.Catalog(), slot, q, u.Portfolio, u.clockOf(slot))
}

// moveToScreen gives a reader the moment and the report types of a screen on the table in a slot.
func (u *universe) moveToScreen(r *pit.Reader, slot int, q *protocol.Screen) {
	r.MoveTo(u.momentOf(slot, q))
	r.ChooseTypes(q.ReportTypes)
}

// AsOf implements pit.Views. It returns an as-of view, which is a table whose newest reports are
// the current reports of t, or nil. A universe of chunks gets no as-of view if there is a column
// cache, because cached columns take far less memory; see subjectBlock.usesDateCache.
func (u *universe) AsOf(t *pit.Table) (*model.Table, error) {
	if u.members.chunked && u.service.columns.admits(caches.DerivedColumns) {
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
	succeeded := u.reader.Err() == nil
	u.derived.admission.end(succeeded)
	u.groups.end()
	u.texts.end()
	readerWork := u.reader.End()
	u.service.countWork(u.formulaValues, readerWork)
	u.across.list = nil
	u.budget.charged = 0
	u.budget.texts = 0
	u.formulaValues = 0
	u.request = nil
	u.leftOut = u.leftOut[:0]
	u.scope = universeScope{}
	u.clock = nil
	u.ends = tableEnds{}
	u.ctx, u.View = nil, View{}
}

// resolve returns the numbers of the distinct subjects that a screen's topic, list or selection
// names, on all shards. Without any of these, it returns all visible subjects. It also tells the
// reader as of which day to read the subjects' attributes.
func (u *universe) resolve(q *protocol.Screen) ([]uint32, error) {
	hasTopic := q.Topic != ""
	hasList := len(q.Subjects) > 0
	hasSelection := q.Selection != protocol.Selection{}
	var resolved model.Selection
	u.resolveAttributes(q, &resolved)
	switch {
	case hasTopic && hasList, hasTopic && hasSelection, hasList && hasSelection:
		return nil, validate.BadRequest("universe: at most one of topic, subjects and selection may be given")
	case hasTopic:
		err := u.Root.ResolveSet(&resolved, model.SubjectSet{Topic: q.Topic}, &u.resolver)
		return resolved.Numbers, err
	case hasList:
		visible := u.Root.DropHidden(u.Root.FindAll(&u.resolver, q.Subjects))
		return u.Root.Distinct(&u.resolver, visible), nil
	case hasSelection:
		if err := u.Root.ResolveSelection(&resolved, &q.Selection, &u.resolver); err != nil {
			return nil, err
		}
		return u.Root.Matching(&resolved.Set, resolved.Numbers, &u.resolver), nil
	}
	return u.Root.VisibleSubjects(), nil
}

// resolveAttributes tells a selection and the reader as of which day a screen reads attributes.
func (u *universe) resolveAttributes(q *protocol.Screen, selection *model.Selection) {
	moment := u.reader.Moment
	if q.Today {
		// The request asks for today's members and attributes, whatever its date.
		moment = u.momentOf(moment.Own(), new(protocol.Screen))
	}
	moment.ResolveAttributes(u.Root, selection)
	u.reader.UseAttributesOf(selection)
}

// Blocks implements expr.Universe. It returns the number of blocks.
func (u *universe) Blocks() int { return u.members.blocks() }

// Block implements expr.Universe. It points u.block at block i, and removes the members without a
// visible report, and those that the universe excludes (overdue.go).
func (u *universe) Block(i int) (expr.Block, error) {
	if !u.reader.Proceed() {
		return expr.Block{}, u.reader.Err()
	}
	block := u.beginBlock(i)
	// Do not look for members without a report if an earlier pass has removed them. That is so for
	// a page that was picked from chunks. It is also so after the option "fresh" or "among" has
	// narrowed a universe of chunks that is being swept.
	checkedByOption := u.members.narrowed && u.members.chunked && len(u.members.masks) > 0 && u.sweeping()
	if !u.members.paged && !checkedByOption {
		block.dropUnreported()
		reported := block.Members
		block.dropExcluded()
		u.noteLeftOut(reported.AndNot(block.Members))
	}
	if u.clock != nil {
		block.keepAligned(u.clock)
	}
	return block.exprBlock(), u.reader.Failure()
}

// beginBlock points u.block at block i, with all its members.
func (u *universe) beginBlock(i int) *subjectBlock {
	block := &u.block
	if u.members.chunked {
		u.service.switches.NoteUse(caches.Chunks)
	}
	// There are three kinds of block: a chunk with a mask of its members, a chunk whose rows are
	// all members, and a piece of the list of members.
	masked := u.members.chunked && len(u.members.masks) > 0
	if masked {
		block.begin(u, int(u.members.chunks[i]), nil)
		block.Members = u.members.masks[block.Chunk]
	} else if u.members.chunked {
		block.begin(u, i, nil)
		block.Members = expr.FirstBits(model.ChunkRows)
	} else {
		first := i * expr.BlockSize
		block.begin(u, listBlockChunk, u.members.list[first:min(first+expr.BlockSize, len(u.members.list))])
		block.first = first
		block.Members = expr.FirstBits(block.Len)
	}
	if invariants.Enabled {
		block.mustBeOwned()
	}
	return block
}

// countBits returns how many bits are set.
func countBits(b *expr.Bits) (n int) {
	for _, word := range b {
		n += bits.OnesCount64(word)
	}
	return n
}

// Check implements expr.Universe. It lets other queries run, and returns an error if this query has
// failed or must stop.
func (u *universe) Check() error {
	u.reader.Proceed()
	return u.reader.Err()
}
