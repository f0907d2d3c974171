package screen

import (
	"cmp"
	"math/bits"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// panelRun is the state of a running panel (docs/reference/queries.md#panels). A panel is a screen
// at many dates that returns all of its matches.
type panelRun struct {
	session *Session
	// dated is the panel expressed as a screen at many dates.
	dated protocol.Backtest
	// single is the screen of the current date.
	single  protocol.Screen
	program *screenProgram
	// largest is the size of the largest universe whose cost has been checked.
	largest int

	// ordinals is the result of ordinalsOf.
	ordinals []uint32
	// frame holds the output columns of the current date, for all blocks of the universe in order.
	frame []protocol.ScreenValues
	// length is the number of rows in frame.
	length  int
	matches []matchEntry
	// joined holds the rows that an as-of join requests at the current date. If it is not nil, no
	// other subject can match.
	joined []matchEntry
	audits panelAudit
	out    batchWriter
}

// matchEntry packs a subject's ordinal and its row in a frame into one integer. Sorting matches
// orders them by subject key.
type matchEntry uint64

func matchOf(ordinal uint32, row int) matchEntry { return matchEntry(ordinal)<<32 | matchEntry(row) }
func (m matchEntry) ordinal() uint32             { return uint32(m >> 32) }
func (m matchEntry) row() int                    { return int(uint32(m)) }

// ordinalsOf returns the ordinal of each subject, indexed by subject number. An ordinal is a
// subject's position in key order, and is the same on all shards.
func ordinalsOf(rt *model.Root) []uint32 {
	ordinals := make([]uint32, rt.SubjectLimit())
	for i, n := range rt.AllSubjects() {
		ordinals[n] = uint32(i)
	}
	return ordinals
}

// checkPanel rejects fields that a panel does not support, and invalid dates.
func checkPanel(q *protocol.Panel) error {
	ranged := q.From.Given || q.To.Given
	joins := len(q.RowTimes) > 0
	switch {
	case q.At.Given:
		return validate.BadRequest("at: not allowed in a panel; use from and to")
	case len(q.Sort) > 0 || q.TopPer != protocol.TopPer{} || q.Offset > 0 || q.Limit > 0:
		return validate.BadRequest(
			"a panel has all matches, by date and subject, and takes no sort, top_per, offset or limit; " +
				"use a condition such as rank(x) <= 50")
	case len(q.RowSubjects) != len(q.RowTimes):
		return validate.BadRequest("rows: found %d subjects and %d times, expected as many of each",
			len(q.RowSubjects), len(q.RowTimes))
	case boolToInt(ranged)+boolToInt(joins)+boolToInt(len(q.Dates) > 0) > 1:
		return validate.BadRequest("a panel takes only one of a range (from, to), dates and rows")
	case q.From.Given && q.To.Given && pit.DayOf(q.From.Seconds) > pit.DayOf(q.To.Seconds):
		return validate.BadRequest("from: found a day after that of to")
	case !slices.IsSorted(q.Dates):
		return validate.BadRequest("dates: expected ascending dates")
	}
	for name, times := range map[string][]int64{"dates": q.Dates, "rows": q.RowTimes} {
		if i := slices.IndexFunc(times, func(t int64) bool { return t < protocol.MinTime || t > protocol.MaxTime }); i >= 0 {
			return validate.BadRequest("%s: time %d is outside the years 1 to 9999", name, i+1)
		}
	}
	return cmp.Or(validate.Instant("from", q.From), validate.Instant("to", q.To))
}

// beginPanel checks and compiles a panel.
func (s *Session) beginPanel(q *protocol.Panel) (*panelRun, error) {
	p := &panelRun{session: s, dated: protocol.Backtest{Screen: q.Screen, Known: q.Known, Lag: q.Lag}}
	if q.Known == protocol.KnownUnsaid {
		p.dated.Known = protocol.KnownAtDate
		if q.KnownAt.Given {
			p.dated.Known = protocol.KnownByDay
		}
	}
	if err := cmp.Or(checkPanel(q), checkKnowledge(&p.dated)); err != nil {
		return nil, err
	}
	s.universe.Host.DisableBuilds()
	names, err := s.universe.open(&q.Screen)
	if err != nil {
		return nil, err
	}
	if p.program, err = s.compiler.program(&q.Screen, names); err != nil {
		return nil, err
	}
	if err := s.compiler.compileOptions(&q.Screen, names, &s.universe.budget); err != nil {
		return nil, err
	}
	s.machines.load(p.program)
	return p, nil
}

// prepare creates the empty frame and the first batch, and reserves memory for batches.
func (p *panelRun) prepare() error {
	s := p.session
	p.ordinals = ordinalsOf(s.universe.Root)
	p.frame = make([]protocol.ScreenValues, len(p.dated.Columns))
	for i := range p.frame {
		prepareColumn(&p.frame[i], columnName(&p.dated.Columns[i]), p.program.shows.Type(i), 0)
	}
	p.out.begin(s.universe.Root, p.frame)
	return s.universe.reader.Query.Hold(running.Response, 2*batchBytes)
}

// beginDates starts the panel's timeline. A panel adds no columns to the cache.
func (p *panelRun) beginDates(dates []int64) *timeline {
	p.dated.Dates = dates
	t := p.session.beginDates(&p.dated)
	t.panel, t.uncached = true, true
	t.expect(p.program.picks, p.program.shows)
	return t
}

// openDate opens the universe at date i of the timeline.
func (p *panelRun) openDate(i int) error {
	p.session.universe.dates.timeline.moveTo(i)
	p.single = p.dated.Single(i)
	_, err := p.session.universe.open(&p.single)
	return err
}

// checkUniverse checks what the open universe would cost at all dates, if it is the largest
// universe so far.
func (p *panelRun) checkUniverse(dates []int64) error {
	s := p.session
	if s.universe.members.size() <= p.largest {
		return nil
	}
	p.largest = s.universe.members.size()
	return p.checkRows(s.compiler.costAlong(p.program, dates), s.universe.budget.countReporting()*len(dates))
}

// checkRows rejects a panel whose rows cost more than the limit. each is the cost of one row.
func (p *panelRun) checkRows(each float64, rows int) error {
	s := p.session
	cost := max(each, 1) * float64(rows)
	if cost > float64(s.universe.service.panelCost) {
		return validate.BadRequest(
			"the panel costs %.0f (%.0f for each of %d rows), at most %d is allowed by [limits] panel_cost; "+
				"use fewer subjects, days or columns", cost, each, rows, s.universe.service.panelCost)
	}
	s.universe.reader.Query.Expect(cost)
	return nil
}

// reportDays returns the days in a range on which this node has reports in a table. The days are
// the keys of a map of counts, because shards can merge such maps.
func reportDays(t *pit.Table, from, to protocol.Instant) map[string]int {
	days := map[string]int{}
	for _, day := range t.ReportDays(from, to, protocol.MaxPanelDays) {
		days[strconv.FormatInt(day, 10)] = 1
	}
	return days
}

// endsOfDays converts the result of reportDays to the last second of each day, in ascending order.
func endsOfDays(days map[string]int) (ends []int64, _ error) {
	if len(days) > protocol.MaxPanelDays {
		return nil, validate.BadRequest("the range has more than %d days with reports", protocol.MaxPanelDays)
	}
	for text := range days {
		day, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return nil, partial.ErrMalformed
		}
		ends = append(ends, pit.EndOfDay(day))
	}
	slices.Sort(ends)
	return ends, nil
}

