//go:build unix

package feeds_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// lateEvery is the setting every. It is long enough for a write on a busy machine.
const lateEvery = 5 * time.Second

// lateCatalog has the name of a table and its placement as arguments. The market never closes.
const lateCatalog = `
tables:
  %s:
    cadence: day
    placement: %s
    indicators: {v: {}}
    calendars:
      always: {zone: UTC, weekdays: mon-sun, every: 5s}
`

// fronts are the ways in which the clients of a gateway and of its nodes learn a verdict.
type fronts struct {
	*world
	gateway *clustertest.Gateway
	watched atomic.Value // the code of the last event of a watch
}

// watch follows the table through the gateway until the test ends.
func (f *fronts) watch() {
	var watching sync.WaitGroup
	f.Cleanup(watching.Wait)
	f.watched.Store("no event")
	watching.Go(func() {
		for event, err := range f.sdk.Watch(f.Context(), &protocol.Screen{Table: f.table}) {
			if err != nil {
				f.watched.Store(err.Error())
				return
			}
			f.watched.Store(event.Stale.Code)
		}
	})
}

// header returns the cause that a ranking on a legacy route names.
func (f *fronts) header(address string) string {
	body := fmt.Sprintf(`{"table":%q,"ids":"v","subjects":"a"}`, f.table)
	response, err := http.Post("http://"+address+"/kamaitachi/api/data/v1/snapshot", "application/json", strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK || response.Header.Get("X-Kamaitachi-Stale") != "" {
		return fmt.Sprint(response.Status, response.Header)
	}
	cause, _, _ := strings.Cut(response.Header.Get("Kamaitachi-Delayed"), ";")
	return cause
}

// disagree returns an error unless every front has a code; "" = the table is current.
func (f *fronts) disagree(want string) error {
	var page protocol.ScreenResult
	if err := f.sdk.Screen(f.Context(), &protocol.Screen{Table: f.table, Notices: true}, &page); err != nil {
		return err
	}
	got := map[string]any{"watch": f.watched.Load(), "result": page.Stale.Code, "gateway": f.header(f.gateway.HTTP), "notice": ""}
	for _, n := range page.Notices {
		if n.Code == protocol.NoticeDataLate {
			got["notice"] = n.Code
		}
	}
	for _, n := range f.cluster.Nodes {
		got[n.Name] = f.header(n.HTTP)
		got[n.Name+" gauge"] = map[any]string{0.0: "", 1.0: protocol.NoticeDataLate}[n.Stats()["table_delayed_"+f.table]]
	}
	for _, code := range got {
		if code != want {
			return fmt.Errorf("want %q on all fronts, got %q", want, got)
		}
	}
	return nil
}

// checkWriter has a writer change one subject, so that on shards one node sees no change. It then
// has the writer repeat its last value, and finally change it again.
func (f *fronts) checkWriter(write func(value int) error) {
	var changing atomic.Bool
	var writing sync.WaitGroup
	defer writing.Wait()
	ctx, stop := context.WithCancel(f.Context())
	defer stop()
	changing.Store(true)
	writing.Go(func() {
		for value := 1; pause.For(ctx, lateEvery/10) == nil; {
			if changing.Load() {
				value++
			}
			if err := write(value); err != nil {
				f.Errorf("write %d: %v", value, err)
			}
		}
	})
	f.watch()
	f.eventually(func() error { return f.disagree("") })
	for began := time.Now(); time.Since(began) < 2*lateEvery; time.Sleep(lateEvery / 10) {
		if err := f.disagree(""); err != nil {
			f.Fatalf("while values change: %v", err)
		}
	}

	changing.Store(false)
	f.eventually(func() error { return f.disagree(protocol.NoticeDataLate) })
	nodes := *f.world
	nodes.addr = f.cluster.Nodes[0].Native
	nodes.run(0, words("status"), "table "+f.table+" is delayed since", `(data_late): calendar "always"`)

	changing.Store(true)
	f.eventually(func() error { return f.disagree("") })
}

// checkLateWriters runs each kind of writer on a table of its own, through a gateway.
func checkLateWriters(t *testing.T, c *clustertest.Cluster, placement string) {
	gateway := c.StartGateway()
	today := time.Now().UTC().Truncate(24 * time.Hour)
	day := today.Format(time.DateOnly)
	for table, writer := range map[string]func(*world) func(int) error{
		"fed": func(w *world) func(int) error {
			w.db.Exec("CREATE TABLE px (subject text, report_date date, v int, PRIMARY KEY (subject, report_date)); INSERT INTO px VALUES ('a', '" + day + "', 1)")
			w.start(words("-from px -table fed -heartbeat 5s")...).says("streaming") // The first copy delays the table.
			return func(value int) error {
				_, err := w.db.Poll(fmt.Sprint("UPDATE px SET v = ", value))
				return err
			}
		},
		"imported": func(w *world) func(int) error {
			return func(value int) error {
				command := w.command(words("import -table imported -")...)
				command.Stdin = strings.NewReader(fmt.Sprintf("subject,report_date,v\na,%s,%d\n", day, value))
				if out, err := command.CombinedOutput(); err != nil {
					return fmt.Errorf("%w: %s", err, out)
				}
				return nil
			}
		},
		"written": func(w *world) func(int) error {
			return func(value int) error {
				report := protocol.Report{Subject: "a", ReportDate: today.Unix(), Values: []float64{float64(value)}}
				_, err := w.sdk.Put(w.Context(), &protocol.Put{Table: "written", Reports: []protocol.Report{report}})
				return err
			}
		},
	} {
		t.Run(table, func(t *testing.T) {
			w := worldOf(t, dbtest.Postgres(t), c)
			sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{gateway.Native}})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { sdk.Close() })
			w.sdk, w.addr, w.table = sdk, gateway.Native, table
			w.run(0, words("catalog apply -yes "+w.file(fmt.Sprintf(lateCatalog, table, placement))), "+ calendar "+table+".always")
			write := writer(w)
			w.eventually(func() error { return write(1) })
			(&fronts{world: w, gateway: gateway}).checkWriter(write)
		})
	}
}

