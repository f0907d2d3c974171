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

// A panel runs a screen at many dates, and returns all matches of each date in the order of their
// subject keys (docs/reference/queries.md#panels). Plan.Panel drives the local steps in this file.
//
// At each date, findMatches lists the matching subjects, and fillFrame computes the output columns
// into the frame. The frame is a scratch table with a row for every subject of the universe's
// blocks, whether the subject matches or not. Other shards send their matching rows to the
// coordinator, which appends them to its frame. addMatches then copies the matching rows into
// batches, the responses of a panel (panel_batch.go).
//
// An as-of join is a panel that requests particular pairs of a subject and a time (panel_join.go).

// panelRun is the state of a running panel.
type panelRun struct {
	session *Session
	// dated is the panel expressed as a screen at many dates.
	dated protocol.Backtest
	// single is the screen of the current date.
	single  protocol.Screen
	program *screenProgram
	// largestChecked is the size of the largest universe whose cost has been checked.
	largestChecked int

	// ordinals maps a subject's number to its ordinal, which is its position in the order of
	// subject keys.
	ordinals []uint32
	// frame holds the output columns of the current date, for all blocks of the universe in order.
	frame []protocol.ScreenValues
	// length is the number of rows in frame.
	length int
	// matches lists the matches of the current date, with their rows in frame.
	matches []matchEntry
	// joined lists the subjects that an as-of join requests at the current date, sorted by ordinal.
	// Only these subjects can match. It is nil if the panel is not a join.
	joined []matchEntry
	// audits collects the notices of all dates.
	audits panelAudit
	// out collects the matching rows into batches.
	out batchWriter
}

// matchEntry packs a subject's ordinal (high 32 bits) and its row in a frame (low 32 bits) into one
// integer. Sorting these integers therefore orders the matches by subject key.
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
	dateSources := boolToInt(ranged) + boolToInt(joins) + boolToInt(len(q.Dates) > 0)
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
	case dateSources > 1:
		return validate.BadRequest("a panel takes only one of a range (from, to), dates and rows")
	case q.From.Given && q.To.Given && pit.DayOf(q.From.Seconds) > pit.DayOf(q.To.Seconds):
		return validate.BadRequest("from: found a day after that of to")
	case !slices.IsSorted(q.Dates):
		return validate.BadRequest("dates: expected ascending dates")
	}
	outOfRange := func(t int64) bool { return t < protocol.MinTime || t > protocol.MaxTime }
	for name, times := range map[string][]int64{"dates": q.Dates, "rows": q.RowTimes} {
		if i := slices.IndexFunc(times, outOfRange); i >= 0 {
			return validate.BadRequest("%s: time %d is outside the years 1 to 9999", name, i+1)
		}
	}
	return cmp.Or(validate.Instant("from", q.From), validate.Instant("to", q.To))
}

// beginPanel checks and compiles a panel.
func (s *Session) beginPanel(q *protocol.Panel) (*panelRun, error) {
	p := &panelRun{session: s, dated: protocol.Backtest{Screen: q.Screen, Known: q.Known, Lag: q.Lag}}
	if err := cmp.Or(checkPanel(q), checkKnowledge(&p.dated)); err != nil {
		return nil, err
	}
	// A panel reads each date once, so building an as-of view for a date would not pay.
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
	if err := s.compiler.checkSpans(&q.Screen, "", p.program, names); err != nil {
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
	query := s.universe.reader.Query
	p.out.limit = max(query.Modest(batchCopies*maxBatchBytes)/batchCopies, minBatchBytes)
	return query.Hold(running.Response, batchCopies*p.out.limit)
}

// beginDates starts the panel's timeline. A panel adds no derived columns to the cache, where its
// many dates would only evict other columns.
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

// checkUniverse rejects the panel if evaluating the current universe at every date would cost too
// much. The universe may differ from date to date, so the check is repeated whenever it is larger
// than before.
func (p *panelRun) checkUniverse(dates []int64) error {
	s := p.session
	if s.universe.members.size() <= p.largestChecked {
		return nil
	}
	p.largestChecked = s.universe.members.size()
	rowCost := s.compiler.costAlong(p.program, dates)
	rows := s.universe.budget.countReporting() * len(dates)
	return p.checkRows(rowCost, rows)
}

// checkRows rejects a panel whose rows cost more than the limit. Otherwise it records their cost as
// the expected work of the query.
func (p *panelRun) checkRows(rowCost float64, rows int) error {
	s := p.session
	cost := max(rowCost, 1) * float64(rows)
	if cost > float64(s.universe.service.panelCost) {
		return validate.BadRequest(
			"the panel costs %.0f (%.0f for each of %d rows), at most %d is allowed by [limits] panel_cost; "+
				"use fewer subjects, days or columns", cost, rowCost, rows, s.universe.service.panelCost)
	}
	s.universe.reader.Query.Expect(cost)
	return nil
}

// reportDays returns the set of days in a range on which this node has reports in a table. The set
// is a map from the decimal number of each day to 1, because that is the form that
// partial.Fold.Counts merges across shards.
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
		// Visit each set bit of passed.
		for word, remaining := range passed {
			for ; remaining != 0; remaining &= remaining - 1 {
				bit := bits.TrailingZeros64(remaining)
				i := word*64 + bit
				ordinal := p.ordinals[s.universe.block.Number(i)]
				if p.joined == nil || hasMatch(p.joined, ordinal) {
					p.matches = append(p.matches, matchOf(ordinal, block*expr.BlockSize+i))
				} else {
					// The join does not request this subject, so the audit must not count it as a
					// match.
					passed[word] &^= 1 << bit
				}
			}
		}
		if p.dated.Notices {
			s.audit.add(&s.universe.block, results.Members, passed)
		}
		return nil
	})
}

