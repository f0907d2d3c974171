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

// errTooOld returns the error for a request with fields that the connection's node does not know.
// Such a request must not be sent, because the node would close a connection that other requests
// share.
func errTooOld(c *conn, needs protocol.FeatureSet) error {
	return protocol.Errorf(protocol.CodeUnsupported,
		"the node or gateway at %s runs a version without the feature %s, which this request needs: upgrade it",
		c.addr, strings.Join((needs&^c.features).Names(), ", "))
}
