package destination

import (
	"context"
	"iter"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// pageSubjects is the number of subjects in a page of Reports. Even with the maximum number of
// reports each, they stay below the maximum of a result.
const pageSubjects = protocol.MaxResultRows / protocol.MaxSubjectRows

// Reports iterates over all stored reports of a table, superseded ones included, with the values of
// ids. A page has all reports of some subjects, in one group for each. An error ends the iteration.
func Reports(ctx context.Context, d Target, table string, ids []string) iter.Seq2[*protocol.Result, error] {
	return func(yield func(*protocol.Result, error) bool) {
		var limits importer.Limits
		if err := d.Limit(ctx, &limits); err != nil {
			yield(nil, err)
			return
		}
		listing := protocol.ListSubjects{Table: table, MinReports: 1, Limit: pageSubjects}
		for {
			var list protocol.SubjectList
			if err := limits.Subjects(ctx, &listing, &list); err != nil {
				yield(nil, err)
				return
			}
			if len(list.Subjects) == 0 {
				return
			}
			q := protocol.Period{View: protocol.View{Table: table, IDs: ids, With: protocol.WithReports | protocol.WithSuperseded}}
			for _, s := range list.Subjects {
				q.Subjects, listing.After = append(q.Subjects, s.Key), s.Key
			}
			var page protocol.Result
			err := d.Stored(ctx, &q, &page)
			if !yield(&page, err) || err != nil {
				return
			}
		}
	}
}
