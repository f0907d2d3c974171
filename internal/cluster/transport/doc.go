// Package transport sends requests to the nodes of a cluster. It keeps a few connections to each
// node, routes each request, retries what is safe to retry, and tracks the health of the nodes.
// Applications use it through package client. Gateways, and nodes that forward writes, use it
// directly. client/DESIGN.md explains the policies.
//
// # Terms
//
//   - A request is what a caller asks for. It takes one or more attempts, each at one node.
//   - A call carries an attempt over a connection, and its response back. Identifiers that follow
//     package protocol say "reply" for a response.
//   - A rejection is an error response from a node. A fault is the *Error of any failed attempt.
//   - The applied index is a node's position in the cluster's log of writes. Every response carries
//     it.
//   - A keeper is the goroutine that maintains one pooled connection. It dials and reconnects, and
//     at regular ticks it enforces deadlines and checks that the node is alive.
//   - A hedge is a copy of an overdue read that is sent to a second node.
//
// # Invariants
//
//   - A submitted call is completed exactly once, by the goroutine that takes it off its
//     connection.
//   - A request ID stays reserved until the node responds, so a late response never reaches another
//     call.
//   - A write that may have been applied is sent again only with the same origin. Error.Unsent is
//     set only if the node certainly never received the whole request.
//   - A node never receives a request that it cannot decode, because it would close a connection
//     that others share.
//   - A topology is immutable. A change of members publishes a new topology.
//   - A broken connection is replaced, never repaired, and its reader never waits for a caller.
//
// # Reading order
//
// Start with client.go and client_ask.go, and follow one request through Client.do in request.go.
// Then read the groups of files in this order:
//
//	client*    the methods and options that callers use, including prepared queries and own writes
//	request*   one request across its attempts
//	route*     the known nodes, and the choice of a node for an attempt
//	conn*      one connection and the calls on it
//	errors.go  the errors, and the stages at which a request can fail
//	retry*     retries, their budget, and hedged reads
//	node*      one node: its connections, health and circuit breakers
//	forward*   requests that a proxy forwards in encoded form, synchronously or in batches
//	watch*     streams of changing results, their subscriptions, and their connections
//	panel.go   large results that arrive in batches on a dedicated connection
//
// # Buffer ownership
//
//	caller's goroutine            connection                             node
//	------------------            ----------                             ----
//	query --AppendTo--> call.buf
//	                       | copied under a short lock
//	                       v
//	                    pending  <--- other callers append here too
//	                       | swapped with the writer's spare buffer
//	                       v
//	                    writer goroutine -------- one write ----------->
//
//	                    reader goroutine <------- one read -------------
//	                       | its 64 KiB buffer is split into frames
//	                       | payload copied; a larger frame gets its own buffer
//	                       v
//	Result <--Decode--- call.buf
//
// A call belongs to its caller, except between submit and done, when it belongs to the connection
// and is guarded by the connection's lock. The call's buffer holds the request until it has been
// copied to pending, and the response afterwards. The caller's goroutine decodes the response, so
// that one reader can serve many callers. A decoded result owns its memory. The payload of a
// RawRequest is copied straight into pending.
//
// With Options.Loops, an event loop replaces the reader and the writer, except on connections for
// large responses.
package transport
