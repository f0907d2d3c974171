package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// The audit records what a query has read, so that the rules of package notices can inspect it
// (audit.go). A panel runs these rules at each date, with one exception. Some rules inspect the
// reports in the windows of functions over time (audit_reaches.go). The windows of consecutive
// dates overlap, so these rules run only once, at the last date of a timeline, for the subjects of
// all its dates.

// panelAudit is the state that the audits of all dates of a panel share.
type panelAudit struct {
	// Cache supplies this node's data to the rules. panelAudit overrides only its method NewestDay.
	notices.Cache
	// newest maps the slot of a table to its newest day on any shard.
	newest map[int]int64
	// found collects the notices of all dates.
	found *notices.Panel

	// reached collects the subjects of all dates so far, for the rules that inspect windows. It has
	// one list for each expr.Scope, such as the matches or the whole universe.
	reached [notices.BeforeAmong + 1][]uint32
	// scopes keeps duplicates out of these lists. Bit i of scopes[n] is set if reached[i] contains
	// the subject with number n. It is nil between timelines.
	scopes []uint8
}

// NewestDay implements notices.Cache. It prefers the newest day on any shard to this node's day.
func (p *panelAudit) NewestDay(slot int) int64 {
	if day, ok := p.newest[slot]; ok {
		return day
	}
	return p.Cache.NewestDay(slot)
}

// adapt adjusts the audit of a single screen for the current date of timeline t. All subject
// numbers are below subjectLimit.
func (p *panelAudit) adapt(a *notices.Audit, t *timeline, subjectLimit int) {
	a.Panel = true
	a.Cache = p
	if len(a.Reaches) == 0 {
		return
	}
	if p.scopes == nil {
		// A new timeline begins. An as-of join has one timeline for each segment.
		p.scopes = make([]uint8, subjectLimit)
		p.reached = [len(p.reached)][]uint32{}
	}
	var added [len(p.reached)]bool
	for i := range a.Reaches {
		if scope := a.Reaches[i].Scope; !added[scope] {
			added[scope] = true
			p.addReached(scope, a.Subjects[scope])
		}
	}
	isLastDate := t.now >= len(t.dates)-1
	if !isLastDate {
		// Without reaches, the audit skips the rules that inspect windows.
		a.Reaches = nil
		return
	}
	a.Reached = &p.reached
	a.Since = protocol.At(t.dates[0].At)
	p.scopes = nil
}

// addReached adds subjects to the list of a scope, unless the list already contains them.
func (p *panelAudit) addReached(scope expr.Scope, numbers []uint32) {
	scopes := p.scopes
	bit := uint8(1) << scope
	for _, n := range numbers {
		if scopes[n]&bit == 0 {
			scopes[n] |= bit
			p.reached[scope] = append(p.reached[scope], n)
		}
	}
}
