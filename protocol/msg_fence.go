package protocol

// FeatureFence is the feature of HELLO of nodes that accept a Fence.
const FeatureFence = "fence"

// Fence makes a write depend on the cursor of a feed, as FeedWrite.Expected does. If the feed has
// another cursor, the write fails with ErrCursorMismatch. The zero value is no condition.
type Fence struct {
	Feed   string `wire:"feed"`
	Cursor string `wire:"cursor"`
}

// Given reports whether the fence is a condition.
func (f Fence) Given() bool { return f != Fence{} }

// Fence returns the fence of a rename or of a change of the catalog.
func (w *Write) Fence() Fence {
	switch {
	case w.Rename != nil:
		return w.Rename.Fence
	case w.Tables != nil:
		return w.Tables.Fence
	}
	return Fence{}
}
