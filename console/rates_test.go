package main

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// busy makes a page ask rankings beside its own questions, so that there is something to count.
const busy = `{
	let limit = 0
	setInterval(() => fetch("/kamaitachi/api/data/v1/snapshot", {method: "POST", body: JSON.stringify({topic: "us_listed", ids: "assets", field: "assets", limit: 1 + limit++ % 40})}), 25)
}`

// timed is what /metrics says of the requests of one operation and protocol.
type timed struct {
	count, failed float64
	within        map[float64]float64 // requests that took at most so many seconds
}

// timings reads the times of requests, by operation and protocol.
func timings(metrics string) map[string]*timed {
	all := map[string]*timed{}
	for line := range strings.Lines(metrics) {
		rest, ours := strings.CutPrefix(line, "kamaitachi_request_duration_seconds_")
		kind, rest, labelled := strings.Cut(rest, "{")
		if !ours || !labelled {
			continue
		}
		labels, number, _ := strings.Cut(strings.TrimSpace(rest), "} ")
		of := map[string]string{}
		for label := range strings.SplitSeq(labels, ",") {
			name, text, _ := strings.Cut(label, "=")
			of[name] = strings.Trim(text, `"`)
		}
		key := of["operation"] + " " + of["protocol"]
		if all[key] == nil {
			all[key] = &timed{within: map[float64]float64{}}
		}
		n, _ := strconv.ParseFloat(number, 64)
		switch {
		case kind == "bucket":
			bound, _ := strconv.ParseFloat(of["le"], 64)
			all[key].within[bound] += n
		case kind == "count":
			all[key].count += n
			if of["outcome"] != "success" {
				all[key].failed += n
			}
		}
	}
	return all
}

// quantile returns the seconds that a share of the requests took at most, as histogram_quantile of
// Prometheus has it; NaN without requests.
func (r *timed) quantile(share float64) float64 {
	bounds := slices.Sorted(maps.Keys(r.within))
	if len(bounds) == 0 || r.within[math.Inf(1)] == 0 {
		return math.NaN()
	}
	rank, from, below := share*r.within[math.Inf(1)], 0.0, 0.0
	for _, bound := range bounds {
		switch n := r.within[bound]; {
		case n < rank:
			from, below = bound, n
		case math.IsInf(bound, 1):
			return from
		default:
			return from + (bound-from)*(rank-below)/(n-below)
		}
	}
	return from
}

// wrongOperations compares the table of operations with /metrics.
func (s *shownCluster) wrongOperations() (all []string) {
	if len(s.Answers["/metrics"]) == 0 {
		return []string{"/metrics was not asked"}
	}
	times := timings(s.Answers["/metrics"][0].Text)
	for _, row := range s.Operations {
		r := times[row[0]]
		if r == nil || !means(row[3], r.count) || !means(row[4], r.failed) || !means(row[5], r.quantile(0.5)) || !means(row[6], r.quantile(0.95)) ||
			!means(row[7], r.quantile(0.99)) {
			all = append(all, fmt.Sprintf("%q is shown, and /metrics has %+v", row, r))
		}
	}
	if len(s.Operations) == 0 {
		all = append(all, "no operations are shown")
	}
	return all
}

// ownRequests are those that the page asks for its figures, and leaves out of the latencies.
var ownRequests = []string{"metrics http", "cluster http", "requests http", "imports http", "breakers http", "console http"}

// wrongRates compares what the page says of the time between its two newest samples with what the
// endpoints answered then. All of it is there on a page that is busy.
func (s *shownCluster) wrongRates() (all []string) {
	var now, before struct {
		Data struct {
			Nodes []struct {
				Node    string
				Figures figures
			}
		}
	}
	if err := s.read("/api/v2/cluster", 1, &before); err != nil || s.read("/api/v2/cluster", 0, &now) != nil || len(s.Answers["/metrics"]) < 2 {
		return []string{fmt.Sprintf("there are no two answers yet: %v", err)}
	}
	seconds := s.Answers["/api/v2/cluster"][0].At - s.Answers["/api/v2/cluster"][1].At
	perSecond := func(what, text string, grew float64) {
		shown, err := strconv.ParseFloat(strings.ReplaceAll(text, ",", ""), 64)
		if want := grew / seconds; err != nil || math.Abs(shown-want) > 0.5+want/20 { // the page has its own clock
			all = append(all, fmt.Sprintf("%s: %q requests a second, want %.1f", what, text, want))
		}
	}
	was, grew := map[string]figures{}, figures{}
	for _, n := range before.Data.Nodes {
		was[n.Node] = n.Figures
	}
	for _, n := range now.Data.Nodes {
		for name := range n.Figures {
			grew[name] = grew.of(name) + n.Figures.of(name) - was[n.Node].of(name)
		}
		perSecond(n.Node, s.Nodes[n.Node]["Requests/s"], n.Figures.of("total_requests")-was[n.Node].of("total_requests"))
	}
	perSecond("all nodes", s.Charts["total_requests"], grew.of("total_requests"))
	for _, found := range []string{"cache_hits", "reply_cache_hits"} {
		hits, misses := grew.of(found), grew.of(strings.Replace(found, "hits", "misses", 1))
		shown, err := strconv.ParseFloat(strings.TrimSuffix(s.Charts[found], " %"), 64)
		if want := 100 * hits / (hits + misses); err != nil || !(math.Abs(shown-want) <= 0.0501) {
			all = append(all, fmt.Sprintf("%s: %q, want %.1f %%", found, s.Charts[found], want))
		}
	}
	asked := timed{within: map[float64]float64{}}
	for i, sign := range []float64{1, -1} {
		for key, r := range timings(s.Answers["/metrics"][i].Text) {
			for bound, n := range r.within {
				if !slices.Contains(ownRequests, key) {
					asked.within[bound] += sign * n
				}
			}
		}
	}
	for figure, share := range map[string]float64{"within_0.5": 0.5, "within_0.99": 0.99} {
		if want := asked.quantile(share); !means(s.Charts[figure], want) {
			all = append(all, fmt.Sprintf("%s: %q, want %v s", figure, s.Charts[figure], want))
		}
	}
	return all
}
