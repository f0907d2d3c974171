package httpcompat

import (
	"strconv"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// envelope is the JSON around the answer of a path.
type envelope uint8

const (
	bare       envelope = iota // nothing; errors as in dataB
	dataA                      // {"status_code":0,"status_msg":"success","data":...}
	selectionA                 // dataA, in which every client error is -1
	statusA                    // dataA without data
	dataB                      // {"code":200,"message":"success","data":...}
	dataV2                     // {"data":...}; errors by RFC 9457
	fieldsV2                   // dataV2, whose fields the endpoint appends
)

// opening has the bytes before a successful answer.
var opening = [...]string{
	bare:       "",
	dataA:      `{"status_code":0,"status_msg":"success","data":`,
	selectionA: `{"status_code":0,"status_msg":"success","data":`,
	statusA:    `{"status_code":0,"status_msg":"success"`,
	dataB:      `{"code":200,"message":"success","data":`,
	dataV2:     `{"data":`,
	fieldsV2:   `{`,
}

// closing ends every envelope except bare.
const closing = "}"

// isA reports whether the envelope is a form of A.
func (e envelope) isA() bool { return e == dataA || e == selectionA || e == statusA }

func (e envelope) isV2() bool { return e >= dataV2 }

// ofLimits returns the envelope of a rejection by a rate limit or a circuit breaker, which is the
// same on all routes outside /api/v2.
func (e envelope) ofLimits() envelope {
	if e.isV2() {
		return e
	}
	return dataB
}

// appendError appends an answer without data.
func (e envelope) appendError(dst []byte, code int, message string) []byte {
	if e.isV2() {
		return append(render.AppendProblem(append(dst, '{'), code, message), '}')
	}
	if !e.isA() {
		dst = strconv.AppendInt(append(dst, `{"code":`...), int64(code), 10)
		return append(render.AppendText(append(dst, `,"message":`...), message), `,"data":null}`...)
	}
	if e == selectionA && code >= 400 && code < 500 {
		code = -1
	}
	dst = strconv.AppendInt(append(dst, `{"status_code":`...), int64(code), 10)
	dst = render.AppendText(append(dst, `,"status_msg":`...), message)
	if e == statusA {
		return append(dst, '}')
	}
	return append(dst, `,"data":null}`...)
}

// httpStatus returns the HTTP status for the code of a failed operation: envelope A answers 200
// where clients of the reference read its status_code (docs/internals/spec/semantics.md, rule 23).
func (e envelope) httpStatus(code int) int {
	if e.isA() && (code == 400 || code == 404 || code == 500) {
		return 200
	}
	return code
}

// statusDiskFull is 507 Insufficient Storage: writes are refused for want of disk space, reads are
// answered.
const statusDiskFull = 507

// statusOf returns the code of an error in an answer.
func statusOf(code protocol.Code) int {
	switch code {
	case protocol.CodeBadRequest, protocol.CodeUnknownIndicator:
		return 400
	case protocol.CodeUnauthenticated:
		return 401
	case protocol.CodeForbidden:
		return 403
	case protocol.CodeNotFound:
		return 404
	case protocol.CodeExpired:
		return 410
	case protocol.CodeTooLarge:
		return 413
	case protocol.CodeOverloaded, protocol.CodeDeadline, protocol.CodeNotMaster, protocol.CodeUnavailable:
		return 503
	case protocol.CodeDiskFull:
		return statusDiskFull
	}
	return 500
}

// outcomeOf returns the outcome for a code.
func outcomeOf(code int) metric.Outcome {
	switch {
	case code < 400:
		return metric.Success
	case code == 429:
		return metric.RateLimited
	case code < 500:
		return metric.ClientError
	case code == 503, code == statusDiskFull:
		return metric.Unavailable
	}
	return metric.ServerError
}
