package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveBacktest is POST /api/v2/backtest.
func serveBacktest(r *request) (response, error) {
	var q protocol.Returns
	if err := r.decoder.Returns(r.body(), &q); err != nil {
		return response{}, err
	}
	r.asked = &q
	if err := r.resolveSaved(&q); err != nil {
		return response{}, err
	}
	var result protocol.Performance
	res, err := r.fetch(protocol.OpReturns, &q, &result)
	asTable := func(p *protocol.Performance) *dataframe.Frame { return dataframe.OfFigures(p.Periods) }
	res.content = contentOf(&result, render.AppendPerformance, asTable)
	res.notices, res.withNotices = result.Notices, q.Notices
	return res, err
}
