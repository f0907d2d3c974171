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

// noticesFeature is the only optional feature: for a node that lacks it, the request is sent
// without asking for notices.
var noticesFeature = protocol.FeatureSetOf(protocol.FeatureNotices)

// adaptTo rewrites the request for a node that lacks a feature that it needs. That is possible only
// for noticesFeature, so any other missing feature is an error. The caller's message and payload
// are not modified.
func (r *request) adaptTo(c *conn) error {
	if r.needs&^(c.features|noticesFeature) != 0 {
		return errTooOld(c, r.needs&^noticesFeature)
	}
	if r.raw == nil {
		m, err := withoutNotices(r.op, r.in.AppendTo(nil))
		if err != nil {
			return err
		}
		r.in = m
	} else {
		m, err := withoutNotices(r.op, r.raw.Payload)
		if err != nil {
			return err
		}
		clone := *r.raw
		clone.Payload = m.AppendTo(nil)
		r.raw = &clone
	}
	r.needs &^= noticesFeature
	return nil
}

// withoutNotices decodes a request and clears its Notices field. The returned message points into
// payload.
func withoutNotices(op protocol.Op, payload []byte) (protocol.Message, error) {
	m := op.Operation().Request()
	if err := m.Decode(payload); err != nil {
		return nil, err
	}
	protocol.OmitNotices(m)
	return m, nil
}

// encode stores the query's encodings for nodes with and without protocol.FeatureNotices.
func (p *Prepared) encode(m protocol.Message) error {
	needs := p.op.RequestFeatures(m)
	p.query = m.AppendTo(nil)
	p.needs = needs &^ noticesFeature
	if needs&noticesFeature == 0 {
		return nil
	}
	plain, err := withoutNotices(p.op, p.query)
	if err == nil {
		p.withoutNotices = plain.AppendTo(nil)
	}
	return err
}

// queryFor returns the encoding of the query that the connection's node understands.
func (p *Prepared) queryFor(c *conn) []byte {
	if p.withoutNotices != nil && c.features&noticesFeature == 0 {
		return p.withoutNotices
	}
	return p.query
}

// errTooOld returns the error for a request with fields that the connection's node does not know.
// Such a request must not be sent, because the node would close a connection that other requests
// share.
func errTooOld(c *conn, needs protocol.FeatureSet) error {
	return protocol.Errorf(protocol.CodeUnsupported,
		"the node or gateway at %s runs a version without the feature %s, which this request needs: upgrade it",
		c.addr, strings.Join((needs&^c.features).Names(), ", "))
}
