package torture

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

// usage is what a process holds while nothing happens.
type usage struct {
	goroutines, descriptors int
	mib                     int // of resident memory
	liveMiB                 int // of the heap, at the last collection
}

// Growth of a process that is not taken for a leak: caches fill, and clients and nodes connect
// again.
const (
	moreGoroutines  = 150
	moreOfOnePlace  = 20 // goroutines that began with the same function
	moreDescriptors = 150
	moreMiB         = 250
)

// gaugeOf returns the value of a metric without labels in the text of /metrics.
func gaugeOf(metrics, name string) (value int, ok bool) {
	_, rest, _ := strings.Cut(metrics, "\n"+name+" ")
	text, _, _ := strings.Cut(rest, "\n")
	f, err := strconv.ParseFloat(text, 64)
	return int(f), err == nil
}

// goroutinesOf counts the goroutines in a profile of net/http/pprof (goroutine, debug=1) by the
// function that each began with. It has "COUNT @ ADDRESSES" and a line for each function, the last
// one called first.
func goroutinesOf(profile string) map[string]int {
	places := map[string]int{}
	for stack := range strings.SplitSeq(profile, "\n\n") {
		count, first := 0, ""
		for line := range strings.Lines(stack) {
			if n, _, found := strings.Cut(line, " @ "); found {
				count, _ = strconv.Atoi(n)
			} else if words := strings.Fields(line); len(words) > 2 && words[0] == "#" {
				first, _, _ = strings.Cut(words[2], "+0x")
			}
		}
		if count > 0 {
			places[first] += count
		}
	}
	return places
}

// placesOf returns the goroutines of a node by the function that each began with; nil = it does not
// say that.
func placesOf(n *clustertest.Node) map[string]int {
	status, profile := clustertest.Ask(n.Admin, http.MethodGet, "/debug/pprof/goroutine?debug=1", "")
	if status != http.StatusOK {
		return nil
	}
	return goroutinesOf(profile)
}

// usageOf returns what a node holds, or false if the system does not say that.
func usageOf(n *clustertest.Node) (u usage, ok bool) {
	_, metrics := n.Get("/metrics")
	return heldBy(n.PID(), metrics)
}

// heldBy returns what a process holds, given the text of its /metrics.
func heldBy(pid int, metrics string) (u usage, ok bool) {
	goroutines, counted := gaugeOf(metrics, "go_goroutines")
	live, measured := gaugeOf(metrics, "go_gc_heap_live_bytes")
	if !counted || !measured {
		return u, false
	}
	u.goroutines, u.liveMiB = goroutines, live>>20
	proc := fmt.Sprintf("/proc/%d/", pid)
	files, err := os.ReadDir(proc + "fd")
	if err != nil {
		return u, false
	}
	u.descriptors = len(files)
	statm, err := os.ReadFile(proc + "statm") // pages: all, resident, ...
	if err != nil {
		return u, false
	}
	pages, _ := strconv.Atoi(strings.Fields(string(statm))[1])
	if !raceflag.On { // the detector's own memory grows with all that a process has touched
		u.mib = pages * os.Getpagesize() >> 20
	}
	return u, true
}

// A node keeps so many idle goroutines for writes (maxIdleWaiters). Only more of them are a leak.
const waiterPool, waiterPoolSize = "github.com/kamaitachi/kamaitachi/server.(*front).waiter", 128

// leaks compares what each node holds with what the same process held after its first round.
func (r *rig) leaks() {
	for _, n := range r.Nodes {
		now, ok := usageOf(n)
		if !ok {
			continue
		}
		places := placesOf(n)
		if pooled := min(places[waiterPool], waiterPoolSize); pooled > 0 {
			places[waiterPool] -= pooled
			now.goroutines -= pooled
		}
		first, known := r.held[n.PID()]
		if !known {
			r.held[n.PID()], r.places[n.PID()] = now, places
			continue
		}
		for place, count := range places {
			if before := r.places[n.PID()][place]; count > before+moreOfOnePlace {
				r.t.Errorf("%s has grown from %d to %d goroutines in %s", n.Name, before, count, place)
			}
		}
		if now.goroutines > first.goroutines+moreGoroutines || now.descriptors > first.descriptors+moreDescriptors || now.mib > first.mib+moreMiB {
			r.t.Errorf("%s has grown from %+v to %+v", n.Name, first, now)
		}
	}
}

// explained are the errors that nodes may log, by kind of fault. The library's errors about other
// nodes are warnings (server/replica/hclog.go).
var explained = map[kind]*regexp.Regexp{
	fullDisks: regexp.MustCompile(`disk|space|snapshot|store|raft: `),
	slowDisks: regexp.MustCompile(`cannot continue|raft: |disk|store`),
	damage:    regexp.MustCompile(`damaged|checksum|invalid table|cannot continue|raft: |store|the node `),
}

// electionsOf returns the terms of the elections that a part of a log says were won.
func electionsOf(text string) (terms []uint64) {
	for line := range strings.Lines(text) {
		var l struct {
			Msg  string
			Term json.Number
		}
		if strings.Contains(line, electionWon) && json.Unmarshal([]byte(line), &l) == nil && l.Msg == electionWon {
			term, _ := l.Term.Int64()
			terms = append(terms, uint64(term))
		}
	}
	return terms
}

const electionWon = "raft: election won"

// errorsOf returns the messages of the lines at level ERROR in a part of a log.
func errorsOf(text string) (messages []string) {
	for line := range strings.Lines(text) {
		var l struct{ Level, Msg, Error string }
		if json.Unmarshal([]byte(line), &l) == nil && l.Level == "ERROR" {
			messages = append(messages, l.Msg+": "+l.Error)
		}
	}
	return messages
}

// complaints checks that no node has logged an error since the last call which the fault does not
// explain: operators are woken by them. No term may have two masters either.
func (r *rig) complaints(of kind) {
	for _, n := range r.Nodes {
		said, end := n.SaidSince(r.read[n.Name])
		r.read[n.Name] = end
		for _, term := range electionsOf(said) {
			if before := r.masters[term]; before != "" {
				r.t.Errorf("term %d has two masters, %s and then %s", term, before, n.Name)
			}
			r.masters[term] = n.Name
		}
		for _, message := range errorsOf(said) {
			if why := explained[of]; why == nil || !why.MatchString(message) {
				r.t.Errorf("%s logs an error that is nobody's fault: %s", n.Name, message)
			}
		}
	}
}
