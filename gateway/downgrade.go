package gateway

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// downgrade returns the payload of a node's response without the fields that the client does not
// know. Clients of all versions share the gateway's connections to nodes, which have all features.
func downgrade(client *wire.Conn, op protocol.Op, code protocol.Code, payload []byte) ([]byte, error) {
	if code != protocol.CodeOK {
		return payload, nil
	}
	payload, err := op.DowngradePayload(payload, wire.FeaturesOf(client))
	if err != nil && !errors.Is(err, protocol.ErrBadRequest) { // not CodeProtocol, which would blame the client and close its connection
		return nil, protocol.Errorf(protocol.CodeInternal, "a node's response to %s is malformed: %v", op, err)
	}
	return payload, err
}
