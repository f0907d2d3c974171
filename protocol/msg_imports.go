package protocol

import (
	"encoding/hex"
	"fmt"
)

// MaxKeptImports bounds the imports that are remembered of all tables together.
const MaxKeptImports = 256

// Import is what is remembered of an import, besides which reports it created.
type Import struct {
	ID      ImportID `wire:"id"`
	Source  string   `wire:"source"` // of its first Put
	Index   uint64   `wire:"index"`  // of the log entry with its first Put
	First   int64    `wire:"first"`  // UTC seconds of its first and of its last Put
	Last    int64    `wire:"last"`
	Reports int      `wire:"reports"` // that its Puts had
	Created int      `wire:"created"` // reports whose identity was not stored before
	Changed int      `wire:"changed"` // reports that another write had created and that said something else before; each counts once

	Removed   int       `wire:"removed,feature=undo"` // reports that another write had created and that it removed
	Undo      UndoState `wire:"undo,feature=undo"`
	UndoBytes int       `wire:"undo_bytes,feature=undo"` // recorded for the undo, at most MaxUndoBytes
}

// ImportList answers IMPORTS: the imports that are remembered, oldest first.
type ImportList struct {
	Applied uint64
	Imports []Import `wire:"imports,max=MaxKeptImports"`
}

// String returns the id as 32 hexadecimal digits.
func (i ImportID) String() string { return hex.EncodeToString(i[:]) }

// ParseImportID reads what String returns.
func ParseImportID(text string) (id ImportID, err error) {
	b, err := hex.DecodeString(text)
	if err != nil || len(b) != len(id) {
		return id, fmt.Errorf("invalid import id %q: expected %d hexadecimal digits", text, 2*len(id))
	}
	copy(id[:], b)
	return id, nil
}

// Given reports whether the id names an import.
func (i ImportID) Given() bool { return i != ImportID{} }
