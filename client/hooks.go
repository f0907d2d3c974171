package client

import (
	"github.com/kamaitachi/kamaitachi/client/internal/hooks"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
)

func init() {
	hooks.OpenOn = func(options any, loops transport.Loops) (any, error) { return openOn(options.(Options), loops) }
	hooks.Client = func(client any) *transport.Client { return client.(*Client).t }
	hooks.Prepared = func(prepared any) *transport.Prepared { return prepared.(*Prepared).p }
	hooks.Failed = failed
}
