package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// panelAudit is what the audits of the dates of a panel share.
type panelAudit struct {
	notices.Cache               // of this node
	newest        map[int]int64 // by slot: NewestDay of all shards
	found         *notices.Panel

	// The windows of consecutive dates overlap, so the rules that follow their steps run only at
	// the last date of a timeline, for the subjects of all its dates.
	reached [notices.BeforeAmong + 1][]uint32
	scopes  []uint8 // by subject number: a bit for each of these lists that has the subject
}

// NewestDay implements notices.Cache.
func (p *panelAudit) NewestDay(slot int) int64 {
	if day, ok := p.newest[slot]; ok {
		return day
	}
	return p.Cache.NewestDay(slot)
}

// adapt makes the audit of a screen that of a date of a panel, which returns all its matches.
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
