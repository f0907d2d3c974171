package transport

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// noteFeatures adds to r.needs the protocol features that the request's fields require. For a raw
// request, requestInspector.inspect does that instead.
func (r *request) noteFeatures() {
	r.needs |= r.op.RequestFeatures(r.in)
	if r.prepared != nil {
		r.needs |= r.prepared.needs
	}
	// The message of an execution is not built until it is sent, so build a temporary message to
	// examine.
	switch {
	case r.screen != nil && protocol.OpExecuteScreen.HasRequestFeatures():
		r.needs |= protocol.OpExecuteScreen.RequestFeatures(&protocol.ExecuteScreen{ScreenChange: *r.screen})
	case r.change != nil && protocol.OpExecute.HasRequestFeatures():
		r.needs |= protocol.OpExecute.RequestFeatures(&protocol.Execute{Change: *r.change})
	}
}

// omittable has the features of the fields that a request omits for a node which lacks them. See
// protocol.Op.WithoutFresh.
var omittable = protocol.FeatureSetOf(protocol.FeatureRelease08)

// fits reports whether the request can be sent over a connection, perhaps after payloadFor.
func (r *request) fits(c *conn) bool {
	lacking := r.needs &^ c.features
	// The queries of a bundle are passed on as they are.
	if lacking == omittable {
		return r.raw == nil || r.raw.Flags&protocol.FlagBundle == 0
	}
	return lacking == 0
}

// payloadFor returns the payload of a request without the omittable fields that the connection's
// node does not know. needs has the features of the payload.
func payloadFor(c *conn, op protocol.Op, needs protocol.FeatureSet, payload []byte) ([]byte, error) {
	switch needs &^ c.features {
	case 0:
		return payload, nil
	case omittable:
		return op.WithoutFresh(payload)
	}
	return nil, errTooOld(c, needs)
}

// errTooOld returns the error for a request with fields that the connection's node does not know.
// Such a request must not be sent, because the node would close a connection that other requests
// share.
func errTooOld(c *conn, needs protocol.FeatureSet) error {
	return protocol.Errorf(protocol.CodeUnsupported,
		"the node or gateway at %s runs a version without the feature %s, which this request needs: upgrade it",
		c.addr, strings.Join((needs&^c.features).Names(), ", "))
}
