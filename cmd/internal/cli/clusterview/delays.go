package clusterview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Delay describes a table whose newest data is delayed for one cause, as its watches do.
type Delay struct {
	Table string `json:"table"`
	// Code and Since are empty if only the statistics of a gateway show the delay.
	Code    string `json:"code"`
	Since   int64  `json:"since"` // UTC seconds
	Message string `json:"message"`
	// Nodes names the nodes that report the delay. It is empty if all that were asked agree.
	Nodes []string `json:"nodes,omitempty"`
}

func (d Delay) String() string { return "table " + d.Table + " is delayed" + d.details() }

func (d Delay) details() (text string) {
	if d.Code != "" {
		text = fmt.Sprintf(" since %s UTC", protocol.AppendTime(nil, d.Since))
	}
	if len(d.Nodes) > 0 {
		text += " on " + strings.Join(d.Nodes, ", ")
	}
	if d.Code != "" {
		text += " (" + d.Code + ")"
	}
	return text + ": " + d.Message
}

// DelayLines returns a line for each delay. A node that is behind delays all tables, and gets one.
func (v *View) DelayLines() (lines []string) {
	var behind []string
	for _, d := range v.Delayed {
		if d.Code != protocol.NoticeNodeBehind {
			lines = append(lines, d.String())
		} else if nodes := strings.Join(d.Nodes, ","); !slices.Contains(behind, nodes) {
			behind = append(behind, nodes)
			lines = append(lines, "every table is delayed"+d.details())
		}
	}
	return lines
}

// mergeDelays collects the verdicts of all nodes, since each judges by its own clock and data. A
// gateway passes on the verdicts of one node, so it counts only if some node was not asked itself.
func (v *View) mergeDelays(all []reply) {
	var direct, gateways []*reply
	for i := range all {
		switch r := &all[i]; {
		case r.status.ClusterID != v.ClusterID || r.feeds.Now == 0:
		case r.gateway:
			gateways = append(gateways, r)
		case !slices.ContainsFunc(direct, func(other *reply) bool { return other.status.Node == r.status.Node }):
			direct = append(direct, r) // a node may have been asked at two addresses
		}
	}
	for _, r := range direct {
		v.addDelays(r, v.Node(r.status.Node).label())
	}
	for i := range v.Delayed {
		d := &v.Delayed[i]
		if slices.Sort(d.Nodes); len(d.Nodes) == len(direct) {
			d.Nodes = nil
		}
	}
	if len(direct) < len(v.Nodes) {
		for _, r := range gateways {
			v.addGatewayDelays(r)
		}
	}
	slices.SortStableFunc(v.Delayed, func(a, b Delay) int { return cmp.Compare(a.Table, b.Table) })
}

// addDelays adds the verdicts of one node. Of equal causes, the oldest is described.
func (v *View) addDelays(r *reply, node string) {
	for _, verdict := range r.feeds.Delays {
		s := verdict.Stale
		if !s.IsStale() {
			continue
		}
		i := slices.IndexFunc(v.Delayed, func(d Delay) bool { return d.Table == verdict.Table && d.Code == s.Code })
		if i < 0 {
			i, v.Delayed = len(v.Delayed), append(v.Delayed, Delay{Table: verdict.Table, Code: s.Code})
		}
		d := &v.Delayed[i]
		if len(d.Nodes) == 0 || s.Since < d.Since {
			d.Since, d.Message = s.Since, s.Message
		}
		d.Nodes = append(d.Nodes, node)
	}
}

// addGatewayDelays adds the delayed tables that only a gateway knows of. Its statistics have the
// greatest value of each gauge among its nodes.
func (v *View) addGatewayDelays(r *reply) {
	add := func(d Delay) {
		if !slices.ContainsFunc(v.Delayed, func(known Delay) bool { return known.Table == d.Table }) {
			d.Nodes = []string{"a node behind the gateway " + r.addr}
			v.Delayed = append(v.Delayed, d)
		}
	}
	for _, verdict := range r.feeds.Delays {
		if s := verdict.Stale; s.IsStale() {
			add(Delay{Table: verdict.Table, Code: s.Code, Since: s.Since, Message: s.Message})
		}
	}
	for _, figure := range r.figures {
		if table, ok := strings.CutPrefix(figure.Name, "table_delayed_"); ok && figure.Number > 0 {
			add(Delay{Table: table, Message: "to see the node and the cause, run kamaitachi status where it reaches the nodes"})
		}
	}
}
