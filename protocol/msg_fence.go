package protocol

// FeatureFence is the HELLO feature of nodes that accept a Fence.
const FeatureFence = "fence"

// Fence makes a write conditional on the cursor of a feed, as FeedWrite.Expected does. If the feed
// has a different cursor, the write fails with ErrCursorMismatch. The zero value imposes no
// condition.
type Fence struct {
	Feed   string `wire:"feed"`
	Cursor string `wire:"cursor"`
}

// Given reports whether the fence imposes a condition.
func (f Fence) Given() bool { return f != Fence{} }

// Fence returns the fence of a Rename or a PutTables. Other writes have the zero Fence.
func (w *Write) Fence() Fence {
	switch {
	case w.Rename != nil:
		return w.Rename.Fence
	case w.Tables != nil:
		return w.Tables.Fence
	}
	return Fence{}
}
