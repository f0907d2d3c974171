package protocol

import "strconv"

// FeatureUndo is the HELLO feature of nodes that keep the data which an import replaces, so that
// the import can be undone.
const FeatureUndo = "undo"

// MaxUndoBytes is the maximum size of the data that is kept to undo one import.
const MaxUndoBytes = 128 << 20

// MaxTotalUndoBytes is the maximum size of the data that a node keeps to undo all imports.
const MaxTotalUndoBytes = 4 << 30

// UndoState says whether an import can be undone (Remove.Undo).
type UndoState uint8

// These are the states of an import. The state can change from UndoAvailable to another state, but
// never back, because the replaced data is then incomplete.
const (
	// UndoNotRecorded means that a write of the import was not marked Undoable.
	UndoNotRecorded UndoState = 0
	// UndoAvailable means that the import can be undone.
	UndoAvailable UndoState = 1
	// UndoTooLarge means that the replaced data exceeded MaxUndoBytes, or the unused part of
	// MaxTotalUndoBytes.
	UndoTooLarge UndoState = 2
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

// Reason explains why an import in this state cannot be undone. It returns "" for UndoAvailable.
func (u UndoState) Reason() string {
	switch u {
	case UndoAvailable:
		return ""
	case UndoTooLarge:
		return "what it replaced exceeds the " + strconv.Itoa(MaxUndoBytes>>20) +
			" MiB that are kept for one import, or what is left of the " +
			strconv.Itoa(MaxTotalUndoBytes>>30) + " GiB for all"
	}
	return "what it replaced was not recorded"
}
