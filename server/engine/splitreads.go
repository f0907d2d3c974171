package engine

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// This file finds what a query reads, and so whether it needs other shards.

// checkLocal returns errSplit if a resolved query needs other shards.
func (p *plan) checkLocal(q protocol.Query, sc *scratch) error {
	if p.Root.Partial(p.Slot) {
		return errSplit
	}
	if protocol.Condition(q) == "" && !p.Root.Catalog().HasFormulas(p.Slot) && !p.shares.Given {
		return nil
	}
	reads, err := p.reads(q, sc)
	if err == nil && p.Root.AnyPartial(reads.Tables) {
		return errSplit
	}
	return err
}

// reads returns what a resolved query reads.
func (p *plan) reads(q protocol.Query, sc *scratch) (reads model.Reads, err error) {
	reads = p.formulaReads(sc)
	reads.AddTables(p.Slot)
	if ratios, _, ok := p.Root.Catalog().Splits(p.Slot); ok && p.shares.Given {
		reads.AddTables(ratios)
	}
	if where := protocol.Condition(q); where != "" {
		s := sc.beginScreen(p.Root)
		defer s.End()
		more, err := s.ConditionReads(p.Slot, where)
		if err != nil {
			return reads, err
		}
		reads.Add(more)
	}
	return reads, nil
}

// formulaReads returns what the formulas read that a query ranks or shows, and leaves those
// formulas in sc.formulas.
func (p *plan) formulaReads(sc *scratch) model.Reads {
	p.findFormulas(&sc.formulas.Evaluation, p.columns)
	return p.Root.Catalog().FormulaReads(p.Slot, sc.formulas.Columns)
}
