package render

import (
	"fmt"
	"net/http"
	"regexp"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
)

// ProblemType is the media type of an error by RFC 9457.
const ProblemType = "application/problem+json"

// fieldText finds the field in the message of a decoder or a node.
var fieldText = regexp.MustCompile(`^(?:\w+, byte \d+, )?field ("(?:[^"\\]|\\.)*"): |^([a-z_]+(?:\.\S+)?): `)

// AppendProblem appends the members of such an error, without the braces.
func AppendProblem(dst []byte, status int, detail string) []byte {
	dst = AppendField(append(dst, `"type":"about:blank"`...), `,"title":`, http.StatusText(status))
	dst = AppendField(AppendInteger(dst, `,"status":`, int64(status)), `,"detail":`, detail)
	if status >= http.StatusInternalServerError {
		return dst
	}
	at := screenoption.PlaceOf(detail)
	switch m := fieldText.FindStringSubmatch(detail); {
	case at.Key > 0:
		at.Field = fmt.Sprintf("sort[%d]", at.Key-1)
	case at.Name != "":
		at.Field = "columns." + at.Name
	case at.Field == "" && m != nil:
		quoted, _ := strconv.Unquote(m[1]) // it is empty if the other form matched
		at.Field = quoted + m[2]
	}
	if at.Field != "" {
		dst = AppendField(dst, `,"field":`, at.Field)
	}
	if at.Column > 0 {
		dst = AppendInteger(dst, `,"column":`, int64(at.Column))
	}
	return dst
}
