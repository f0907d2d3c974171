package screen

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// A screen may return few rows only because data is absent. To warn about that, a screen that
// requests notices records which subjects have no value for each of its clauses. The clauses are
// the option "among", the condition and the first sort key. plan_missing.go then diagnoses a few of
// these subjects as examples, and builds the notice missing_data.

// missingValues records, for each clause of a screen, which subjects have no value. It is filled
// only if notices are requested.
type missingValues [notices.Clauses]missingRows

// missingRows records the subjects for which one clause has no value.
type missingRows struct {
	// seen counts the subjects for which the clause was evaluated. The field missing counts how
	// many of them have no value. Both cover all shards once the counts have been merged.
	seen, missing int
	// rows holds this node's subjects without a value. It is empty if there are none.
	rows subjectBits
}

func (m *missingValues) reset() {
	for i := range m {
		m[i] = missingRows{rows: m[i].rows[:0]}
	}
}

// mostly reports whether the clause has no value for most subjects.
func (m *missingRows) mostly() bool { return 2*m.missing > m.seen }

// anyMostly reports whether any clause has no value for most subjects.
func (m *missingValues) anyMostly() bool {
	return slices.ContainsFunc(m[:], func(rows missingRows) bool { return rows.mostly() })
}

// counts adds up the counts of each clause across shards, when it is passed to a stage as a
// partial.Value.
func (m *missingValues) counts(f *partial.Fold) {
	for i := range m {
		f.Sum(&m[i].seen, &m[i].missing)
	}
}

// addCondition is like add, for a condition that is the first item of results. A condition has a
// value if it is either true or false.
func (m *missingRows) addCondition(b *subjectBlock, rows expr.Bits, results *expr.Results) {
	t := results.Condition(0)
	m.add(b, rows, t.True.Or(t.False))
}

// add records a clause's outcome for one block. evaluated marks the rows for which the clause was
// evaluated, and present marks the rows for which it has a value.
func (m *missingRows) add(b *subjectBlock, evaluated, present expr.Bits) {
	m.seen += countBits(&evaluated)
	var absent expr.Bits
	for i := range absent {
		absent[i] = evaluated[i] &^ present[i]
	}
	if absent == (expr.Bits{}) {
		return
	}
	m.missing += countBits(&absent)
	// The set is sized only when the first subject is added.
	if len(m.rows) == 0 {
		m.rows = m.rows.cleared(b.universe.Root)
	}
	m.rows.addRows(b, absent)
}

// noteMissing records the missing values of the current block. It checks the condition for all
// members, and the first sort key for the members that passed.
func (s *Session) noteMissing(members, passed expr.Bits, results *expr.Results) {
	if s.compiler.where {
		s.missing[notices.Where].addCondition(&s.universe.block, members, results)
	}
	keys := s.page.sortKeys
	// The sort keys of a request for groups belong to groups, and not to subjects.
	sortsSubjectsByNumber := !s.compiler.grouped && len(keys) > 0 && keys[0].typ != expr.Text
	if sortsSubjectsByNumber && passed != (expr.Bits{}) {
		s.missing[notices.SortKey].add(&s.universe.block, passed, expr.Present(results.Numbers(keys[0].item)))
	}
}

// diagnosedClause holds the examples of why a clause is missing. A request finds them once, and
// reuses them at all of its dates.
type diagnosedClause struct {
	// done is set once the clause has been diagnosed.
	done bool
	// day is the day of the query at which the examples were found.
	day      int64
	examples []notices.Example
}

// maxExamples is how many subjects are diagnosed for a clause.
const maxExamples = 3

// sampleKeys picks up to maxExamples of this node's subjects without a value. It returns a map from
// each subject's key to its position in a visiting order. All shards use the same order, so
// firstExamples can choose the subjects that a single node would have chosen.
//
// Adjacent keys often belong to the same exchange or the same kind of security. To spread the
// examples, the order advances through the sorted subjects by a stride of about 62 % of their
// number (the golden ratio), and wraps around.
func (m *missingRows) sampleKeys(rt *model.Root) map[string]int {
	all := rt.VisibleSubjects()
	positions := map[string]int{}
	if len(m.rows) == 0 {
		return positions
	}
	// A stride that is coprime to the number of subjects visits each subject exactly once.
	stride := int(float64(len(all)) / math.Phi)
	for !coprime(stride, len(all)) {
		stride++
	}
	wanted := min(maxExamples, m.missing)
	i := 0
	for position := 0; position < len(all) && len(positions) < wanted; position++ {
		if m.rows.has(all[i]) {
			positions[rt.Key(all[i])] = position
		}
		i += stride
		if i >= len(all) {
			i -= len(all)
		}
	}
	return positions
}

// firstExamples returns up to maxExamples subject keys with the lowest positions. positions holds
// the merged results of sampleKeys from all shards.
func firstExamples(positions map[string]int) (keys []string) {
	for key := range positions {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, func(a, b string) int { return positions[a] - positions[b] })
	return keys[:min(len(keys), maxExamples)]
}

// coprime reports whether the greatest common divisor of a and b is 1.
func coprime(a, b int) bool {
	for b != 0 {
		a, b = b, a%b
	}
	return a == 1
}
