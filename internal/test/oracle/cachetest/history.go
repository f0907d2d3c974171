// Package cachetest tests that no cache changes a result. A random history applies the same writes
// to a warm node and to a reference without caches, and compares their responses bit for bit.
//
// The histories of package oracletest check the rules of queries, on a few subjects and with few
// repeated requests. These histories know no rule. They have what caches need in order to fail:
// several chunks of subjects, requests that are repeated before and after each write, and pairs of
// requests that differ in one option, which an incomplete cache key would confuse.
package cachetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Reader sends a request to a node, and fills in the response. If the response is a stream, it
// calls each after every message. A request that is repeated has the same Message.
type Reader func(request Request, response protocol.Message, each func() error) error

// Nodes are the two sides of a history. They start empty, and use the History as their clock.
type Nodes struct {
	// Write applies a write to both sides.
	Write           func(protocol.WriteMessage) error
	Warm, Reference Reader
}

// Options of a history.
type Options struct {
	// Steps is the number of changes after which the requests are repeated.
	Steps int
	// Wide makes the first table so large that it can get a row cache.
	Wide  bool
	Scope Scope
}

// Scope says which kinds of requests a history has. Each scope includes those after it.
type Scope int

// These are the values of Scope.
const (
	AllRequests Scope = iota
	// SingleResponses leaves out the requests whose responses have several messages.
	SingleResponses
	// Rankings are cheap, and read views that follow each write, so they suit long histories.
	Rankings
)

const (
	// newPairs is the number of pairs that are drawn after each change. They are repeated after the
	// next change, and lastingPairs of the earlier pairs are repeated too.
	newPairs     = 4
	lastingPairs = 3
)

// These are the orders in which the warm node gets the two requests of a pair.
var (
	// A new request is noted, then admitted to the caches, and then served from them. The first
	// request comes once more, since the second may have spoiled its cached values.
	firstTurns = []int{0, 0, 0, 1, 1, 1, 0}
	// After a change, the caches must be brought up to date. Now the second request comes first.
	laterTurns = []int{1, 0, 1, 0}
)

// History is a random sequence of writes and reads, which its seed determines.
type History struct {
	options Options
	market  market
	nodes   Nodes
	kinds   []*kind
	pairs   []pair
	// changes has the names of the changes so far.
	changes []string
	// asked counts the requests to the reference, and rejected those that it has rejected.
	asked, rejected int
}

// pair is two requests that differ in one option.
type pair struct {
	kind      string
	differsIn string
	requests  [2]Request
	turns     []int
}

// New returns the history of a seed.
func New(seed uint64, o Options) *History {
	h := &History{options: o}
	h.market.rnd = rand.New(rand.NewPCG(seed, 0))
	h.market.today.Store(firstDay)
	if o.Wide {
		h.market.padding = paddingColumns
	}
	h.kinds = slices.DeleteFunc(slices.Clone(kinds), func(k *kind) bool { return k.scope < o.Scope })
	return h
}

// Now returns the time of the history.
func (h *History) Now() time.Time { return h.market.Now() }

// Run plays the history once, and returns an error at the first response that differs.
func (h *History) Run(nodes Nodes) error {
	h.nodes = nodes
	h.market.open()
	// Some changes come first, so that even a short history can have their effects all along.
	for range 6 {
		h.changes = append(h.changes, h.market.change())
	}
	for range h.options.Steps {
		if err := h.step(); err != nil {
			return fmt.Errorf("%w\nat %s, after: %s", err, h.Now().UTC().Format(time.DateOnly), strings.Join(h.changes, "; "))
		}
	}
	if 4*h.rejected > h.asked {
		return fmt.Errorf("the reference has rejected %d of %d requests, so the history tests little", h.rejected, h.asked)
	}
	return nil
}

// step applies a change, replaces some pairs of requests, and compares the responses to all pairs.
func (h *History) step() error {
	h.changes = append(h.changes, h.market.change())
	for _, w := range h.market.writes {
		if err := h.nodes.Write(w); err != nil {
			return fmt.Errorf("the write %.300s: %w", fmt.Sprintf("%+v", w), err)
		}
	}
	h.market.writes = nil
	// The newest pairs stay, and so do some of the others, whose caches then follow many changes.
	if older := len(h.pairs) - newPairs; older > lastingPairs {
		h.market.rnd.Shuffle(older, func(i, j int) { h.pairs[i], h.pairs[j] = h.pairs[j], h.pairs[i] })
		h.pairs = h.pairs[older-lastingPairs:]
	}
	for range newPairs {
		h.pairs = append(h.pairs, h.drawPair())
	}
	for i := range h.pairs {
		p := &h.pairs[i]
		if err := h.compare(p); err != nil {
			return err
		}
		p.turns = laterTurns
	}
	return nil
}

func (h *History) drawPair() pair {
	m := &h.market
	q := m.drawQuestion(weighted(m.rnd, h.kinds, func(k *kind) int { return k.weight }))
	other, differsIn := m.vary(q)
	return pair{kind: q.kind.name, differsIn: differsIn, requests: [2]Request{q.request(), other.request()}, turns: firstTurns}
}

// compare sends the requests of a pair to the reference once, and to the warm node by turns.
func (h *History) compare(p *pair) error {
	var want [2]response
	for i, request := range p.requests {
		want[i] = ask(h.nodes.Reference, request)
		h.asked++
		if want[i].err != nil {
			h.rejected++
		}
	}
	for turn, i := range p.turns {
		got := ask(h.nodes.Warm, p.requests[i])
		if diff := got.diff(&want[i]); diff != "" {
			return fmt.Errorf("%s, turn %d of a pair that differs in %q: %s\nrequest: %+v\n  other: %+v",
				p.kind, turn, p.differsIn, diff, p.requests[i].Message, p.requests[1-i].Message)
		}
	}
	return nil
}
