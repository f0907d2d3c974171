package httpcompat

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// fixedReturns responds with one fixed period: the oracle computes only trades, and the tests of
// forms and failures need only a result.
func fixedReturns(m *oracle.Model, q *protocol.Returns, p *protocol.Performance) error {
	*p = protocol.Performance{Summary: protocol.Figures{{Name: "total", Numbers: []float64{0.5}}},
		Periods: protocol.Figures{{Name: "from", Type: protocol.ValueDate, Numbers: []float64{1}}, {Name: "return", Numbers: []float64{0.5}}}}
	var r protocol.ScreenResult
	err := m.Screen(&protocol.Screen{Table: q.Screen.Table}, &r)
	p.Applied = r.Applied
	return err
}

// echoedReturns responds with the request in words, as the name of a series.
type echoedReturns struct{ *modelBackend }

func (e echoedReturns) Call(ctx context.Context, c operation.Call) (uint64, error) {
	if c.Op != protocol.OpReturns {
		return e.modelBackend.Call(ctx, c)
	}
	q, p := c.Request.(*protocol.Returns), c.Response.(*protocol.Performance)
	asked, err := json.Marshal([]any{len(q.Dates), q.Known, q.Price, q.Benchmark, q.Quantiles, q.Cost, q.Delay.Or(-1), q.AllHoldings, q.ZeroIsLoss})
	*p = protocol.Performance{Applied: 9, Summary: protocol.Figures{{Name: "series", Type: protocol.ValueText, Texts: []string{string(asked)}}},
		Periods: protocol.Figures{{Name: "from", Type: protocol.ValueDate, Numbers: []float64{1}}, {Name: "return", Numbers: []float64{protocol.Missing}}}}
	if q.TradingDays {
		p.Days = protocol.Figures{{Name: q.Weight, Numbers: []float64{float64(q.Dates[0]), float64(q.Dates[1])}}}
	}
	return p.Applied, err
}

func TestReturnsAndGroupsAtManyDates(t *testing.T) {
	model := newModelBackend().load(t)
	_, url := start(t, echoedReturns{model}, quiet())
	described := descriptionOf(t, v2Prefix)
	for _, c := range []struct{ path, body, want string }{
		{"/api/v2/backtest", `{"at":"2016-01..2016-03","known_at":"at","price":"p","benchmark":"b","quantiles":3,"cost":0.5,"delay":0,"all_holdings":true}`,
			`"summary":[{"series":"[3,2,\"p\",\"b\",3,0.5,0,true,false]"}],"data":[{"from":"1970-01-02","return":null}],"holdings":[],"notices":[]}`},
		{"/api/v2/backtest", `{"at":["2016","2017"],"known_at":"2018","price":"p","delay":null,"zero_is_loss":true,"notices":true}`, `[2,1,\"p\",\"\",0,0,-1,false,true]`},
		{"/api/v2/backtest", `{"at":"1970-01..1970-01-03","every":"trading-day","weight":"w"}`, `"days":[{"w":86399},{"w":259199}]`},
		{"/api/v2/backtest", `{"at":["2016","2017"],"every":"trading-day"}`, "every requires a range"},
		{"/api/v2/backtest", `{"every":"year"}`, "expected trading-day, day, week or month"},
		{"/api/v2/backtest", `{"cost":"0.1%"}`, `field \"cost\"`},
		{"/api/v2/groups/dates", `{"at":["2023","2024"],"known_at":"latest","by":"1 + 1","notices":true}`, `{"at":"2024-12-31","total":`},
		{"/api/v2/groups", `{"at":"2024","known_at":"at-1d","by":"1 + 1"}`, `"data":[{"group":"2","data":{}}]`},
		{"/api/v2/groups/dates", `{"at":["2023","2024"],"by":"category"}`, `{"at":"2023-12-31","total":3,`},
	} {
		r := send(t, "POST", url+c.path, c.body)
		var v any
		if err := json.Unmarshal([]byte(r.body), &v); err != nil || !strings.Contains(r.body, c.want) {
			t.Errorf("%s: %s, %v; want %s", c.body, r.body, err, c.want)
		}
		responses := described.Paths[c.path]["post"].Responses
		want := responses["200"].Content[jsonType].Schema
		if r.status != 200 {
			want = responses["default"].Content[r.header.Get("Content-Type")].Schema
		}
		if why := described.fits(v, want, "response"); why != "" {
			t.Errorf("%s: %s", c.body, why)
		}
	}
	// The model has no cursors.
	send(t, "POST", url+"/api/v2/screen", `{"cursor":true}`).want(t, 501, "does not compute page")
}
