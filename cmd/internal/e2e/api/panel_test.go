//go:build unix

package api_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// checkPanelAccess is the part of TestAccessFollowsTheNamedTables about panels.
func checkPanelAccess(ann web, sdk *client.Client) {
	ann.want(200, `POST panel {"saved":"mine"}`, "y,2024-12-31")
	ann.want(403, `POST panel {"saved":"hidden3"}`)
	ann.want(403, `POST panel {"table":"a","columns":["secret.v"]}`)
	for i, q := range []protocol.Screen{{Saved: "mine"}, {Saved: "hidden3"}, {Table: "secret"}, {Table: "a", Where: "secret.v > 0"}} {
		for _, err := range sdk.Panel(ann.Context(), &protocol.Panel{Screen: q}) {
			if i == 0 && err != nil || i > 0 && !errors.Is(err, protocol.ErrForbidden) {
				ann.Errorf("a panel of %+v: %v", q, err)
			}
		}
	}
}

const panelSubjects, panelDays, firstPanelDay = 200, 300, 19_723 // 2024-01-01

func TestPanels(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Nodes: 1})
	g, node := withGateway(c), c.Nodes[0]
	web{T: t, address: node.HTTP}.want(200, `POST tables [{"name":"px","cadence":"day","indicators":[{"id":"v"}]}]`)
	admin, put := connect(t, node.Native, ""), protocol.Put{Table: "px"}
	for s := range panelSubjects {
		for day := range panelDays {
			put.Reports = append(put.Reports, protocol.Report{Subject: fmt.Sprint("s", s), Values: []float64{float64(1000*s + day)}})
			put.Reports[len(put.Reports)-1].ReportDate = int64(firstPanelDay+day) * protocol.SecondsPerDay
		}
		if s%50 == 49 {
			_, err := admin.Put(t.Context(), &put)
			check(t, err)
			put.Reports = nil
		}
	}
	awaitPanels := func(n int) (list []protocol.LongQuery) {
		c.Within(fmt.Sprint(n, " panels are listed"), func() bool {
			var err error
			list, err = admin.LongQueries(t.Context())
			return err == nil && len(list) == n
		})
		return list
	}
	cancel := func() {
		_, err := admin.CancelQuery(t.Context(), awaitPanels(1)[0].ID)
		check(t, err)
	}
	for _, front := range [][2]string{{node.HTTP, node.Native}, {g.HTTP, g.Native}} {
		w, sdk := web{T: t, address: front[0]}, connect(t, front[1], "")
		checkPanelBodies(w)
		checkPanelNotices(w)
		checkLargeJoin(t, sdk)
		checkUnfinishedPanels(w, sdk, awaitPanels, cancel)
	}
}

func checkPanelBodies(w web) {
	const panel = `POST panel {"table":"px","columns":["v"],`
	w.want(200, panel+`"from":"2024-01-02","to":"2024-01-03","where":"v < $n","params":{"n":9}}`, "subject,date,v\ns0,2024-01-02,1\ns0,2024-01-03,2\n")
	w.want(200, panel+`"from":"2024-01","to":"2024-02","every":"month","where":"v < 99","known_at":"at-1d"}`, "s0,2024-01-31,29\ns0,2024-02-29,58\n")
	w.want(200, panel+`"from":"2030"}`, "subject,date,v\n")
	w.want(200, panel+`"rows":[{"subject":"s2","date":"2024-01-05"},{"subject":"none","date":"2024-01"}]}`, "s2,2024-01-05,2004\nnone,2024-01-31,\n")
	w.want(200, panel+`"rows":[{"subject":"s2","date":"2024-01-05T10:00:00Z"}]}`, "s2,2024-01-05T10:00:00Z,2003\n")
	for fields, text := range map[string]string{
		`"rows":[]`: "at least one row", `"rows":[{"subject":"a"}]`: "row 1", `"limit":1`: "not known", `"every":"week"`: "requires from",
		`"from":"2024","dates":"2024"`: "only one", `"where":"v >"`: "where",
	} {
		w.want(400, panel+fields+"}", text)
	}
}

