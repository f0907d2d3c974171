package bench

import (
	"math/rand/v2"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// maker makes the requests of one scenario for one connection.
type maker struct {
	scenario Scenario
	market   *Market
	deck     *Deck
	rnd      *rand.Rand
	query    Query
	ids      []string
	ranked   []string // the IDs of a request with Market.RankedBy
	picked   []int
	subjects []string
}

func newMaker(s Scenario, m *Market, seed uint64, deck *Deck) *maker {
	return &maker{scenario: s, market: m, deck: deck, rnd: deck.random(seed), ids: slices.Clone(m.IDs)}
}

// Queries returns a function that makes the requests of a scenario, for callers that do not use
// Run. Each request is valid until the next call. The function is not safe for concurrent use.
func Queries(s Scenario, m *Market, seed uint64, d *Deck) func() *Query {
	return newMaker(s, m, seed, d).next
}

// Bounds of the limit of recent queries.
const (
	leastRecent = 4 // reports
	recentSpan  = 8
)

// next returns a new request, valid until the next call.
func (m *maker) next() *Query {
	q := &m.query
	q.Op = protocol.OpSnapshot
	switch m.scenario {
	case OneSubject:
		m.oneSubject(&q.Snapshot)
	case PeriodOfSome:
		q.Op = protocol.OpPeriod
		q.Period.IDs, q.Period.Subjects = m.someIDs(), m.someSubjects(periodSubjects)
		from := m.date(m.market.From, max(m.market.From, m.market.To-periodSpan))
		q.Period.Range = protocol.Range{From: protocol.At(from), To: protocol.At(from + periodSpan)}
	case RecentOfOne:
		q.Op = protocol.OpRecent
		m.recent(&q.Recent)
	case RecentOfAll:
		q.Op = protocol.OpRecent
		q.Recent.IDs, q.Recent.Limit = m.someIDs(), leastRecent
		q.Recent.Subjects = m.market.Keys[:min(recentSubjects, len(m.market.Keys))]
	case SnapshotAtDate:
		q.Snapshot.IDs, q.Snapshot.Subjects = m.someIDs(), m.someSubjects(datedSubjects)
		q.Snapshot.Field, q.Snapshot.Limit = m.ids[0], rankedLimit
		q.Snapshot.Timestamp = protocol.At(m.date((m.market.From+m.market.To)/2, m.market.To))
	case TopicRanking:
		m.topic(&q.Snapshot)
	case TopicAtDate:
		m.topic(&q.Snapshot)
		q.Snapshot.Timestamp = protocol.At(m.date((m.market.From+m.market.To)/2, m.market.To))
	default:
		q.Snapshot.IDs, q.Snapshot.Subjects = m.someIDs(), m.someSubjects(rankedSubjects)
		if by := m.market.RankedBy; by != "" {
			m.ranked = append(append(m.ranked[:0], by), q.Snapshot.IDs[1:]...)
			q.Snapshot.IDs = m.ranked
		}
		q.Snapshot.Field, q.Snapshot.Limit = q.Snapshot.IDs[0], rankedLimit
		q.Snapshot.Order = protocol.Order(m.rnd.IntN(2))
		q.Snapshot.Offset = m.rnd.IntN(max(1, len(m.subjects)-rankedLimit+1)) // any page that is full
	}
	return q
}

// oneSubject makes a request from a number that was not dealt before.
func (m *maker) oneSubject(q *protocol.Snapshot) {
	width := min(2, len(m.ids))
	number := digits(m.deck.deal(uint64(len(m.market.Keys)) * protocol.MaxLimit * choices(len(m.ids), width)))
	q.Subjects = m.oneOfAll(&number)
	q.Field, q.Limit = protocol.ReportDateField, 1+number.below(protocol.MaxLimit)
	q.IDs = m.chooseIDs(&number, width)
	q.Range = protocol.Range{From: protocol.At(oneFrom), To: protocol.At(oneTo)}
}

// recent is like oneSubject.
func (m *maker) recent(q *protocol.Recent) {
	width := min(indicatorsAsked, len(m.ids))
	number := digits(m.deck.deal(uint64(len(m.market.Keys)) * recentSpan * choices(len(m.ids), width)))
	q.Subjects = m.oneOfAll(&number)
	q.Limit = leastRecent + number.below(recentSpan)
	q.IDs = m.chooseIDs(&number, width)
}

// topic is like oneSubject. The field is the first of the indicators, which may be any.
func (m *maker) topic(q *protocol.Snapshot) {
	width, pages := min(indicatorsAsked, len(m.ids)), max(1, len(m.market.Keys)-rankedLimit)
	number := digits(m.deck.deal(uint64(pages) * 2 * choices(len(m.ids), width)))
	q.Topic, q.Limit, q.Offset = m.market.Topic, rankedLimit, number.below(pages)
	q.Order = protocol.Order(number.below(2))
	q.IDs = m.chooseIDs(&number, width)
	q.Field = q.IDs[0]
}

// choices returns the number of ways to choose width of n in order.
func choices(n, width int) uint64 {
	ways := uint64(1)
	for i := range width {
		ways *= uint64(n - i)
	}
	return ways
}

// chooseIDs returns width indicators, in the order that a number selects.
func (m *maker) chooseIDs(number *digits, width int) []string {
	copy(m.ids, m.market.IDs)
	for i := range width {
		j := i + number.below(len(m.ids)-i)
		m.ids[i], m.ids[j] = m.ids[j], m.ids[i]
	}
	return m.ids[:width]
}

func (m *maker) oneOfAll(number *digits) []string {
	m.subjects = append(m.subjects[:0], m.market.Keys[number.below(len(m.market.Keys))])
	return m.subjects
}

func (m *maker) date(from, to int64) int64 { return from + m.rnd.Int64N(to-from+1) }

// someIDs returns some of the indicators in random order.
func (m *maker) someIDs() []string {
	n := min(indicatorsAsked, len(m.ids))
	for i := range n {
		j := i + m.rnd.IntN(len(m.ids)-i)
		m.ids[i], m.ids[j] = m.ids[j], m.ids[i]
	}
	return m.ids[:n]
}

// someSubjects returns n different random subjects, or all if there are fewer.
func (m *maker) someSubjects(n int) []string {
	m.picked, m.subjects = m.picked[:0], m.subjects[:0]
	for len(m.picked) < min(n, len(m.market.Keys)) {
		if i := m.rnd.IntN(len(m.market.Keys)); !slices.Contains(m.picked, i) {
			m.picked = append(m.picked, i)
			m.subjects = append(m.subjects, m.market.Keys[i])
		}
	}
	return m.subjects
}
