package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// missingNotice returns the notice missing_data for the first clause that is missing for most
// subjects because data is absent. The counts of all shards must have been merged. It takes no
// stage if every clause has a value for at least half of the subjects.
func (p Plan) missingNotice(q *protocol.Screen, program *screenProgram) (protocol.Notice, error) {
	s := p.Session
	for clause := range notices.Clauses {
		rows := &s.missing[clause]
		if 2*rows.missing <= rows.seen {
			continue
		}
		found, otherDay := &s.diagnosed[clause], ""
		if !found.done {
			examples, err := p.diagnose(s.diagnoser(q, program, clause), rows)
			if err != nil {
				return protocol.Notice{}, err
			}
			*found = diagnosedClause{done: true, day: s.universe.reader.Day, examples: examples}
		}
		if found.day != s.universe.reader.Day {
			otherDay = pit.DayText(found.day)
		}
		if n := notices.MissingData(clause, rows.missing, rows.seen, found.examples, otherDay); n.Count > 0 {
			return n, nil
		}
	}
	return protocol.Notice{}, nil
}

// diagnose has the shards agree on a few subjects without a value, and returns the causes that
// their owners find. It takes no stage if the clause reads no indicator.
func (p Plan) diagnose(d *diagnoser, rows *missingRows) ([]notices.Example, error) {
	if err := d.findSuspects(); err != nil || len(d.suspects.Indicators) == 0 {
		return nil, err
	}
	turns := rows.examples(p.Session.universe.Root)
	if err := p.share("examples", func(f *partial.Fold) { f.Counts(&turns) }); err != nil {
		return nil, err
	}
	examples, err := d.examples(firstExamples(turns))
	if err != nil {
		return nil, err
	}
	return examples, p.share("causes", func(f *partial.Fold) {
		for i := range examples {
			f.Least(&examples[i].Part)
			f.Least(&examples[i].Text)
		}
	})
}
