// Package watch shares live query results between the watchers of a node or gateway
// (protocol/SPEC.md, section 4.12).
//
//	Source --Publish--> Feed --signal--> Watcher --Next--> native connection, or Server-Sent Events
//
// A Hub has one Feed for each distinct query, and no goroutine for it. Its Source supplies the
// pages: a node evaluates the query (Evaluator), and a gateway watches it on a node.
//
// Feeds whose queries differ only in their list of subjects or their parameters have one plan. A
// page is a list of immutable rows, which the feeds of a plan share along with their JSON and their
// native encoding.
//
// Nothing is queued. A Watcher remembers only the page that its client has, and its front calls
// Next when the client can take an event. That is the difference from the current page, however
// many lie between them.
//
// Whether a page is stale is part of the page, so it is shared and coalesced as the rows are.
//
// The hub does not check permissions. A result does not depend on the user, so each front checks a
// request before it calls Open, and ends the watch when its user is revoked.
//
// A feed that only one end user has watched belongs to that user, and is evaluated in turn with the
// user's other feeds (queue.go). A gateway names the user to its node.
//
// A node gives its watches about half of its processors, and slows the expensive ones to stay
// within that share (pacer.go).
//
// Locks are taken in this order: hub, source, plan, feed.
package watch
