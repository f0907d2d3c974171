package importer

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The node rejects a correction without a declare date. A dry run looks for such rows too, so that
// a file is not rejected after a part of it is written.

// mayCorrect reports whether a dry run has rows without a declare date.
func (i *importer) mayCorrect(reports []protocol.Report) bool {
	return i.o.DryRun && slices.ContainsFunc(reports, func(r protocol.Report) bool { return !r.DeclareDate.Given })
}

// hasDeclared reports whether a stored report has a declare date.
func (c *comparison) hasDeclared() bool {
	return slices.ContainsFunc(c.stored, func(res *protocol.Result) bool {
		return slices.ContainsFunc(res.Heads, func(h protocol.Head) bool { return h.DeclareDate.Given })
	})
}

// judgeUndeclared rejects a row without a declare date whose report has only declared versions.
func (c *comparison) judgeUndeclared() error {
	if !c.im.mayCorrect(c.put.Reports) || !c.hasDeclared() {
		return nil
	}
	declared := map[uint64]int64{} // It has a declare date for the identity of each undeclared version.
	for _, res := range c.stored {
		for n, h := range res.Heads {
			if h.DeclareDate.Given {
				id := c.hash(res.Subjects[n].Key, h.Type, h.ReportDate, protocol.Instant{})
				declared[id] = max(cmp.Or(declared[id], protocol.MinTime), h.DeclareDate.Seconds)
			}
		}
	}
	for n := range c.put.Reports {
		r := &c.put.Reports[n]
		id := c.hash(r.Subject, r.Type, r.ReportDate, r.DeclareDate)
		if date, found := declared[id]; found && !c.rows[id].now.stored {
			return protocol.UndeclaredCorrection(r, date)
		}
	}
	return nil
}
