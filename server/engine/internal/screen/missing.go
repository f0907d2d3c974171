package screen

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// missingValues records for which subjects each clause of a screen with notices has no value.
type missingValues [notices.Clauses]missingRows

// missingRows is the record of one clause.
type missingRows struct {
	seen, missing int         // subjects; of all shards once the counts are merged
	rows          subjectBits // this node's missing subjects, by chunk; empty = none
}

func (m *missingValues) reset() {
	for i := range m {
		m[i] = missingRows{rows: m[i].rows[:0]}
	}
}

// counts is the partial.Value of all clauses.
func (m *missingValues) counts(f *partial.Fold) {
	for i := range m {
		f.Sum(&m[i].seen, &m[i].missing)
	}
}

// addCondition is add for the first item of a program.
func (m *missingRows) addCondition(b *subjectBlock, rows expr.Bits, results *expr.Results) {
	t := results.Condition(0)
	m.add(b, rows, t.True.Or(t.False))
}

// add records some rows of a block, of which the clause has a value for those in present.
func (m *missingRows) add(b *subjectBlock, rows, present expr.Bits) {
	m.seen += countBits(&rows)
	for i := range rows {
		rows[i] &^= present[i]
	}
	if rows == (expr.Bits{}) {
		return
	}
	m.missing += countBits(&rows)
	if len(m.rows) == 0 {
		m.rows = m.rows.cleared(b.universe.Root)
	}
	m.rows.addRows(b, rows)
}

// noteMissing records a block of a screen: the members of its universe, and those that match.
func (s *Session) noteMissing(members, passed expr.Bits, results *expr.Results) {
	if s.compiler.where {
		s.missing[notices.Where].addCondition(&s.universe.block, members, results)
	}
	if keys := s.page.sortKeys; !s.compiler.grouped && len(keys) > 0 && keys[0].typ != expr.Text && passed != (expr.Bits{}) {
		s.missing[notices.SortKey].add(&s.universe.block, passed, expr.Present(results.Numbers(keys[0].item)))
	}
}

// diagnosedClause has the examples of a clause. A request finds them once, for all its dates.
type diagnosedClause struct {
	done     bool
	day      int64
	examples []notices.Example
}

// maxExamples is how many subjects are diagnosed for a clause.
const maxExamples = 3

// examples returns the keys of this node's first missing subjects, each with its turn in an order
// that all shards share. The order jumps across the keys by the golden ratio, since neighbouring
// keys are often of one exchange or one kind.
func (m *missingRows) examples(rt *model.Root) map[string]int {
	all := rt.VisibleSubjects()
	turns := map[string]int{}
	if len(m.rows) == 0 {
		return turns
	}
	stride := int(float64(len(all)) / math.Phi)
	for !coprime(stride, len(all)) {
		stride++
	}
	for turn, i := 0, 0; turn < len(all) && len(turns) < min(maxExamples, m.missing); turn++ {
		if m.rows.has(all[i]) {
			turns[rt.Key(all[i])] = turn
		}
		i += stride
		if i >= len(all) {
			i -= len(all)
		}
	}
	return turns
}

// firstExamples chooses among the examples of all shards.
func firstExamples(turns map[string]int) (keys []string) {
	for key := range turns {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, func(a, b string) int { return turns[a] - turns[b] })
	return keys[:min(len(keys), maxExamples)]
}

func coprime(a, b int) bool {
	for b != 0 {
		a, b = b, a%b
	}
	return a == 1
}