func TestLateWritersAreReportedThroughAGateway(t *testing.T) {
	t.Parallel()
	checkLateWriters(t, clustertest.Start(t, clustertest.Options{Nodes: 1}), "everywhere")
}

func TestLateWritersAreReportedOnShards(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{Nodes: 2})
	c.Shard(2, natstest.StartWith(t, natstest.Options{}).URLs()[0])
	c.StartEtcd()
	c.StartAll()
	c.AwaitShards(1)
	checkLateWriters(t, c, "split")
	w := worldOf(t, dbtest.Postgres(t), c)
	w.table = "written"
	w.run(0, words("catalog apply "+w.file(`tables: {written: {calendars: {daily: {zone: UTC, weekdays: mon-sun, due: "00:00 +1d"}}}}`)))
	w.hasVerdictOnAllNodes("") // one shard has the report
	w.run(0, words("delete -table written -all -yes"))
	w.hasVerdictOnAllNodes(protocol.NoticeDataLate)
}

func (w *world) hasVerdictOnAllNodes(code string) {
	w.Helper()
	for _, n := range w.cluster.Nodes {
		w.eventually(func() error {
			var page protocol.ScreenResult
			err := w.sdk.Screen(w.Context(), &protocol.Screen{Table: w.table}, &page, client.Via(n.Native))
			if err == nil && page.Stale.Code != code {
				return fmt.Errorf("%s has %+v, want %q", n.Name, page.Stale, code)
			}
			return err
		})
	}
}

// The nodes learn from the feed's cursor which reports are quotes.
func TestFedQuotesDoNotHideADeadLoaderOfBars(t *testing.T) {
	t.Parallel()
	w := newWorld(t, dbtest.Postgres(t), oneNode)
	config := w.file(w.quoteMarket())
	w.db.Exec(`INSERT INTO bar VALUES (3, current_date - 21, 10, 1); INSERT INTO quote VALUES (3, 11, 1, now() AT TIME ZONE 'UTC', '')`)
	w.launch("-config", config, "-heartbeat", "5s")
	w.eventually(func() error {
		r, err := w.stored()
		if err == nil && len(r.Heads) != 2 {
			return fmt.Errorf("the table has %d reports", len(r.Heads))
		}
		return err
	})
	w.run(0, words("catalog apply "+w.file(`tables: {bar: {calendars: {daily: {zone: UTC, weekdays: mon-sun, due: "00:00 +3d"}}}}`)))
	w.hasVerdictOnAllNodes(protocol.NoticeDataLate)
	w.db.Exec("INSERT INTO bar VALUES (3, current_date - 2, 10, 1)")
	w.hasVerdictOnAllNodes("")
}
