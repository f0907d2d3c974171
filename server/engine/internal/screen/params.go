package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// parsedParams remembers the parameters of the current request, the named values that its
// expressions may refer to. Several steps of a request need them, and they are parsed only once.
type parsedParams struct {
	// paramsText is the text from which params was parsed.
	paramsText string
	params     expr.Params
}

// paramsOf returns the parsed parameters of a screen. It parses them only if their text has
// changed.
func (p *parsedParams) paramsOf(q *protocol.Screen) (expr.Params, error) {
	if text := string(q.Params); text != p.paramsText {
		params, err := expr.ParseParams(text)
		if err != nil {
			return nil, validate.BadRequest("%v", err)
		}
		p.paramsText, p.params = text, params
	}
	return p.params, nil
}

// CheckParams rejects a request whose parameters are malformed or unused. Unlike
// Session.CheckParams, it needs no session.
func CheckParams(q protocol.Screening) error { return new(parsedParams).CheckParams(q) }

// CheckParams rejects a request whose parameters are malformed or unused.
func (p *parsedParams) CheckParams(q protocol.Screening) error {
	if b, ok := q.(*protocol.Backtest); ok && b.Saved != "" && len(b.Dates) == 0 {
		// Without dates, the expressions of the saved screen have not been copied into the request,
		// so all parameters would seem unused. The request is rejected later for its lack of dates.
		return nil
	}
	params, err := p.paramsOf(q.Question())
	if err != nil || len(params) == 0 {
		return err
	}
	if err := params.CheckUsed(protocol.Expressions(q)); err != nil {
		return validate.BadRequest("%v", err)
	}
	return nil
}
