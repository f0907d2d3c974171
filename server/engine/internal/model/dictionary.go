package model

import (
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Dictionary numbers the distinct texts of a column that repeats a few of them (report types,
// periods). Numbers are given by the one writer and never taken back; readers see the texts that
// their root's slice holds.
type Dictionary struct {
	numbers sync.Map // string -> uint32
	texts   []string // writer only; roots hold prefixes of it
	last    uint32   // writer only; the number that intern returned last: rows beside each other mostly have the same text
}

// linearNames is the greatest number of texts that a reader searches one by one, which needs no
// allocation.
const linearNames = 64

// Intern returns the number of text, giving it one if need be. Only the writer calls it.
func (d *Dictionary) Intern(text string) uint32 {
	if int(d.last) < len(d.texts) && d.texts[d.last] == text {
		return d.last
	}
	if n, ok := d.numbers.Load(text); ok {
		d.last = n.(uint32)
		return d.last
	}
	if len(d.texts) == series.MaxNames {
		// 33 million distinct names need gigabytes of rows first; beyond that no answer could be
		// right.
		panic("engine: more than 33 million distinct report types or periods")
	}
	text = strings.Clone(text)
	n := uint32(len(d.texts))
	d.texts = append(d.texts, text)
	d.numbers.Store(text, n)
	return n
}

// Find returns the number of text if it is among texts, a prefix of d.texts as a root holds it.
func (d *Dictionary) Find(texts []string, text string) (uint32, bool) {
	if len(texts) <= linearNames {
		for i, t := range texts {
			if t == text {
				return uint32(i), true
			}
		}
		return 0, false
	}
	n, ok := d.numbers.Load(text)
	if !ok || n.(uint32) >= uint32(len(texts)) {
		return 0, false
	}
	return n.(uint32), true
}

// Dictionaries are the append-only tables that all roots of an engine share.
type Dictionaries struct {
	Types, Periods Dictionary
	Shapes         series.Shapes

	// PrivateNames is engine.Options.PrivateNames (privatenames.go).
	PrivateNames func() bool
	// Switches says which caches the queries of all roots may use.
	Switches caches.Switches

	keys keySets // not a table, but shared in the same way
}

// All returns the texts by number. Only the writer calls it.
func (d *Dictionary) All() []string { return d.texts }

// Switches says which caches the queries of the root may use.
func (r *Root) Switches() *caches.Switches { return &r.dictionaries.Switches }
