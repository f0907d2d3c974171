package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file builds the notice missing_data, which says that a clause of a screen has no value for
// most subjects. The clauses are the option "among", the condition and the first sort key, and
// missing.go counts their missing values.
//
// A value can also be missing for reasons other than absent data. A few of the affected subjects
// are therefore diagnosed (diagnosis.go). Each diagnosis is an example, which names the subject,
// the cause and a remedy. The notice is given only if most examples have a cause.

// missingNotice returns the notice missing_data for the first clause that deserves it, or the zero
// Notice. The counts of all shards must have been merged, so that all shards diagnose the same
// clauses. If no clause is missing for most subjects, the shards exchange no messages.
func (p Plan) missingNotice(q *protocol.Screen, program *screenProgram) (protocol.Notice, error) {
	s := p.Session
	for clause := range notices.Clauses {
		rows := &s.missing[clause]
		if !rows.mostly() {
			continue
		}
		// A request with many dates diagnoses a clause only at the first date that needs it.
		diagnosis := &s.diagnosed[clause]
		if !diagnosis.done {
			examples, err := p.diagnose(s.diagnoser(q, program, clause), rows)
			if err != nil {
				return protocol.Notice{}, err
			}
			*diagnosis = diagnosedClause{done: true, day: s.universe.reader.Day(), examples: examples}
		}
		// If the examples are from another date, the notice names that date.
		otherDay := ""
		if diagnosis.day != s.universe.reader.Day() {
			otherDay = pit.DayText(diagnosis.day)
		}
		n := notices.MissingData(clause, rows.missing, rows.seen, diagnosis.examples, otherDay)
		if n.Count > 0 {
			return n, nil
		}
	}
	return protocol.Notice{}, nil
}

// diagnose returns the examples for one clause, which are the same on all shards. If the clause
// reads no indicator, absent data cannot be the cause. diagnose then returns no examples, and the
// shards exchange no messages.
func (p Plan) diagnose(d *diagnoser, rows *missingRows) ([]notices.Example, error) {
	if err := d.findSuspects(); err != nil {
		return nil, err
	}
	if len(d.suspects.Indicators) == 0 {
		return nil, nil
	}
	// First the shards agree on the subjects to diagnose. Each shard proposes some of its own
	// subjects. Fold.Counts adds up the numbers of equal keys, but no key comes from two shards, so
	// the merge is simply the union of the proposals.
	positions := rows.sampleKeys(p.Session.universe.Root)
	if err := p.mergeAcrossShards("examples", func(f *partial.Fold) { f.Counts(&positions) }); err != nil {
		return nil, err
	}
	// Then each shard diagnoses the chosen subjects that it owns, and leaves the other examples
	// empty. Fold.Least ignores empty texts, so all shards receive the owner's example.
	examples, err := d.examples(firstExamples(positions))
	if err != nil {
		return nil, err
	}
	err = p.mergeAcrossShards("causes", func(f *partial.Fold) {
		for i := range examples {
			f.Least(&examples[i].Part)
			f.Least(&examples[i].Text)
		}
	})
	return examples, err
}
