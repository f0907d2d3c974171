package engine

import "errors"

// Errors of an engine. A *protocol.Error is the fault of the request; these are not.
var (
	// ErrNotResident is returned by a Reader of Engine.Memory for a query that needs history from
	// the store, or an index that is not built yet. The Engine itself answers the same query.
	ErrNotResident = errors.New("engine: the query needs history that is not in memory")
	// ErrExpensive is returned by a Reader of Engine.Quick for a screen that would hold up an event
	// loop. That of Memory answers it.
	ErrExpensive = errors.New("engine: the screen is too expensive for an event loop")
	// ErrHeapBytes means that Options.HeapBytes cannot hold the columns, which must be in memory.
	ErrHeapBytes = errors.New("engine: the columns exceed the memory limit")
	// ErrDamaged means that the store does not hold what it held when the engine was opened.
	ErrDamaged = errors.New("engine: the store has lost reports; run kamaitachi verify")

	// errMoved means that a series changed before a query of an earlier moment could read it: the
	// query starts again.
	errMoved = errors.New("engine: a series has changed since the query began")
)
