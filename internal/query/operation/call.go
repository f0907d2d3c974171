// Package operation is the one form in which an operation passes between the layers of a process:
// HTTP endpoints, access checks, a gateway, a node and its engine. A layer that treats all
// operations alike is one Handler, and does not change when an operation is added.
package operation

import (
	"context"
	"reflect"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Call is one request, with the place for its response.
type Call struct {
	Op       protocol.Op
	Request  protocol.Message
	Response protocol.Message // is reset and filled in; nil for a write that returns only its index

	// Each is called after every response of an operation that has several. Its error ends the
	// call.
	Each func() error
	// Prepared is what PREPARE fills in and an execution runs, in the form that the handler names.
	Prepared any
	// AtLeast is the applied index that a gateway demands of the node that serves a read. The index
	// 0 allows data of any age. A node ignores the field, since its caller has already waited.
	AtLeast protocol.Optional[uint64]
}

// Handler executes a call, and returns the index of the log that its result shows. It keeps nothing
// of the request.
type Handler func(ctx context.Context, c Call) (applied uint64, err error)

// Caller is a layer whose method Call is a Handler.
type Caller interface {
	Call(ctx context.Context, c Call) (applied uint64, err error)
}

// Unsupported is the error of a handler that does not serve an operation.
func Unsupported(op protocol.Op) error {
	return protocol.Errorf(protocol.CodeUnsupported, "this server does not compute %s", strings.ToLower(op.String()))
}

// Applied returns the field Applied, which the response of every read has, or else nil.
func Applied(response protocol.Message) *uint64 {
	switch r := response.(type) { // the frequent ones, without reflection
	case *protocol.Result:
		return &r.Applied
	case *protocol.ScreenResult:
		return &r.Applied
	}
	if v := reflect.ValueOf(response); v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct {
		if field := v.Elem().FieldByName("Applied"); field.IsValid() {
			return field.Addr().Interface().(*uint64)
		}
	}
	return nil
}

// Clear empties the response of a read, and drops its memory.
func Clear(response protocol.Message) { reflect.ValueOf(response).Elem().SetZero() }

// Copy returns a shallow copy of a request.
func Copy[M protocol.Message](request M) M {
	from := reflect.ValueOf(request).Elem()
	own := reflect.New(from.Type())
	own.Elem().Set(from)
	return own.Interface().(M)
}

// ForwardedUser takes the place of the user in the header of a read that one node forwards to
// another.
const ForwardedUser = "(forwarded)"

type forwardedKey struct{}

// AsForwarded returns the context of such a read, which must not be forwarded again.
func AsForwarded(ctx context.Context) context.Context {
	return context.WithValue(ctx, forwardedKey{}, true)
}

// Forwarded reports whether a context is one of AsForwarded.
func Forwarded(ctx context.Context) bool { return ctx.Value(forwardedKey{}) != nil }

// Reads reports whether an operation computes a result from data, and so can be canceled.
func Reads(op protocol.Op) bool {
	kind := op.Operation().Kind
	return kind == protocol.KindQuery || kind == protocol.KindListing ||
		op == protocol.OpPrepare || op == protocol.OpExecute || op == protocol.OpExecuteScreen
}

// Stale returns the field Stale of a response, or nil if it has none.
func Stale(response protocol.Message) *protocol.Staleness {
	switch r := response.(type) {
	case *protocol.Result:
		return &r.Stale
	case *protocol.ScreenResult:
		return &r.Stale
	case *protocol.GroupList:
		return &r.Stale
	case *protocol.Explanation:
		return &r.Stale
	case *protocol.Performance:
		return &r.Stale
	case *protocol.PanelBatch:
		return &r.Stale
	case *protocol.PageResult:
		return &r.Stale
	case *protocol.SubjectList:
		return &r.Stale
	case *protocol.ValueList:
		return &r.Stale
	}
	return nil
}

// SetStale stores the verdict of a response's header, which may be nil, in the decoded response.
func SetStale(response protocol.Message, stale *protocol.Staleness) {
	switch field := Stale(response); {
	case field == nil:
	case stale == nil:
		*field = protocol.Staleness{}
	default:
		*field = *stale
	}
}
