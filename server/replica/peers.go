package replica

import (
	"sync"
	"time"
)

// freshFor is how long a report of a node is valid.
const freshFor = 10 * time.Second

// peers is what this node knows about the others.
type peers struct {
	mu    sync.Mutex
	known map[string]*peer // by node id
}

type peer struct {
	native  string // address for clients
	report  report
	behind  uint64    // entries, at the latest report
	heard   time.Time // time of the latest report
	close   time.Time // since when it has been close behind; zero: it is not
	refusal error     // why it was too old when it was last asked; nil: it was not
}

func (p *peers) init() { p.known = map[string]*peer{} }

// maxKnown bounds the nodes that are remembered: those of one cluster, including replaced ones.
const maxKnown = 4_096

// of returns the record of a node, and creates it if needed. p.mu must be held.
func (p *peers) of(node string) *peer {
	one := p.known[node]
	if one == nil {
		if len(p.known) >= maxKnown {
			clear(p.known)
		}
		one = &peer{}
		p.known[node] = one
	}
	return one
}

// met records the greeting of a peer.
func (p *peers) met(g greeting) { p.serves(g.node.String(), g.native) }

// serves records the address at which clients reach a node.
func (p *peers) serves(node, native string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.of(node).native = native
}

// reported records the report of a node.
func (p *peers) reported(node string, said report, behind, lag uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	one := p.of(node)
	now := time.Now()
	if behind > lag || now.Sub(one.heard) > freshFor {
		one.close = time.Time{}
	}
	if behind <= lag && one.close.IsZero() {
		one.close = now
	}
	one.report, one.behind, one.heard, one.native = said, behind, now, said.native
}

// refuse records why a node is too old, or with nil that it is not.
func (p *peers) refuse(node string, why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.of(node).refusal = why
}

// anyRefusal returns why some node is too old, or nil.
func (p *peers) anyRefusal() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, one := range p.known {
		if one.refusal != nil {
			return one.refusal
		}
	}
	return nil
}

// native returns the address at which clients reach a node; "": not known.
func (p *peers) native(node string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if one := p.known[node]; one != nil {
		return one.native
	}
	return ""
}

// get returns a copy of the record of a node.
func (p *peers) get(node string) (peer, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	one := p.known[node]
	if one == nil {
		return peer{}, false
	}
	return *one, true
}

// fresh reports whether the latest report is still valid.
func (p peer) fresh() bool { return !p.heard.IsZero() && time.Since(p.heard) <= freshFor }

// caughtUp reports whether a node may have a vote and has been close behind for long enough.
func (p *peers) caughtUp(node string, after time.Duration) bool {
	one, ok := p.get(node)
	return ok && one.fresh() && !one.report.learner && !one.report.repairing && !one.close.IsZero() && time.Since(one.close) >= after
}

// prefers reports whether a node wants to lead and is close behind.
func (p *peers) prefers(node string) bool {
	one, ok := p.get(node)
	return ok && one.fresh() && one.report.prefer && !one.report.repairing && !one.report.low && !one.report.slow &&
		!one.close.IsZero()
}