// findMatches stores the subjects that satisfy the condition in p.matches.
func (p *panelRun) findMatches() error {
	s := p.session
	p.matches = p.matches[:0]
	s.audit.begin()
	return s.machines.picks.Finish(&s.universe, func(block int, results *expr.Results) error {
		passed := results.Members
		if s.compiler.where {
			passed = results.Passed(0)
		}
		for word, left := range passed {
			for ; left != 0; left &= left - 1 {
				i := word*64 + bits.TrailingZeros64(left)
				if ordinal := p.ordinals[s.universe.block.Number(i)]; p.joined == nil || hasMatch(p.joined, ordinal) {
					p.matches = append(p.matches, matchOf(ordinal, block*expr.BlockSize+i))
				} else {
					// The join does not request this subject, so the audit must not count it as a
					// match.
					passed[word] &^= left & -left
				}
			}
		}
		if p.dated.Notices {
			s.audit.add(&s.universe.block, results.Members, passed)
		}
		return nil
	})
}

// resize sets the length of the frame, and keeps its rows.
func (p *panelRun) resize(length int) error {
	if err := p.session.universe.reader.Query.Hold(running.Candidates, 2*valueBytes*length*(1+len(p.frame))); err != nil {
		return err
	}
	p.length = length
	for i := range p.frame {
		sizeColumn(&p.frame[i], length)
	}
	return nil
}

