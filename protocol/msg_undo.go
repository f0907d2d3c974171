package protocol

import "strconv"

// FeatureUndo is the feature of HELLO of nodes that keep what an import replaces, and restore it.
const FeatureUndo = "undo"

// MaxUndoBytes bounds what is kept to undo one import.
const MaxUndoBytes = 128 << 20

// MaxTotalUndoBytes bounds what a node keeps to undo all imports.
const MaxTotalUndoBytes = 4 << 30

// UndoState says whether an import can be undone (Remove.Undo).
type UndoState uint8

// The states of an import. One that leaves UndoAvailable never returns to it.
const (
	UndoNotRecorded UndoState = 0 // a write of the import was not Undoable
	UndoAvailable   UndoState = 1
	UndoTooLarge    UndoState = 2 // it replaced more than MaxUndoBytes, or than was left of MaxTotalUndoBytes
)

// String returns not_recorded, available or too_large.
func (u UndoState) String() string {
	switch u {
	case UndoNotRecorded:
		return "not_recorded"
	case UndoAvailable:
		return "available"
	case UndoTooLarge:
		return "too_large"
	}
	return strconv.Itoa(int(u))
}

// Reason says why an import in this state cannot be undone; "" = it can.
func (u UndoState) Reason() string {
	switch u {
	case UndoAvailable:
		return ""
	case UndoTooLarge:
		return "what it replaced exceeds the " + strconv.Itoa(MaxUndoBytes>>20) + " MiB that are kept for one import, or what is left of the " +
			strconv.Itoa(MaxTotalUndoBytes>>30) + " GiB for all"
	}
	return "what it replaced was not recorded, which requires that the importing program and all nodes are newer than 0.1.0, " +
		"and that all nodes respond the first time"
}
