// Package netloop is the connection engine of the product: event loops (gnet) that accept
// connections, read them, let a protocol's Codec answer what came, and write the answers. The
// native listener (internal/cluster/wire), the JSON endpoints (httpcompat) and a gateway's
// connections to its nodes run on it. DESIGN.md says which goroutine does what and who owns which
// buffer.
//
// The engine owns everything that is the same in every protocol: the registry of connections,
// batching, output buffers, pending replies, limits, timeouts, draining and the isolation of
// panics. A protocol is a Codec of a few hundred lines: it cuts input into frames (Next) and
// answers them (Serve).
package netloop
