package client

import (
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// CallOption changes how one call is served. Calls take any number of them. Without options, a read
// sees all writes that were acknowledged to the same Client before the read began.
type CallOption struct {
	o transport.CallOptions
	// stale is the argument of StaleInto.
	stale *protocol.Staleness
	// guesses lists the columns of the request that Fetch has derived from the names of fields.
	guesses []string
}

// AtLeast makes a read see the write of another client or process. index is what that write has
// returned. The node waits for the index within the deadline. Of several indexes the largest
// counts. Writes ignore the option.
func AtLeast(index uint64) CallOption {
	return CallOption{o: transport.CallOptions{Flags: protocol.FlagAtLeast, MinIndex: index}}
}

// AnyAge allows a read to miss the client's own writes, so that any node can serve it at once. It
// does not cancel AtLeast or Linearizable. Writes ignore it.
func AnyAge() CallOption { return CallOption{o: transport.CallOptions{AnyAge: true}} }

// Linearizable has a read see every write, of any client, that was acknowledged before the read
// began. Writes ignore it.
func Linearizable() CallOption {
	return CallOption{o: transport.CallOptions{Flags: protocol.FlagLinearizable}}
}

// Via sends a call to one of the client's nodes only: for what each node knows of itself. addr has
// any form of Options.Addresses, and localhost is the same as 127.0.0.1 or ::1. It only selects the
// node: TLS and credentials are those of the client. The call is not tried elsewhere. Of several
// the last counts.
func Via(addr string) CallOption {
	hostPort, _ := credentials.Split(addr)
	if hostPort == "" && addr != "" {
		hostPort = ":" // an address without a host matches no node, whereas "" would mean any
	}
	return CallOption{o: transport.CallOptions{Via: hostPort}}
}

// Logged has the gateway and the node that answer a call write a line about it to their logs: what
// it asks, who asks, and how long it took.
func Logged() CallOption { return CallOption{o: transport.CallOptions{Log: true}} }

// StaleInto makes Fetch store in *s why and since when its rows may be out of date
// (docs/reference/watches.md#delayed-data), or the zero value while they are current. It costs the
// node nothing. All other results have the field Stale, and the methods of Client ignore it.
func StaleInto(s *protocol.Staleness) CallOption { return CallOption{stale: s} }

// guessesOf returns the guessed names of columns that the options list.
func guessesOf(opts []CallOption) []string {
	for i := range opts {
		if opts[i].guesses != nil {
			return opts[i].guesses
		}
	}
	return nil
}

// merge returns all options as one.
func merge(opts []CallOption) (all transport.CallOptions) {
	for i := range opts {
		o := &opts[i].o
		all.Flags |= o.Flags
		all.Log = all.Log || o.Log
		all.AnyAge = all.AnyAge || o.AnyAge
		all.MinIndex = max(all.MinIndex, o.MinIndex)
		if o.Via != "" {
			all.Via = o.Via
		}
	}
	return all
}
