package oracle

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Snapshot answers one report per subject, the newest that passes, sorted and paged.
func (m *Model) Snapshot(q *protocol.Snapshot, r *protocol.Result) error {
	current := *q
	return m.ofCurrentKeys(r, &current.Subjects, nil, func() error { return m.answerSnapshot(&current, r) })
}

func (m *Model) answerSnapshot(q *protocol.Snapshot, r *protocol.Result) error {
	r.Reset()
	var c check
	c.badIf(len(q.Subjects) > 0 && q.Topic != "", "both subjects and topic") // decision 11
	c.badIf(len(q.Subjects) == 0 && q.Topic == "", "neither subjects nor topic")
	keys := slices.DeleteFunc(distinct(q.Subjects), m.Hidden)
	if q.Topic != "" {
		c.topicExists(m, q.Topic)
		keys = m.subjectsOfTopic(q.Topic, m.moment(q.Timestamp, q.KnownAt, m.today(m.tableNamed(q.Table))))
	}
	named := len(q.Subjects) > 0 && !m.mistakes("a ranking of a list leaves out too")
	return m.snapshot(&c, keys, named, q, r)
}

// SelectSnapshot answers a snapshot over the subjects of a selection.
func (m *Model) SelectSnapshot(q *protocol.SelectSnapshot, r *protocol.Result) error {
	current := *q
	return m.ofCurrentKeys(r, nil, &current.Selection.Subject, func() error { return m.answerSelectSnapshot(&current, r) })
}

func (m *Model) answerSelectSnapshot(q *protocol.SelectSnapshot, r *protocol.Result) error {
	r.Reset()
	var c check
	keys := c.selection(m, &q.Selection, m.moment(q.Timestamp, q.KnownAt, m.today(m.tableNamed(q.Table))))
	snapshot := protocol.Snapshot{View: q.View, Ranking: q.Ranking, Timestamp: q.Timestamp, Range: q.Range, Where: q.Where, Fresh: q.Fresh}
	return m.snapshot(&c, keys, q.Subject != "", &snapshot, r)
}

// snapshot answers q over the subjects of keys, whatever q says about subjects. named is true if
// the request names them.
func (m *Model) snapshot(c *check, keys []string, named bool, q *protocol.Snapshot, r *protocol.Result) error {
	v := c.view(m, &q.View)
	by := c.ranking(&v, &q.Ranking)
	c.instant("timestamp", q.Timestamp)
	c.span(q.Range)
	c.badIf(q.Fresh != "" && q.Fresh != "none" && q.Fresh != "current", "fresh %q", q.Fresh)
	satisfying := c.where(m, q.Where, &v, q.Timestamp, q.Range)
	if err := c.err(); err != nil {
		return err
	}
	if !named {
		keys = m.rankedUniverse(keys, &v, q)
	}
	keys = satisfying(keys)
	var rows []row
	for _, key := range keys {
		if newest := m.newest(&v, key, q); newest != nil {
			rows = append(rows, row{m.subject(key, m.moment(q.Timestamp, q.KnownAt, m.today(v.table))), newest})
		}
	}
	rank(rows, by, q.Order)
	page := q.Ranking
	page.Limit = limitOf(q.Limit, q.Subjects)
	v.follow(&page, len(rows))
	m.fill(r, &v, pageOf(rows, q.Offset, page.Limit, protocol.DefaultLimit, protocol.MaxLimit))
	return nil
}

// where checks the condition of a ranking. The function that it returns keeps the subjects that
// satisfy it (docs/reference/queries.md, Conditions of rankings).
func (c *check) where(m *Model, text string, v *view, timestamp protocol.Instant, span protocol.Range) func(keys []string) []string {
	if text == "" || v.table == nil {
		return func(keys []string) []string { return keys }
	}
	at := rankingDate(timestamp, span)
	s := screened{model: m, table: v.table, q: &protocol.Screen{Table: v.table.Name, Where: text, At: at, KnownAt: v.known},
		purpose: ofCondition, types: v.types, span: span, day: m.moment(timestamp, v.known, m.today(v.table))}
	s.parse(c)
	return func(keys []string) (kept []string) {
		s.ranked = keys
		s.describe(keys)
		for _, of := range s.world.Subjects {
			if s.judge(s.world).Key(s.where, of) == true {
				kept = append(kept, of.Texts["subject"])
			}
		}
		return kept
	}
}

// newest is rule 4 for one subject: of the visible reports that timestamp and range admit (both
// apply, rule 15), the newest. nil means that the subject is unknown (rule 8) or has no report that
// passes (rule 14), and is left out.
func (m *Model) newest(v *view, key string, q *protocol.Snapshot) *protocol.Report {
	reports := m.counting(v.table, key, v.types, v.known)
	reports = within(reports, protocol.Range{To: q.Timestamp})
	reports = within(reports, q.Range)
	if len(reports) == 0 {
		return nil
	}
	return slices.MaxFunc(reports, compareReports)
}

// rank sorts rows by a field: present values first, in order, then the missing; ties by subject key
// ascending in both orders (rules 11a and 13).
func rank(rows []row, by field, order protocol.Order) {
	direction := -1
	if order == protocol.Ascending {
		direction = 1
	}
	slices.SortFunc(rows, func(a, b row) int {
		inOrder, missingA, missingB := by.compare(a, b)
		switch {
		case missingA && missingB:
			inOrder = 0
		case missingA:
			return 1
		case missingB:
			return -1
		}
		return cmp.Or(direction*inOrder, strings.Compare(a.subject.Key, b.subject.Key))
	})
}

// selection returns the keys of the subjects that, at a time, carry a tag of the kind (containing
// the keyword, rule 9) and the topic and that are the given subject, if one is given (rule 19).
func (c *check) selection(m *Model, s *protocol.Selection, at int64) []string {
	c.badIf(s.Kind == "", "no tag kind")
	c.badIf(s.Topic == "", "no topic")
	c.badIf(s.Match > 1, "unknown match %d", s.Match)
	if s.Topic != "" {
		c.topicExists(m, s.Topic)
	}
	return m.visibleWhere(at, func(o *protocol.Subject) bool {
		tagged := slices.ContainsFunc(o.Tags, func(t protocol.Tag) bool {
			if s.Match == protocol.MatchExact && s.Keyword != "" {
				return t.Kind == s.Kind && t.Text == s.Keyword
			}
			return t.Kind == s.Kind && strings.Contains(t.Text, s.Keyword)
		})
		return tagged && slices.Contains(o.Topics, s.Topic) && (s.Subject == "" || s.Subject == o.Key)
	})
}
