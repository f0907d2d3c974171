package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

func paramsOf(q *protocol.Screen) (expr.Params, error) {
	params, err := expr.ParseParams(string(q.Params))
	if err != nil {
		return nil, validate.BadRequest("%v", err)
	}
	return params, nil
}

// CheckParams rejects a request whose parameters are malformed or unused.
func CheckParams(q protocol.Screening) error {
	params, err := paramsOf(q.Question())
	if len(params) == 0 {
		return err
	}
	if err := params.CheckUsed(protocol.Expressions(q)); err != nil {
		return validate.BadRequest("%v", err)
	}
	return nil
}