// resize sets the number of rows in the frame, and keeps the existing rows. It fails if the query
// cannot reserve the memory.
func (p *panelRun) resize(length int) error {
	// A row needs a matchEntry and one value for each column. The estimate allows twice that.
	bytes := 2 * valueBytes * length * (1 + len(p.frame))
	if err := p.session.universe.reader.Query.Hold(running.Candidates, bytes); err != nil {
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

// fillBlock copies one expression's results for a block into that block's rows of a frame's column.
// item is the index of the expression among the results.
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
	isCoordinator := !p.out.silent
	if isCoordinator {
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
func (p *panelRun) decodeMatches(encoded []byte) error {
	in := partial.NewReader(encoded)
	subjects := len(p.session.universe.Root.AllSubjects())
	first := p.length
	// Count reads a number, and fails the reader unless the number is below its argument.
	added := in.Count(subjects + 1)
	if err := p.resize(first + added); err != nil {
		return err
	}
	for row := first; row < p.length; row++ {
		ordinal := uint32(in.Count(subjects))
		p.matches = append(p.matches, matchOf(ordinal, row))
		decodeRow(in, p.frame, row)
	}
	return in.Close()
}

// addMatches adds the matches of the current date to the batch, and sends each batch that is due.
// at is the date in UTC seconds, and dateIndex is its index among the panel's dates.
func (p *panelRun) addMatches(at int64, dateIndex int) error {
	b := &p.out
	for first := b.skip; first < len(p.matches) && !b.silent; {
		if err := b.makeRoom(Progress{Done: dateIndex, Rows: first}); err != nil {
			return err
		}
		added := b.addValues(p.frame, p.matches[first:])
		b.addSubjects(added, at)
		first += len(added)
	}
	// b.skip counts the rows that were delivered before a restart. Only the first date after the
	// restart can have such rows.
	b.skip = 0
	return b.makeRoom(Progress{Done: dateIndex + 1})
}

// beginNotices starts the audit of the panel. The argument found collects the notices of all dates,
// and already holds some if the panel has restarted. The notices about delayed tables go into the
// first batch, because an HTTP response needs them for a header.
func (p *panelRun) beginNotices(q *protocol.Panel, found *notices.Panel) {
	s := p.session
	found.Root = s.universe.Root
	found.Request = q
	p.audits = panelAudit{Cache: &s.universe, found: found}
	s.audit.memo = new(notices.Memo)
	s.audit.reads.AddTables(s.universe.reader.Own())
	s.audit.reads.AddTables(p.program.reads().Tables...)
	if among := s.compiler.narrowing.among.program; among != nil {
		s.audit.reads.AddTables(among.reads().Tables...)
	}
	p.out.batch.Notices = s.WithDelays(nil, q, s.audit.reads.Tables)
}

// allNotices returns the notices for the last batch. They repeat the notices about delayed tables
// even if no date was audited, since a delay may be the reason why the panel has no dates.
func (p *panelRun) allNotices() []protocol.Notice {
	if !p.dated.Notices || p.out.silent {
		return nil
	}
	return p.session.WithDelays(p.audits.found.Describe(), p.audits.found.Request, p.session.audit.reads.Tables)
}
