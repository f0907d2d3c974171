package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveExplain is POST /api/v2/explain.
func serveExplain(r *request) (response, error) {
	var q protocol.Explain
	if err := r.decoder.Explain(r.body(), &q); err != nil {
		return response{}, err
	}
	if err := r.resolveSaved(&q); err != nil {
		return response{}, err
	}
	var result protocol.Explanation
	res, err := r.fetch(protocol.OpExplain, &q, &result)
	asJSON := func(dst []byte, e *protocol.Explanation) []byte {
		return render.AppendExplanation(dst, e, q.TopPer.By != "")
	}
	res.content = contentOf(&result, asJSON, dataframe.OfExplanation)
	return res, err
}
