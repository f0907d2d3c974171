// Package wire is the listener of the native protocol: it decodes requests for a Service and
// encodes replies. Nodes and gateways both use it, so that clients find the same limits.
//
//	bytes -> frames -> header -> Service.Answer -> appended on the loop: no allocation
//
// -> Admit ... Deliver or Pass: later, from any goroutine
//
// A gnet event loop reads bytes. Frames are cut from them, and their lengths are checked against
// limits before the listener waits for input or allocates memory. All replies of a wake-up, and
// those delivered meanwhile, are written at once. A reply has the id of its request, and replies
// come in any order.
//
// # Backpressure
//
// gnet neither pauses reading nor bounds its buffers. Therefore every frame that was read is
// handled in the same wake-up, so that further input stays in the kernel and TCP slows the sender.
// Requests in flight are bounded per connection and in total; further ones are answered with
// CodeOverloaded at once. A connection with half of MaxQueuedBytes unread gets CodeOverloaded
// without a call of the service, and one with MaxQueuedBytes unread is closed.
package wire
