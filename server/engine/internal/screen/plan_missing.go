package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// missingNotice explains the first clause that is missing for most subjects because data is absent.
// The counts must have been merged. It takes no stage if each clause has values for half of them.
func (p Plan) missingNotice(q *protocol.Screen, program *screenProgram) (protocol.Notice, error) {
	for clause := range notices.Clauses {
		rows := &p.missing[clause]
		if 2*rows.missing <= rows.seen {
			continue
		}
		turns := rows.examples(p.Root)
		if err := p.share("examples", func(f *partial.Fold) { f.Counts(&turns) }); err != nil {
			return protocol.Notice{}, err
		}
		examples, err := p.diagnoser(q, program, clause).examples(firstExamples(turns))
		if err != nil {
			return protocol.Notice{}, err
		}
		err = p.share("causes", func(f *partial.Fold) {
			for i := range examples {
				f.Least(&examples[i].Part)
				f.Least(&examples[i].Text)
			}
		})
		if n := notices.MissingData(clause, rows.missing, rows.seen, examples); err != nil || n.Count > 0 {
			return n, err
		}
	}
	return protocol.Notice{}, nil
}
