package decode

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestOnlyRankingsOfV2LeaveOutSubjects(t *testing.T) {
	const topic, selection = `{"ids":"a","topic":"t"`, `{"ids":"a","selection":{"id":"k","topic":"t"}`
	for _, c := range []struct {
		mode      Mode
		op        protocol.Op
		body      string
		leavesOut bool
	}{
		{Mode{V2: true}, protocol.OpSnapshot, topic + "}", true},
		{Mode{V2: true}, protocol.OpSelectSnapshot, selection + "}", true},
		{Mode{V2: true}, protocol.OpSnapshot, topic + `,"fresh":"none"}`, false},
		{Mode{V2: true}, protocol.OpSnapshot, `{"ids":"a","subjects":"s"}`, false},
		{Mode{Legacy: true}, protocol.OpSnapshot, topic + "}", false},
		{Mode{Legacy: true}, protocol.OpSnapshot, topic + `,"fresh":"current"}`, false},
		{Mode{Legacy: true}, protocol.OpSelectSnapshot, selection + "}", false},
	} {
		var d Decoder
		d.SetMode(c.mode)
		q, err := d.Query(c.op, []byte(c.body))
		if err != nil || protocol.LeavesOut(q) != c.leavesOut || !c.leavesOut && c.op.RequestFeatures(q) != 0 {
			t.Errorf("%s with %+v is %+v, %v", c.body, c.mode, q, err)
		}
	}
}
