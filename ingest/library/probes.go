package library

import (
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// neededShares has, for a qualifier, the divisor of the stocks that must satisfy its term.
var neededShares = map[string]int{"many": 5, "most": 2}

// probes answers the placeholders {any name}, {many name} and {most name} from the data.
type probes struct {
	queries *expander
	counts  map[string]int // It has the number of stocks that satisfy each term that was tested.
}

// test returns a lack unless enough stocks satisfy a term. Nil probes find no stock.
func (p *probes) test(qualifier, term string) (*expression, error) {
	if p == nil || p.queries.count == nil {
		return nil, lack{}
	}
	condition, err := p.queries.resolve(term)
	if err != nil {
		return nil, err
	}
	table := p.queries.home(condition)
	matches, err := p.count(table, term, condition)
	if err != nil {
		return nil, err
	}
	needed := 1
	if share := neededShares[qualifier]; share > 0 && matches > 0 {
		stocks, err := p.count(table, table.Name+" stocks", literal(""))
		if err != nil {
			return nil, err
		}
		needed = (stocks + share - 1) / share
	}
	if matches < max(needed, 1) {
		return nil, lack{}
	}
	return literal("1"), nil
}

// count runs a condition once.
func (p *probes) count(table *protocol.Table, name string, condition *expression) (int, error) {
	if n, known := p.counts[name]; known {
		return n, nil
	}
	n, err := p.queries.count(table.Name, condition.text(table))
	if err != nil && !errors.Is(err, protocol.ErrForbidden) { // -role may name any table.
		return 0, fmt.Errorf("test %s in table %s: %w", name, table.Name, err)
	}
	p.counts[name] = n
	return n, nil
}
