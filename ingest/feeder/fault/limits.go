package fault

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// LimitOf returns the detail of a bad request, which package subjectlimit reads; "" if it has none.
func LimitOf(err error) string {
	rejection, ok := errors.AsType[*protocol.Error](err)
	if !ok || rejection.Code != protocol.CodeBadRequest {
		return ""
	}
	return rejection.Detail
}
