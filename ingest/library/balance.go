package library

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// balanceRoles are the roles of the identity assets = liabilities + equity.
var balanceRoles = []string{"assets", "liabilities", "equity"}

// balanceHolds is that identity. The tolerance admits the equity of the parent's shareholders,
// which lacks the minority interests.
const balanceHolds = "abs(%[1]s - %[2]s - %[3]s) <= 0.3 * abs(%[1]s - %[2]s)"

// keepBalanced reduces several candidates for a role of the identity to those that satisfy it for
// most stocks, together with some candidates for the other two roles. If none does, all remain.
func (l *layout) keepBalanced(r *role, usable []candidate) ([]candidate, error) {
	own := slices.Index(balanceRoles, r.Role)
	if own < 0 || len(usable) == 1 || l.count == nil {
		return usable, nil
	}
	var options [3][]*column
	for i, name := range balanceRoles {
		columns, err := l.balanceColumns(findRole(name))
		if err != nil {
			return nil, err
		}
		options[i] = columns
	}
	balanced := map[*protocol.Indicator]bool{}
	for _, assets := range options[0] {
		for _, liabilities := range options[1] {
			for _, equity := range options[2] {
				columns := [3]*column{assets, liabilities, equity}
				holds, err := l.balances(columns)
				if err != nil {
					return nil, err
				}
				balanced[columns[own].indicator] = balanced[columns[own].indicator] || holds
			}
		}
	}
	kept := slices.DeleteFunc(slices.Clone(usable), func(c candidate) bool { return !balanced[c.indicator] })
	if len(kept) == 0 {
		return usable, nil
	}
	return kept, nil
}

// balanceColumns returns the column that -role gives a role, or else its candidates.
func (l *layout) balanceColumns(r *role) (columns []*column, _ error) {
	if c := l.overrides[r]; c != nil {
		return []*column{c}, nil
	}
	usable, err := l.candidates(r)
	if err != nil && !errors.As(err, new(lack)) {
		return nil, err
	}
	for _, c := range usable {
		columns = append(columns, c.column)
	}
	return columns, nil
}

// balances reports whether most stocks that have all three columns satisfy the identity.
func (l *layout) balances(columns [3]*column) (bool, error) {
	from := columns[0].table
	where := fmt.Sprintf(balanceHolds, columns[0].in(from), columns[1].in(from), columns[2].in(from))
	holding, errHolding := l.count(from.Name, where)
	failing, errFailing := l.count(from.Name, "not ("+where+")")
	if err := cmp.Or(errHolding, errFailing); err != nil && !errors.Is(err, protocol.ErrForbidden) {
		return false, fmt.Errorf("compare %s with %s and %s: %w", columns[0], columns[1], columns[2], err)
	}
	return holding > failing, nil
}
