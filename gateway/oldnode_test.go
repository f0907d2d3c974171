package gateway

import (
	"errors"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// nodeWithoutOptions starts a node that has no features and returns empty results. The test fails
// if it receives a field that release 0.1.0 cannot decode.
func nodeWithoutOptions(t *testing.T) string {
	return scripted(t, nil, func(h protocol.RequestHeader, payload []byte) []byte {
		op, m := h.Op, h.Op.Operation().Request()
		reply, err := op.Operation().Reply(), m.Decode(payload)
		if p, ok := m.(*protocol.Prepare); ok {
			op, reply = p.Op, &protocol.Handle{Number: 1}
			m, err = p.Open()
		}
		if needs := op.RequestFeatures(m); err != nil || needs != 0 {
			t.Errorf("%s needs the features %v: %v", op, needs.Names(), err)
		}
		return reply.AppendTo(protocol.BeginReply(nil, &protocol.ReplyHeader{ID: h.ID}))
	})
}

func TestOldNodesGetNoRequestsForNoticesAndNoOptions(t *testing.T) {
	old := nodeWithoutOptions(t)
	direct, err := client.Connect(t.Context(), client.Options{Addresses: []string{old}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { direct.Close() })
	for name, c := range map[string]*client.Client{"node": direct, "gateway": sdkOf(t, before(t, wire.Limits{}, old))} {
		t.Run(name, func(t *testing.T) {
			ctx, r := t.Context(), &protocol.ScreenResult{}
			backtest := func(q protocol.Backtest) (last error) {
				for _, last = range c.Backtest(ctx, &q) {
					continue
				}
				return last
			}
			screen := protocol.Screen{Where: "a > 0", Notices: true}
			ranking := protocol.Snapshot{View: protocol.View{IDs: []string{"a"}}, Subjects: []string{"r", "s", "t"}, Notices: true}
			prepared, err := c.PrepareScreen(ctx, &screen)
			if err != nil {
				t.Fatal(err)
			}
			err = errors.Join(c.Screen(ctx, &screen, r), c.Snapshot(ctx, &ranking, &protocol.Result{}), prepared.Execute(ctx, nil, r),
				c.Groups(ctx, &protocol.Groups{Screen: screen}, &protocol.GroupList{}), backtest(protocol.Backtest{Screen: screen, Dates: []int64{1}}))
			if err != nil || !screen.Notices || !ranking.Notices {
				t.Errorf("with notices: %v; the requests still have them: %t, %t", err, screen.Notices, ranking.Notices)
			}

			for _, q := range []protocol.Query{&protocol.Period{View: ranking.View, Subjects: ranking.Subjects, Adjusted: true},
				&protocol.Recent{View: ranking.View, Subjects: ranking.Subjects, Adjusted: true}} {
				if err := c.Query(ctx, q, &protocol.Result{}); !errors.Is(err, protocol.ErrUnsupported) {
					t.Errorf("an adjusted %s: %v", q.Op(), err)
				}
			}

			_, errPrepare := c.PrepareScreen(ctx, &protocol.Screen{Fresh: "1d"})
			for i, err := range []error{errPrepare,
				c.Screen(ctx, &protocol.Screen{Among: "a > 0", Notices: true}, r),
				c.Explain(ctx, &protocol.Explain{Screen: protocol.Screen{ReportTypes: []string{"annual"}}}, &protocol.Explanation{}),
				backtest(protocol.Backtest{Dates: []int64{1}, Lag: -1}),
				backtest(protocol.Backtest{Dates: make([]int64, protocol.MaxDates+1)}),
				prepared.Execute(ctx, &protocol.ScreenChange{Dates: []int64{1}, Lag: -1}, r),
			} {
				if !errors.Is(err, protocol.ErrUnsupported) || !strings.Contains(err.Error(), "without the feature options,") {
					t.Errorf("option %d: %v", i, err)
				}
			}
		})
	}
}
