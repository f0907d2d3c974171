//go:build unix

package api_test

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// wantedDelays has the code that the results of each table must have.
var wantedDelays = map[string]string{"late": protocol.NoticeDataLate, "current": ""}

func TestEveryResultSaysWhenItIsDelayed(t *testing.T) {
	t.Run("one node", func(t *testing.T) {
		checkDelays(t, clustertest.Start(t, clustertest.Options{Nodes: 1}), protocol.PlacementUnknown)
	})
	t.Run("shards", func(t *testing.T) {
		c := clustertest.New(t, clustertest.Options{Nodes: 2})
		c.Shard(2, natstest.Start(t, 1).URLs()[0])
		c.StartEtcd()
		c.StartAll()
		c.AwaitShards(1)
		checkDelays(t, c, protocol.PlacementSplit)
	})
}

func checkDelays(t *testing.T, c *clustertest.Cluster, placement protocol.Placement) {
	sdk := connect(t, c.Nodes[0].Native, "")
	for name, code := range wantedDelays {
		table := protocol.Table{Name: name, Cadence: protocol.CadenceDay, Placement: placement, Indicators: []protocol.Indicator{{ID: "v"}}}
		if code != "" {
			table.Calendars = []protocol.Calendar{{Name: "always", Zone: "UTC", Weekdays: "mon-sun", Every: "1s"}}
		}
		_, tableErr := sdk.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}})
		put := putOf("a", 1)
		put.Table = name
		_, err := sdk.Put(t.Context(), put)
		check(t, tableErr, err)
	}
	for _, n := range c.Nodes {
		c.Within("the node reports the delay", func() bool { return delayInJSON(t, n.HTTP, "period", "late") != "" })
	}
	g := c.StartGateway()
	c.Within("the gateway is ready", g.Ready)
	for _, front := range []struct{ native, http string }{{c.Nodes[0].Native, c.Nodes[0].HTTP}, {g.Native, g.HTTP}} {
		for table, want := range wantedDelays {
			got := delaysInGo(t, connect(t, front.native, ""), table)
			for route := range delayBodies {
				got["HTTP "+route] = delayInJSON(t, front.http, route, table)
			}
			for command, code := range delaysOfCommands(t, front.native, table) {
				got[command] = code
			}
			for read, code := range got {
				if code != want {
					t.Errorf("%s of table %s at %s has the delay %q, want %q", read, table, front.native, code, want)
				}
			}
		}
		run(t, "testdata", []string{"PYTHONPATH=../../../../../clients/python", "PYTHONDONTWRITEBYTECODE=1"},
			need.Program(t, "python3"), "stale.py", front.native)
	}
}

// delaysInGo returns the code in the result of each kind of read.
func delaysInGo(t *testing.T, sdk *client.Client, table string) map[string]string {
	ctx, view, subjects := t.Context(), protocol.View{Table: table, IDs: []string{"v"}}, []string{"a"}
	ranking := &protocol.Snapshot{View: view, Subjects: subjects}
	screen := protocol.Screen{Table: table, Columns: []protocol.ScreenColumn{{Of: "v"}}}
	got := map[string]string{}
	var r protocol.Result
	for _, q := range []protocol.Query{ranking, &protocol.Period{View: view, Subjects: subjects}, &protocol.Recent{View: view, Subjects: subjects},
		&protocol.Get{Table: table, Subject: "a"}, &protocol.Search{Table: table}} {
		for range 3 { // the last response may come from the cache
			check(t, sdk.Query(ctx, q, &r))
		}
		got[q.Op().String()] = r.Stale.Code
	}
	for _, q := range []protocol.Fetchable{ranking, &screen} {
		stale := protocol.Staleness{Code: "of an earlier call"}
		_, err := client.Fetch[struct{ V *float64 }](ctx, sdk, q, client.StaleInto(&stale))
		check(t, err)
		got[fmt.Sprintf("Fetch of a %T", q)] = stale.Code
	}
	var pipelined sync.WaitGroup
	results := make([]protocol.Result, 32)
	for i := range results {
		pipelined.Go(func() { sdk.Snapshot(ctx, ranking, &results[i]) })
	}
	pipelined.Wait()
	for i := range results {
		got["pipelined, with the code "+results[i].Stale.Code] = results[i].Stale.Code
	}
	prepared, err := sdk.Prepare(ctx, ranking)
	check(t, err)
	check(t, prepared.Execute(ctx, nil, &r))
	got["EXECUTE"] = r.Stale.Code

	var page protocol.ScreenResult
	_, err = sdk.Page(ctx, &screen, "", &page)
	check(t, err)
	got["PAGE"] = page.Stale.Code
	now := time.Now().Unix()
	for result, err := range sdk.ScreenAtDates(ctx, &protocol.Backtest{Screen: screen, Dates: []int64{now - protocol.SecondsPerDay, now}}) {
		check(t, err)
		got["BACKTEST, with the code "+result.Stale.Code] = result.Stale.Code
	}
	for batch, err := range sdk.Panel(ctx, &protocol.Panel{Screen: screen, Dates: []int64{now}}) {
		check(t, err)
		got["PANEL"] = batch.Stale.Code
	}
	return got
}

// delayBodies has a request for each route of /api/v2, without its table.
var delayBodies = map[string]string{
	"snapshot": `"ids":"v","subjects":"a"`, "period": `"ids":"v","subjects":"a"`, "recent": `"ids":"v","subjects":"a"`,
	"screen": `"columns":["v"]`, "groups": `"by":"v"`, "explain": `"where":"v > 0","subject":"a"`,
	"screen/dates": `"columns":["v"],"at":["2024-04-01","2099-01-01"]`,
}

func delayInJSON(t *testing.T, address, route, table string) string {
	var response struct{ Stale protocol.Staleness }
	for range 3 { // the last response may come from the cache
		response.Stale = protocol.Staleness{}
		status, body := clustertest.Ask(address, "POST", "/api/v2/"+route, `{"table":"`+table+`",`+delayBodies[route]+`}`)
		if err := json.Unmarshal([]byte(body), &response); err != nil || status != 200 {
			t.Fatalf("%s: status %d, %v: %s", route, status, err, body)
		}
	}
	return response.Stale.Code
}

// delaysOfCommands returns the code of the delay that each command reports, once.
func delaysOfCommands(t *testing.T, address, table string) map[string]string {
	got := map[string]string{}
	for _, command := range []string{"query period -ids v -subjects a", "query recent -ids v -subjects a", "screen -columns v", "export -format csv"} {
		args := append(strings.Fields(command), "-table", table, "-addr", address)
		out, err := exec.CommandContext(t.Context(), clustertest.Program(t), args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", command, err, out)
		}
		got[command] = strings.Repeat(protocol.NoticeDataLate, strings.Count(string(out), "notice: data_late: "))
	}
	return got
}
