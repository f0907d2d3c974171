package parity

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// request is a snapshot or a period request. Its exported fields are the body.
type request struct {
	period bool
	suffix string // follows the path

	IDs       string `json:"ids,omitempty"`
	Subjects  string `json:"subjects,omitempty"`
	Topic     string `json:"topic,omitempty"`
	Method    string `json:"method,omitempty"`
	Field     string `json:"field,omitempty"`
	Order     any    `json:"order,omitempty"`
	Offset    int64  `json:"offset,omitempty"`
	Limit     int64  `json:"limit,omitempty"`
	Timestamp int64  `json:"timestamp,omitempty"`
	From      *int64 `json:"from,omitempty"`
	To        *int64 `json:"to,omitempty"`
}

func (r *request) route() string {
	if r.period {
		return "period"
	}
	return "snapshot"
}

func (r *request) path() string { return "/kamaitachi/api/data/v1/" + r.route() + r.suffix }

func (r *request) body() []byte {
	body, _ := json.Marshal(r) // It has only texts and integers.
	return body
}

// invalidOrder is an order that neither server knows.
const invalidOrder = "up"

// ascending returns the order of a snapshot, and whether it is a known one.
func (r *request) ascending() (ascending, known bool) {
	return r.Order == 1 || r.Order == "1" || r.Order == "asc", r.Order != invalidOrder
}

// generator makes requests about the subjects and dates of a database.
type generator struct {
	*database
	random *rand.Rand
}

func pick[T any](g *generator, choices ...T) T { return choices[g.random.IntN(len(choices))] }

// provocation changes an ordinary request, so that it meets one difference.
type provocation struct {
	ordinary func(*generator) request
	change   func(*generator, *request)
}

// provocations cover the differences that a request causes. Those that lie in the data need none.
var provocations = []provocation{
	{(*generator).ordinary, func(g *generator, q *request) { q.IDs = pick(g, income, profit, "no_such_indicator") }},
	{(*generator).ordinary, func(_ *generator, q *request) { q.Subjects = "" }},
	{(*generator).snapshot, func(_ *generator, q *request) { q.Order = invalidOrder }},
	{(*generator).snapshot, func(_ *generator, q *request) { q.Field = otherColumn }},
	{(*generator).snapshot, func(g *generator, q *request) { q.Timestamp = max(g.date(pick(g, g.subjects...)), minTimestamp) }},
	{(*generator).snapshot, func(_ *generator, q *request) { q.Offset = math.MaxInt32 }},
	{(*generator).snapshot, func(_ *generator, q *request) { q.rank("no_such_topic") }},
	{(*generator).period, func(g *generator, q *request) { q.From, q.To = pick(g, q.From, nil), nil }},
	{(*generator).period, func(_ *generator, q *request) { q.Subjects = strings.ReplaceAll(q.Subjects, ",", ", ") }},
}

// minTimestamp is the smallest number that Kamaitachi always reads as the time of a snapshot.
const minTimestamp = 100_000_000

// provokeEvery is the distance between two requests with a provocation.
const provokeEvery = 4

// next returns request number n.
func (g *generator) next(n int) request {
	if n%provokeEvery != provokeEvery-1 {
		return g.ordinary()
	}
	p := provocations[n/provokeEvery%len(provocations)]
	q := p.ordinary(g)
	p.change(g, &q)
	return q
}

func (g *generator) ordinary() request { return pick(g, g.snapshot, g.period)() }

// base returns what snapshots and periods share, and the first of the subjects.
func (g *generator) base() (request, *subject) {
	first := pick(g, g.subjects...)
	keys := []string{first.key}
	for range pick(g, 0, 1, 4, 19, 149) {
		keys = append(keys, pick(g, g.subjects...).key)
	}
	if g.random.IntN(8) == 0 {
		keys = append(keys, "00:unknown")
	}
	return request{
		suffix:   pick(g, "", "", "", "/", "?_=1"),
		IDs:      pick(g, income+","+profit, profit+","+income, ""),
		Subjects: strings.Join(keys, ","),
		Method:   pick(g, "", "market:code", "market:code", "code"),
	}, first
}

// rank makes a snapshot rank a topic. The legacy server requires a subject beside the topic, and
// caches the result under that subject without the topic. A key that no client uses, one for each
// topic, keeps wrong results out of its cache.
func (r *request) rank(topic string) { r.Topic, r.Subjects = topic, "parity:"+topic }

func (g *generator) snapshot() request {
	q, _ := g.base()
	if len(g.topics) > 0 && g.random.IntN(3) == 0 {
		q.rank(pick(g, g.topics...))
	}
	q.Field = pick(g, "", income, profit)
	q.Order = pick[any](g, nil, -1, 1, "1", "asc", "desc")
	q.Limit = pick[int64](g, 0, 1, 10, 20, 50, 100)
	if g.random.IntN(16) == 0 {
		q.Limit = pick[int64](g, protocol.MaxLimit+1, math.MaxInt32, -2)
	}
	if listed := int64(strings.Count(q.Subjects, ",")); q.Topic == "" {
		q.Offset = pick(g, 0, 0, -5, listed/4)
	} else {
		q.Offset = pick(g, 0, 0, int64(g.random.IntN(len(g.subjects)/len(g.topics)/2+1)))
	}
	return q
}

func (g *generator) period() request {
	q, first := g.base()
	from, to := g.date(first), g.date(first)
	if reversed := g.random.IntN(12) == 0; (from > to) != reversed {
		from, to = to, from
	}
	switch g.random.IntN(8) {
	case 0:
		from = pick[int64](g, 0, 1, math.MinInt64)
	case 1:
		to = pick(g, math.MaxInt64, to*1000)
	}
	q.period, q.From, q.To = true, &from, &to
	return q
}

// date returns a time at or beside a report of a subject: clients send the midnights of UTC and of
// UTC+8, whichever the database has.
func (g *generator) date(s *subject) int64 {
	const hour = 3600
	return pick(g, s.rows...).ReportDate + pick[int64](g, 0, 0, 0, 8*hour, -8*hour, 1, -1, 24*hour-1)
}