// checkPanelNotices reads the notices of a short panel, and of a panel of several batches.
func checkPanelNotices(w web) {
	const counts, details = "Kamaitachi-Notices", "Kamaitachi-Notice-Details"
	const long = `"columns":["v",{"as":"a","of":"v"},{"as":"b","of":"of(category, v)"}]`
	const join = `"columns":["v"],"rows":[{"subject":"s2","date":"2024-01-05T10:00:00Z"},{"subject":"无","date":"2024-01-05T00:00:00+08:00"}]`
	for _, format := range []string{"csv", "ndjson", "arrow"} {
		for _, c := range []struct{ fields, header, trailer, text string }{
			{join, "unknown_subjects=1", "", `\u65e0`},
			{join + `,"notices":false`, "", "", ""},
			{long, "", "unknown_key=200", "the function of has no value"},
			{long + `,"notices":true`, "unknown_key=200", "", "the function of has no value"},
		} {
			r := w.send("POST panel?format=" + format + ` {"table":"px",` + c.fields + "}")
			size, err := io.Copy(io.Discard, r.Body)
			if err != nil || size == 0 || r.Header.Get(counts) != c.header || r.Trailer.Get(counts) != c.trailer ||
				!strings.Contains(r.Header.Get(details)+r.Trailer.Get(details), c.text) {
				w.Errorf("%s of %s: header %v, trailer %v, %v", format, c.fields, r.Header, r.Trailer, err)
			}
		}
	}
}

// checkLargeJoin sends more rows than one request or one batch holds.
func checkLargeJoin(t *testing.T, sdk *client.Client) {
	q := protocol.Panel{Screen: protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{Of: "v"}}}}
	for i := range 120_000 {
		q.RowSubjects = append(q.RowSubjects, fmt.Sprint("s", i%panelSubjects))
		q.RowTimes = append(q.RowTimes, int64(firstPanelDay+i%7)*protocol.SecondsPerDay)
	}
	i := 0
	for b, err := range sdk.Panel(t.Context(), &q) {
		check(t, err)
		for row, v := range b.Columns[0].Numbers {
			if b.Keys[b.Subjects[row]] != q.RowSubjects[i] || b.Times[row] != q.RowTimes[i] || int(v) != i%panelSubjects*1000+i%7 {
				t.Fatalf("row %d is %s at %d: %v", i, b.Keys[b.Subjects[row]], b.Times[row], v)
			}
			i++
		}
	}
	if i != len(q.RowTimes) {
		t.Errorf("the join has %d rows", i)
	}
}

// checkUnfinishedPanels stops reading a panel of 240 MB, which no socket buffers hold.
func checkUnfinishedPanels(w web, sdk *client.Client, awaitPanels func(int) []protocol.LongQuery, cancel func()) {
	q, columns := protocol.Panel{Screen: protocol.Screen{Table: "px"}}, []string{}
	for i := range 500 {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: fmt.Sprint("c", i), Of: "v"})
		columns = append(columns, fmt.Sprintf(`{"as":"c%d","of":"v"}`, i))
	}
	for _, want := range []error{context.Canceled, protocol.ErrForbidden} {
		awaitPanels(0)
		ctx, disconnect := context.WithCancel(w.Context())
		next, stop := iter.Pull2(sdk.Panel(ctx, &q))
		_, err, more := next()
		if check(w, err); awaitPanels(1)[0].Operation != "PANEL" {
			w.Error("the long query is not listed as a panel")
		}
		if want == context.Canceled {
			disconnect()
		} else {
			cancel()
		}
		for awaitPanels(0); err == nil && more; {
			_, err, more = next()
		}
		if !errors.Is(err, want) {
			w.Errorf("the panel ends with %v, want %v", err, want)
		}
		disconnect()
		stop()
	}
	request := `POST panel?format=arrow {"table":"px","columns":[` + strings.Join(columns, ",") + "]}"
	r := w.send(request, "Accept-Encoding", "identity")
	awaitPanels(1)
	r.Body.Close()
	awaitPanels(0)
	r = w.send(request, "Accept-Encoding", "identity")
	cancel()
	if _, err := io.Copy(io.Discard, r.Body); err == nil {
		w.Error("a canceled panel looks complete")
	}
}
