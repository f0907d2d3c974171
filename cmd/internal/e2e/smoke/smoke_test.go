// Package smoke holds the test of a real cluster that make test runs. It is a package of its own
// so that make test need not compile the other tests of whole programs.
package smoke

import (
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

const table = "filings"

type report struct {
	Subject    string
	ReportDate time.Time
	Revenue    float64
}

func annual(subject string, year int, revenue float64) report {
	return report{subject, yearEnd(year), revenue}
}

func yearEnd(year int) time.Time { return time.Date(year, time.December, 31, 0, 0, 0, 0, time.UTC) }

// The cluster consists of processes: etcd, three nodes and a gateway.
func TestFourScenariosSurviveAFailover(t *testing.T) {
	cluster := clustertest.Start(t, clustertest.Options{})
	gateway := cluster.StartGateway()
	cluster.Within("the gateway is ready", gateway.Ready)
	application := connect(t, gateway.Native)

	_, err := application.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{
		{Name: table, DefaultReportType: "annual", Indicators: []protocol.Indicator{{ID: "revenue"}}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	index, err := client.PutStructs(t.Context(), application, table, []report{
		annual("east", 2022, 10), annual("east", 2023, 20), annual("east", 2024, 30),
		annual("north", 2022, 50), annual("north", 2023, 45), annual("north", 2024, 40),
		annual("west", 2022, 5), annual("west", 2023, 60), annual("west", 2024, 15),
	})
	if err != nil {
		t.Fatal(err)
	}
	checkScenarios(t, "before the failover", application, index, []report{annual("north", 2024, 40), annual("east", 2024, 30)})

	oldMaster := cluster.Master()
	oldMaster.Kill()

	// The new report changes the ranking, so a node that misses the write fails the checks below.
	cluster.Within("a new master accepts a write", func() bool {
		index, err = client.PutStructs(t.Context(), application, table, []report{annual("west", 2025, 70)})
		if err != nil {
			t.Log("write during the election:", err)
		}
		return err == nil
	})
	ranking := []report{annual("west", 2025, 70), annual("north", 2024, 40)}
	checkScenarios(t, "after the failover", application, index, ranking)

	oldMaster.Start()
	cluster.AwaitReady()
	cluster.Level()
	for _, node := range cluster.Nodes {
		checkScenarios(t, "on the node "+node.Native, connect(t, node.Native), index, ranking)
	}
}

func connect(t *testing.T, address string) *client.Client {
	t.Helper()
	c, err := client.Open(client.Options{Addresses: []string{address}, Timeouts: client.Timeouts{Request: clustertest.Timeout}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// checkScenarios runs the four scenarios on data that includes the write with the given index.
func checkScenarios(t *testing.T, stage string, c *client.Client, index uint64, wantRanking []report) {
	t.Helper()
	view := protocol.View{Table: table}
	all := []string{"east", "north", "west"}
	for _, scenario := range []struct {
		name  string
		query protocol.Query
		want  []report
	}{
		{
			"subjects over a time range",
			&protocol.Period{View: view, Subjects: []string{"east", "west"},
				Range: protocol.Range{From: client.OnDay(yearEnd(2022)), To: client.EndOfDay(yearEnd(2023))}},
			[]report{annual("east", 2023, 20), annual("east", 2022, 10), annual("west", 2023, 60), annual("west", 2022, 5)},
		},
		{
			"one subject's recent reports",
			&protocol.Recent{View: view, Subjects: []string{"north"}, Limit: 2},
			[]report{annual("north", 2024, 40), annual("north", 2023, 45)},
		},
		{
			"subjects sorted and paged",
			&protocol.Snapshot{View: view, Subjects: all, Ranking: protocol.Ranking{Field: "revenue", Limit: 2}},
			wantRanking,
		},
		{
			"subjects at a date",
			&protocol.Snapshot{View: view, Subjects: all, Ranking: protocol.Ranking{Field: "revenue"}, Timestamp: client.EndOfDay(yearEnd(2023))},
			[]report{annual("west", 2023, 60), annual("north", 2023, 45), annual("east", 2023, 20)},
		},
	} {
		got, err := client.Fetch[report](t.Context(), c, scenario.query, client.AtLeast(index))
		if err != nil {
			t.Fatalf("%s, %s: %v", scenario.name, stage, err)
		}
		if d := cmp.Diff(scenario.want, got); d != "" {
			t.Errorf("%s, %s (-want +got):\n%s", scenario.name, stage, d)
		}
	}
}
