// Package httpcompat serves the JSON endpoints (docs/reference/http-api.md) for a Backend: a node
// or a gateway.
//
// # Steps of a request
//
//  1. An event loop reads a plain request (internal/http1); fasthttp's server reads all others.
//     Both pass it to the same Handler.
//  2. The route table (routes.go) gives its operation, rate limit, envelope and endpoint.
//  3. The host and origin, the credentials, the rate limit and the circuit breaker are checked.
//     After the credentials, the request of an end user may wait for that user's earlier requests.
//  4. A query is served from the reply cache if possible. A gateway forwards it to a node, and
//     also a screen or a history.
//  5. Otherwise the endpoint decodes the body (internal/decode), calls the Backend and returns a
//     response: on the loop if that is cheap, else on a worker.
//  6. The response is rendered (internal/render) in its envelope or as a table, or is streamed.
//
// docs/internals/design.md#where-an-http-request-runs lists the places in which these steps run.
//
// # Parts
//
//	endpointFunc    an endpoint: a function from a request to a response, named serveX
//	exchange        takes a request through the steps above, and reports errors
//	access          decides what a client may do; endpoints call the Backend through it
//	task, looping   decide where an exchange runs: on an event loop, a worker or a goroutine
//	forwarding      sends a gateway's query to a node, and receives the result
//	passedScreens   runs on a node the screens and histories that a gateway has forwarded
//	responseWriter  turns a response into status, headers and body
//	stream          sends the pieces of a source: a download, an eventStream or moreDates
//
// # Invariants
//
//   - An event loop never waits. Work that would block moves to a worker or a goroutine.
//   - A response is the same whichever of these paths served it; the golden files check that.
//   - Decoded strings borrow from the request, so a Backend must not keep them.
//   - A warm ranking on an event loop does not allocate.
//   - Every response has the header X-Request-Id. One with data has X-Kamaitachi-Applied: the
//     applied index of the data, or of the write that it acknowledges.
//
// Package embedding creates the values for the options Guard, TLS, Observe, Memory and Ports.
package httpcompat
