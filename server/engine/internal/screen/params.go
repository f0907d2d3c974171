package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// parsedParams remembers the parameters of the current request, which several of its steps need.
type parsedParams struct {
	paramsText string
	params     expr.Params
}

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

// CheckParams is Session.CheckParams without a session.
func CheckParams(q protocol.Screening) error { return new(parsedParams).CheckParams(q) }

// CheckParams rejects a request whose parameters are malformed or unused.
func (p *parsedParams) CheckParams(q protocol.Screening) error {
	if b, ok := q.(*protocol.Backtest); ok && b.Saved != "" && len(b.Dates) == 0 {
		return nil // its expressions are not filled in, and it is rejected for its dates
	}
	params, err := p.paramsOf(q.Question())
	if len(params) == 0 {
		return err
	}
	if err := params.CheckUsed(protocol.Expressions(q)); err != nil {
		return validate.BadRequest("%v", err)
	}
	return nil
}
