// Package language tells the part of the expression language that the previous release understands
// from the part that this release adds. Each function has one of the two levels (package syntax).
// A formula of the level New is a new kind of write (server/replica/DESIGN.md).
package language

// Level identifies the oldest release that understands a part of the language.
type Level uint8

// The levels, in ascending order.
const (
	// Base is the level of everything that every member of a cluster understands.
	Base Level = iota
	// New is the level of what this release adds.
	New
)
