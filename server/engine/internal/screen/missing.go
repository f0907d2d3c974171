package screen

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// missingValues records, for each clause of a screen, which subjects have no value. It is filled
// only if notices are requested.
type missingValues [notices.Clauses]missingRows

// missingRows records the subjects for which one clause has no value.
type missingRows struct {
	// seen counts the subjects for which the clause was evaluated, and missing counts those without
	// a value. Both cover all shards once the counts have been merged.
	seen, missing int
	// rows holds this node's subjects without a value. It is empty if there are none.
	rows subjectBits
}

func (m *missingValues) reset() {
	for i := range m {
		m[i] = missingRows{rows: m[i].rows[:0]}
	}
}

// counts merges the counts of all clauses across shards. It is a partial.Value.
func (m *missingValues) counts(f *partial.Fold) {
	for i := range m {
		f.Sum(&m[i].seen, &m[i].missing)
	}
}

// addCondition records rows of a block for a condition that is the first item of results. A
// condition has a value if it is either true or false.
func (m *missingRows) addCondition(b *subjectBlock, rows expr.Bits, results *expr.Results) {
	t := results.Condition(0)
	m.add(b, rows, t.True.Or(t.False))
}

// add records rows of a block. The clause has a value for the rows in present.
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

// noteMissing records the missing values of the current block. It checks the condition for all
// members, and the first sort key for the members that passed.
func (s *Session) noteMissing(members, passed expr.Bits, results *expr.Results) {
	if s.compiler.where {
		s.missing[notices.Where].addCondition(&s.universe.block, members, results)
	}
	keys := s.page.sortKeys
	if !s.compiler.grouped && len(keys) > 0 && keys[0].typ != expr.Text && passed != (expr.Bits{}) {
		s.missing[notices.SortKey].add(&s.universe.block, passed, expr.Present(results.Numbers(keys[0].item)))
	}
}

// diagnosedClause holds the examples of why a clause is missing. A request finds them once, and
// reuses them at all of its dates.
type diagnosedClause struct {
	done     bool
	day      int64
	examples []notices.Example
}

// maxExamples is how many subjects are diagnosed for a clause.
const maxExamples = 3

// examples returns the keys of this node's first subjects without a value. It maps each key to its
// position in a sequence that is the same on all shards. The sequence strides across the keys by
// the golden ratio, because adjacent keys often belong to the same exchange or the same kind of
// security.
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

// firstExamples returns the keys with the lowest positions among the examples of all shards.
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
