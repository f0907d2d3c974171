// Package logstep defines steps: the log records that nodes write on their own, mostly to divide a
// long write into bounded parts (server/engine/DESIGN.md, "Long writes"). A step is a
// protocol.Remove of a kind that clients cannot send.
package logstep

import "github.com/kamaitachi/kamaitachi/protocol"

// The kinds of steps. Logs store these numbers.
const (
	// Retire deletes Indicator from the catalog of Table, and leaves its values to Purge.
	Retire protocol.RemoveKind = 128
	// Purge removes the values of deleted indicators from the reports of Subjects in Table.
	Purge protocol.RemoveKind = 129
	// Examine has each node do a part of the reading that an undo of Import needs. It changes no
	// data.
	Examine protocol.RemoveKind = 130
	// Assign records that Import has written to Table, or to no table if that is "0". From the
	// first one on, imports are kept for each table.
	Assign protocol.RemoveKind = 131
)

// Is reports whether a write is a step.
func Is(w *protocol.Write) bool {
	return w.Remove != nil && w.Remove.Kind >= Retire && w.Remove.Kind <= Assign
}

// Log takes the steps that precede a write.
type Log struct {
	// Append returns when this node has applied a step.
	Append func(step *protocol.Write) error
	// Replicated says that other nodes apply the log too.
	Replicated bool
	// AllowNewKind returns why not all nodes support the write level of this release, or nil. It
	// may enable the level for good. If it is nil, the level is allowed.
	AllowNewKind func() error
}
