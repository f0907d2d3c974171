package library

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// manyShare is the divisor of the stocks that count as many: a fifth.
const manyShare = 5

// probes answers the placeholders {any name} and {many name} from the data, so that a proposal has
// only the guards and warnings that the data needs.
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
	if qualifier == "many" && matches > 0 {
		stocks, err := p.count(table, table.Name+" stocks", literal(""))
		if err != nil {
			return nil, err
		}
		needed = (stocks + manyShare - 1) / manyShare
	}
	if matches < max(needed, 1) {
		return nil, lack{}
	}
	return literal("1"), nil
}

// count runs a condition once. The formulas do not depend on a probe, so its failure, such as a
// cost over the node's limit, is only a warning.
func (p *probes) count(table *protocol.Table, name string, condition *expression) (int, error) {
	if n, known := p.counts[name]; known {
		return n, nil
	}
	n, err := p.queries.o.pending.count(p.queries.count, table, condition)
	if errors.Is(err, context.Canceled) {
		return 0, err
	}
	if err != nil {
		n = 0
		p.queries.warnings = append(p.queries.warnings,
			fmt.Sprintf("The test %s of table %s failed, so the file may lack a guard or a warning: %v", name, table.Name, err))
	}
	p.counts[name] = n
	return n, nil
}
