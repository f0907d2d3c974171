package screen

import (
	"context"
	"math/bits"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// universe is the subjects that a screen is asked of, dealt out in blocks, and the tables as they
// were at its moment.
//
// Where its subjects lie close together the blocks are the chunks of the tables that have some of
// them: their columns are read without looking up subjects. Otherwise they are pieces of the list
// of subjects.
type universe struct {
	ctx   context.Context
	query *running.Query // of ctx; may be nil
	View
	service  *Service
	resolver model.Resolver
	at       protocol.Instant
	known    protocol.Instant
	ownKnown protocol.Instant // of the own table; later than known only in the history of a formula
	day      int64            // of the question, in days since 1970-01-01
	past     bool             // the subjects count as they were on that day, which is another than today
	moment   int64            // a second of it
	types    []string         // the report types that the question names, of its own table
	own      int              // slot of the question's table
	tables   []*datedTable
	err      error // the first one; no value is right after it
	spare    int   // values that may still be computed, of a quick screen

	members  []uint32
	foreign  int  // subjects of the opened universe that other shards own
	chunked  bool // blocks are chunks
	narrowed bool // fresh or among has removed members
	// paged says that the members were picked from chunks: each has a report that counts, and the
	// columns that were read there are likely to be cached.
	paged  bool
	masks  []expr.Bits // by chunk: who belongs to the universe; empty = everybody
	chunks []int32     // with masks: those that have members
	// memberGroups is the group of each member, of a question about groups; nil = there are none.
	memberGroups []int32

	groupings   []universeGroups
	block       subjectBlock
	question    *protocol.Screen
	asked       string // of the question: who belongs to the universe, and when; "" = not needed yet
	derived     []derivedUse
	inputTables []inputTable // of derived
	work        Work
	calendars   calendars
	across      []acrossColumn
	acrossCost  float64 // of those computed so far, at all dates of the request
	splits      splitCache
	inputs      []byte // scratch of resolveInputs

	decoded *series.Decoded // nil until it is needed

	timeline *timeline // that it has begun; may be nil
	sweep    *sweep    // of that timeline, or of the one of the universe that reads this one; may be nil
	// manyDates keeps cached values that may have slid apart from those of single screens.
	manyDates bool
	scope     scope
	sameDay   *datedTable // of a cross-section: members need a report of the query's day in it
}

// datedTable is a table as a screen sees it.
type datedTable struct {
	slot   int
	base   *model.Table // with the series
	shown  *model.Table // has the reports that count, by subject; nil = they are looked for in the series
	filter series.Filter
	model.DateRange
	periods periodRules

	hindsight bool        // at and known_at do not limit it (walk_ahead.go)
	whole     *datedTable // the same table in hindsight; nil until it is needed
}

// open resolves the universe of a screen, and returns the names that its expressions may use.
func (u *universe) open(q *protocol.Screen) (names screenCatalog, err error) {
	if u.own, err = u.Root.Catalog().Slot(q.Table); err != nil {
		return names, err
	}
	u.at, u.known, u.err, u.question, u.asked, u.spare = q.At, q.KnownAt, nil, q, "", quickSpare
	u.types, u.narrowed, u.ownKnown, u.scope = q.ReportTypes, false, q.KnownAt, scope{question: q}
	if err := validate.Instant("at", q.At); err != nil {
		return names, err
	}
	if err := validate.Instant("known_at", q.KnownAt); err != nil {
		return names, err
	}
	switch {
	case q.At.Given:
		u.day = dayOf(q.At.Seconds)
	case q.KnownAt.Given:
		u.day = dayOf(q.KnownAt.Seconds)
	default:
		u.day = dayOf(u.Host.Now())
	}
	u.block.universe = u
	members, err := u.resolve(q)
	if err != nil {
		return names, err
	}
	u.dealOwned(members, q.Topic)
	u.foreign = len(members) - len(u.members)
	u.tables = u.tables[:0]
	u.forgetColumns()
	u.table(u.own)
	return screenCatalog{u.Root, u.own}, u.err
}

// end lets go of the root.
func (u *universe) end() {
	u.endTimeline()
	u.scope, u.sameDay = scope{}, nil
	for _, d := range u.tables {
		*d = datedTable{}
	}
	u.ctx, u.View, u.members, u.memberGroups, u.err, u.question = nil, View{}, nil, nil, nil, nil
	u.calendars.of, u.across, u.acrossCost = visibleReports{}, nil, 0
	u.query, u.types, u.narrowed, u.foreign = nil, nil, false, 0
	u.splits.end()
	u.releaseDecoded()
	u.block.end()
	u.forgetColumns()
	u.countWork()
	clear(u.groupings)
	u.groupings = u.groupings[:0]
}

// dayOf returns the UTC day of a time, in days since 1970-01-01.
func dayOf(seconds int64) int64 { return protocol.DayStart(seconds) / protocol.SecondsPerDay }

// resolve returns the subjects that the question names, each once.
func (u *universe) resolve(q *protocol.Screen) ([]uint32, error) {
	selected := q.Selection != protocol.Selection{}
	var p model.Selection
	if !q.Today {
		u.Root.ResolveDay(&p, q.At, q.KnownAt)
	}
	u.past, u.moment = p.Past, p.Day
	switch {
	case q.Topic != "" && (len(q.Subjects) > 0 || selected), len(q.Subjects) > 0 && selected:
		return nil, validate.BadRequest("universe: at most one of topic, subjects and selection may be given")
	case q.Topic != "":
		err := u.Root.ResolveSet(&p, model.SubjectSet{Topic: q.Topic}, &u.resolver)
		return p.Numbers, err
	case len(q.Subjects) > 0:
		return u.Root.Distinct(&u.resolver, u.Root.FindAll(&u.resolver, q.Subjects)), nil
	case selected:
		if err := u.Root.ResolveSelection(&p, &q.Selection, &u.resolver); err != nil {
			return nil, err
		}
		return u.Root.Matching(&p.Set, p.Numbers, &u.resolver), nil
	}
	return u.Root.AllSubjects(), nil
}

// size returns how many subjects the universe has at most, on all shards.
func (u *universe) size() int { return len(u.members) + u.foreign }

// deal chooses the blocks for some subjects.
func (u *universe) deal(members []uint32) {
	u.members, u.masks, u.chunks, u.memberGroups = members, u.masks[:0], u.chunks[:0], nil
	u.paged = false
	share := u.service.columns.share
	if u.chunked = len(members)*share >= model.ChunkRows; !u.chunked {
		return
	}
	if len(members) == len(u.Root.AllSubjects()) && len(members)*share >= int(u.Root.SubjectLimit()) {
		return // all chunks, without masks
	}
	u.mask(members)
	u.chunked = len(members)*share >= len(u.chunks)*model.ChunkRows
}

// dealList makes pieces of a list the blocks, in its order.
func (u *universe) dealList(members []uint32) { u.members, u.chunked, u.paged = members, false, false }

// dealPage is dealList for subjects that were picked from the blocks before.
func (u *universe) dealPage(members []uint32) {
	u.members, u.chunked, u.paged = members, false, u.chunked
}

// placeOf returns which block has a member, and its place there.
func (u *universe) placeOf(number uint32) (block, i int) {
	switch chunk := int(number >> model.ChunkBits); {
	case !u.chunked:
		at := slices.Index(u.members, number)
		return at / expr.BlockSize, at % expr.BlockSize
	case len(u.masks) > 0: // chunks without members are left out
		return slices.Index(u.chunks, int32(chunk)), int(number & model.ChunkMask)
	default:
		return chunk, int(number & model.ChunkMask)
	}
}

// Blocks implements expr.Universe.
func (u *universe) Blocks() int {
	switch {
	case !u.chunked:
		return (len(u.members) + expr.BlockSize - 1) / expr.BlockSize
	case len(u.masks) > 0:
		return len(u.chunks)
	}
	return u.Root.ChunkCount()
}

// Block implements expr.Universe.
func (u *universe) Block(i int) (expr.Block, error) {
	if !u.proceed() {
		return expr.Block{}, u.err
	}
	s := &u.block
	if u.chunked && len(u.masks) > 0 {
		s.begin(int(u.chunks[i]), nil)
		s.members = u.masks[s.chunk]
	} else if u.chunked {
		s.begin(i, nil)
		s.members = expr.FirstBits(model.ChunkRows)
	} else {
		from := i * expr.BlockSize
		s.begin(-1, u.members[from:min(from+expr.BlockSize, len(u.members))])
		s.first = from
		s.members = expr.FirstBits(s.len)
	}
	reported := u.narrowed && u.chunked && len(u.masks) > 0 && u.sweeping() // an option has checked it
	if !u.paged && !reported {
		s.dropUnreported()
	}
	if u.sameDay != nil {
		s.keepSameDay(u.sameDay)
	}
	return s.seen(), u.failure()
}

// fail notes an error, which ends the evaluation at the next block.
func (u *universe) fail(err error) {
	if u.err == nil {
		u.err = err
	}
}

// failure returns the first error of the screen or of its series reader.
func (u *universe) failure() error {
	if u.err != nil {
		return u.err
	}
	return u.Reader.Err()
}

// table returns a table as it was at the moment of the question.
func (u *universe) table(slot int) *datedTable {
	for _, d := range u.tables {
		if d.slot == slot {
			return d
		}
	}
	d := u.spareTable()
	*d = datedTable{slot: slot, base: u.Root.Table(slot), filter: series.Filter{HasKnown: u.known.Given, Known: u.known.Seconds}}
	if slot == u.own {
		u.chooseTypes(&d.filter)
	}
	u.Root.DefaultTypes(slot, &d.filter)
	err := d.base.ResolveDates(&d.DateRange, &d.filter, u.at, &protocol.Range{})
	switch {
	case err != nil:
		u.fail(err)
	case d.Empty:
		d.shown = &model.Table{}
	case d.Newest:
		d.shown = d.base
	case u.chunked && u.service.columns.limit > 0: // see subjectBlock.atDate
	default:
		if d.shown, err = u.Host.AsOf(slot, &d.filter, &d.DateRange, len(u.members)); err != nil {
			u.fail(err)
		}
	}
	u.tables = append(u.tables, d)
	return d
}

// knownIn returns the time by which the reports of a table must have been declared.
func (u *universe) knownIn(slot int) protocol.Instant {
	if slot == u.own {
		return u.ownKnown
	}
	return u.known
}

// spareTable returns a table of an earlier screen, whose memory is used again.
func (u *universe) spareTable() *datedTable {
	if n := len(u.tables); n < cap(u.tables) && u.tables[:n+1][n] != nil {
		return u.tables[:n+1][n]
	}
	return new(datedTable)
}

// subject returns a subject with its attributes on the day of the question.
func (u *universe) subject(number uint32) *protocol.Subject {
	if u.past {
		return u.Root.SubjectAt(number, u.moment)
	}
	return u.Root.Subject(number)
}

// count returns how many bits are set.
func count(b *expr.Bits) (n int) {
	for _, word := range b {
		n += bits.OnesCount64(word)
	}
	return n
}
