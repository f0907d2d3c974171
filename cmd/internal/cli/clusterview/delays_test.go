package clusterview

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// judging returns the reply of a node that reports one cause for some tables.
func judging(node, code string, since int64, tables ...string) reply {
	r := reply{addr: node, status: &protocol.ClusterStatus{Node: node}, feeds: protocol.FeedList{Now: 1}}
	for _, table := range tables {
		r.feeds.Delays = append(r.feeds.Delays, protocol.TableDelay{Table: table, Stale: protocol.Staleness{Code: code, Since: since, Message: "why"}})
	}
	return r
}

func TestADelayOnAnyNodeIsShown(t *testing.T) {
	current := func(node string) reply { return judging(node, "", 0, "px") }
	late := func(node string, since int64) reply { return judging(node, protocol.NoticeDataLate, since, "px") }
	gateway := func(r reply) reply {
		r.addr, r.gateway, r.figures = "front", true, protocol.StatList{{Name: "table_delayed_px", Number: 1}, {Name: "table_delayed_fin"}}
		return r
	}
	for name, c := range map[string]struct {
		replies []reply
		want    string
	}{
		"no node":   {[]reply{current("a"), current("b")}, ""},
		"all nodes": {[]reply{late("a", 2), late("b", 1), late("b", 1)}, "table px is delayed since 1970-01-01 00:00:01 UTC (data_late): why"},
		"one node":  {[]reply{current("a"), late("b", 1), gateway(late("a", 1))}, "table px is delayed since 1970-01-01 00:00:01 UTC on b (data_late): why"},
		"a node that is behind": {[]reply{current("a"), judging("b", protocol.NoticeNodeBehind, 1, "fin", "px")},
			"every table is delayed since 1970-01-01 00:00:01 UTC on b (node_behind): why"},
		"the node that a gateway asks": {[]reply{gateway(late("a", 1))},
			"table px is delayed since 1970-01-01 00:00:01 UTC on a node behind the gateway front (data_late): why"},
		"another node behind a gateway": {[]reply{gateway(current("a"))},
			"table px is delayed on a node behind the gateway front: to see the node and the cause, run kamaitachi status where it reaches the nodes"},
	} {
		v := &View{Nodes: []Node{{ID: "a"}, {ID: "b"}}}
		v.mergeDelays(c.replies)
		if got := strings.Join(v.DelayLines(), "\n"); got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}
