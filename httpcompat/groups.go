package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/query/backtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveGroups is POST /api/v2/groups.
func serveGroups(r *request) (response, error) {
	var q protocol.Groups
	if err := r.decoder.Groups(r.body(), &q); err != nil {
		return response{}, err
	}
	if err := r.route.checkDates(len(q.Dates) > 0, r.hasCursor()); err != nil {
		return response{}, err
	}
	r.widen(&q.Limit)
	var list protocol.GroupList
	res, err := r.fetch(protocol.OpGroups, &q, &list)
	if err != nil {
		return response{}, err
	}
	if len(q.Dates) > 0 {
		return groupsAtDates(&q, &list, r.form), nil
	}
	res.content = contentOf(&list, render.AppendGroups, dataframe.OfGroups)
	res.notices, res.withNotices = list.Notices, q.Notices
	return res, nil
}

// groupsAtDates returns the groups of many dates. In JSON each date has its own notices; the header
// of a table has the notices of all dates.
func groupsAtDates(q *protocol.Groups, list *protocol.GroupList, f form) response {
	asJSON := func(dst []byte, l *protocol.GroupList) []byte { return render.AppendGroupDates(dst, l, q.Notices) }
	res := response{content: contentOf(list, asJSON, dataframe.OfGroupDates), applied: protocol.Some(list.Applied)}
	notices := make([][]protocol.Notice, len(list.Dates))
	for i, d := range list.Dates {
		notices[i] = d.Notices
	}
	if f != formJSON {
		res.notices, res.withNotices = backtest.NoticesOfDates(q.Dates, notices), q.Notices
	}
	return res
}