// fillFrame computes the output columns for all blocks of the universe.
func (p *panelRun) fillFrame() error {
	s := p.session
	if err := p.resize(s.universe.Blocks() * expr.BlockSize); err != nil {
		return err
	}
	return s.machines.shows.Finish(&s.universe, func(block int, results *expr.Results) error {
		for k := range p.frame {
			fillBlock(&p.frame[k], block, results, k)
		}
		return nil
	})
}

// fillBlock copies an item of a block's results to a column of a frame.
func fillBlock(c *protocol.ScreenValues, block int, results *expr.Results, item int) {
	if c.Type == protocol.ValueNumber || c.Type == protocol.ValueDate {
		copy(c.Numbers[block*expr.BlockSize:], results.Numbers(item))
		return
	}
	for i := range results.Len {
		fillValue(c, block*expr.BlockSize+i, results, item, i)
	}
}

// encodeMatches encodes this shard's matches and their values for the coordinator. On the
// coordinator it returns nil.
func (p *panelRun) encodeMatches() []byte {
	if !p.out.silent {
		return nil
	}
	w := make(partial.Writer, 0, valueBytes*len(p.matches)*(1+len(p.frame)))
	w.Int(len(p.matches))
	for _, m := range p.matches {
		w.Int(int(m.ordinal()))
		encodeRow(&w, p.frame, m.row())
	}
	return w
}

// decodeMatches appends the matches of another shard to p.matches, and their values to the frame.
func (p *panelRun) decodeMatches(part []byte) error {
	in := partial.NewReader(part)
	first := p.length
	if err := p.resize(first + in.Count(len(p.session.universe.Root.AllSubjects())+1)); err != nil {
		return err
	}
	for row := first; row < p.length; row++ {
		p.matches = append(p.matches, matchOf(uint32(in.Count(len(p.session.universe.Root.AllSubjects()))), row))
		decodeRow(in, p.frame, row)
	}
	return in.Close()
}

// addMatches adds the matches of the current date to the response, and sends the batches that fill
// up. time is the date in UTC seconds, and date is its index.
func (p *panelRun) addMatches(time int64, date int) error {
	b := &p.out
	for first := b.skip; first < len(p.matches) && !b.silent; {
		if err := b.makeRoom(Progress{Done: date, Rows: first}); err != nil {
			return err
		}
		added := b.addValues(p.frame, p.matches[first:])
		b.addSubjects(added, time)
		first += len(added)
	}
	b.skip = 0
	return b.makeRoom(Progress{Done: date + 1})
}

// beginNotices starts the audit of the panel. It puts the delay notices into the first batch,
// because HTTP needs them for a header. found holds the notices of the dates that an earlier
// attempt has delivered.
func (p *panelRun) beginNotices(q *protocol.Panel, found *notices.Panel) {
	s := p.session
	found.Root = s.universe.Root
	found.Request = q
	p.audits = panelAudit{Cache: &s.universe, found: found}
	s.audit.memo = new(notices.Memo)
	s.audit.reads.AddTables(s.universe.reader.Own)
	s.audit.reads.AddTables(p.program.reads().Tables...)
	if among := s.compiler.narrowing.among.program; among != nil {
		s.audit.reads.AddTables(among.reads().Tables...)
	}
	p.out.batch.Notices = s.WithDelays(nil, q, s.audit.reads.Tables)
}

// allNotices returns the notices for the last batch. They always include the delays, since a delay
// may be the reason why the panel has no dates.
func (p *panelRun) allNotices() []protocol.Notice {
	if !p.dated.Notices || p.out.silent {
		return nil
	}
	return p.session.WithDelays(p.audits.found.Describe(), p.audits.found.Request, p.session.audit.reads.Tables)
}
