package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// panelAudit is the state that the audits of all dates of a panel share.
type panelAudit struct {
	// Cache provides this node's data.
	notices.Cache
	// newest maps the slot of a table to its newest day on any shard.
	newest map[int]int64
	found  *notices.Panel

	// The windows of consecutive dates overlap, so the rules that inspect the steps of windows run
	// only at the last date of a timeline. reached collects the subjects of all dates for these
	// rules, by expr.Scope.
	reached [notices.BeforeAmong + 1][]uint32
	// scopes is indexed by subject number. It has one bit for each list in reached that contains
	// the subject.
	scopes []uint8
}

// NewestDay implements notices.Cache.
func (p *panelAudit) NewestDay(slot int) int64 {
	if day, ok := p.newest[slot]; ok {
		return day
	}
	return p.Cache.NewestDay(slot)
}

// adapt adjusts the audit of a single screen for one date of a panel, which returns all of its
// matches. It postpones the reaches until the last date of the timeline.
func (p *panelAudit) adapt(a *notices.Audit, t *timeline, subjectLimit int) {
	a.Panel = true
	a.Counted = true
	a.Limit = 0
	a.Cache = p
	if len(a.Reaches) == 0 {
		return
	}
	if p.scopes == nil {
		p.scopes = make([]uint8, subjectLimit)
		p.reached = [len(p.reached)][]uint32{}
	}
	var used [len(p.reached)]bool
	for i := range a.Reaches {
		if scope := a.Reaches[i].Scope; !used[scope] {
			used[scope] = true
			p.reach(scope, a.Subjects[scope])
		}
	}
	if t.now < len(t.dates)-1 {
		a.Reaches = nil
		return
	}
	a.Reached = &p.reached
	a.Since = protocol.At(t.dates[0].At)
	p.scopes = nil
}

// reach adds subjects to the list of a scope, unless the list already contains them.
func (p *panelAudit) reach(scope expr.Scope, numbers []uint32) {
	scopes := p.scopes
	bit := uint8(1) << scope
	for _, n := range numbers {
		if scopes[n]&bit == 0 {
			scopes[n] |= bit
			p.reached[scope] = append(p.reached[scope], n)
		}
	}
}
