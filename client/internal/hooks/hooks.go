// Package hooks gives the tests in client/internal/clienttest access to the private parts of
// package client, which sets the variables. Types of that package are passed as any, because it
// imports this package.
package hooks

import "github.com/kamaitachi/kamaitachi/internal/cluster/transport"

var (
	// OpenOn opens a *client.Client with client.Options. Its connections are carried by event
	// loops, as in a gateway, or by goroutines if loops is nil.
	OpenOn func(options any, loops transport.Loops) (client any, err error)
	// Client returns the transport of a *client.Client.
	Client func(client any) *transport.Client
	// Prepared returns the transport's query behind a *client.Prepared.
	Prepared func(prepared any) *transport.Prepared
	// Failed converts an error of the transport to the error that an application sees.
	Failed func(err error) error
)
