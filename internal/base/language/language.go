// Package language lists the releases that have extended the expression language. Each token,
// grammar rule and function has the level of the release that introduced it (package syntax).
// Version gates and the features of the wire protocol are derived from this list.
package language

// Level identifies a release of the language. A program understands all levels up to its own.
type Level uint8

// The levels. The zero value is the first release with formulas and saved screens.
const (
	V020 Level = iota
	V030
	V040
	V050
)

// Release says how other programs show that they understand a level.
type Release struct {
	Name string
	// Example names some of its additions, for error messages.
	Example string
	// Feature is the feature of HELLO without which a client does not get formulas of the level.
	Feature string
	// WriteLevel is what all nodes must support before such a formula is stored. A new release
	// has one write level for all its additions (server/replica/DESIGN.md).
	WriteLevel uint64
}

var releases = [...]Release{
	V020: {Name: "0.2.0"}, // every program that knows formulas understands it
	V030: {Name: "0.3.0", Example: "log or last", Feature: "log_last", WriteLevel: 9},
	V040: {Name: "0.4.0", Example: "a computed key in of", Feature: "computed_keys", WriteLevel: 14},
	V050: {Name: "0.5.0", Example: "the date of a tag", Feature: "tag_dates", WriteLevel: 18},
}

// Latest is the level of this program.
const Latest = Level(len(releases) - 1)

// Release returns the release of a level.
func (l Level) Release() Release { return releases[l] }

// Extensions iterates over the levels after the first, in ascending order.
func Extensions(yield func(Level) bool) {
	for level := V020 + 1; level <= Latest; level++ {
		if !yield(level) {
			return
		}
	}
}
