package detect

import "slices"

// Role is the usual names of the columns with one use, the most telling first.
type Role []string

// The roles that a column's name suggests.
var (
	Subject     = Role(subjectNames)
	Date        = Role(dateNames)
	DeclareDate = Role(declareNames)
	Indicator   = Role(labelNames)
	Value       = Role(valueNames)
)

// Rank returns the position of a column's name in the role, or -1.
func (r Role) Rank(column string) int { return slices.Index(r, plain(column)) }

// Best returns the column with the most telling name; "" = none has the role.
func (r Role) Best(columns []string) (best string) {
	for _, name := range columns {
		if rank := r.Rank(name); rank >= 0 && (best == "" || rank < r.Rank(best)) {
			best = name
		}
	}
	return best
}
