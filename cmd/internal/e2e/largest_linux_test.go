package e2e_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/sys/procfile"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

// repeated joins n copies of a format with one %d.
func repeated(n int, format, separator string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = strings.ReplaceAll(format, "%d", strconv.Itoa(i+1))
	}
	return strings.Join(parts, separator)
}

// largestReads returns reads at the limits of their operations: a path, and a body for POST.
func largestReads(subjects int) map[string][2]string {
	keys := strings.Join(generatedKeys(subjects), ",")
	columns := func(n int, of string) string {
		return `"columns":[` + repeated(n, `{"as":"c%d","of":"`+of+`"}`, ",") + `]`
	}
	const px, daily, all = `{"table":"px","limit":10000,`, `"at":"2010-06..2023-12","every":"day","known_at":"at",`, `"ids":"open,high,low,close,adj_close,volume`
	const selected = `"selection":{"id":"k","keyword":"v","topic":"all"},`
	const data, screen = "/kamaitachi/api/data/v1/", "/api/v2/screen"
	return map[string][2]string{
		"snapshot":            {data + "snapshot", px + all + `,ma","field":"ma","subjects":"` + keys + `"}`},
		"period":              {data + "period", `{"table":"px",` + all + `","from":"2000","to":"2030","subjects":"` + keys + `"}`},
		"period of a formula": {data + "period", `{"table":"px","ids":"ma","from":"2000","to":"2030","subjects":"` + keys + `"}`},
		"period that fits":    {data + "period", `{"table":"px",` + all + `","from":"2023-11","to":"2030","subjects":"` + keys + `"}`},
		"columns that fit":    {screen, px + columns(350, "close / %d") + `}`},
		"recent":              {"/api/v1/snapshot/recent", `{"table":"px",` + all + `","limit":1000,"subjects":"` + keys + `"}`},
		"selection":           {"/kamaitachi/api/selection/v1/snapshot", px + selected + all + `","field":"close"}`},
		"selection over time": {"/kamaitachi/api/selection/v1/period", px + selected + all + `","field":"close","from":"2000","to":"2030"}`},
		"best of each day":    {"/kamaitachi/api/selection/v1/period", `{"table":"px","limit":1,` + selected + `"ids":"close","field":"close","from":"2000","to":"2030"}`},
		"search":              {"/data/v1/search", `{"table":"px","limit":10000}`},
		"get":                 {"/data/v1/get/33:00000001?table=px"},
		"subjects":            {"/api/v2/subjects?limit=10000&history=true"},
		"values":              {"/api/v2/values?of=topic&limit=10000"},
		"export":              {"/api/v2/export?table=px"},
		"columns":             {screen, px + columns(2700, "close + %d") + `}`},
		"long texts":          {screen, px + columns(200, `\"`+strings.Repeat("x", 4000)+`\"`) + `}`},
		"ranks":               {screen, `{"table":"px",` + columns(4000, "rank(close + %d)") + `}`},
		"windows":             {screen, `{"table":"px",` + columns(3000, "mean(close + %d, 20d)") + `}`},
		"steps":               {screen, `{"table":"px","universe":{"subjects":["33:00000001"]},` + columns(100, "mean(mean(close + %d, last 1000d), 1000d, 1)") + `}`},
		"dates":               {screen + "/dates", `{"table":"px","limit":100,` + daily + columns(1, "close") + `}`},
		"explain":             {"/api/v2/explain", `{"table":"px","subject":"33:00000001",` + columns(1000, "rank(mean(close + %d, 20d))") + `}`},
		"groups":              {"/api/v2/groups", px + `"by":"subject",` + columns(2700, "sum(close + %d)") + `}`},
		"groups at dates":     {"/api/v2/groups/dates", px + daily + `"by":"subject",` + columns(4, "sum(close + %d)") + `}`},
		"backtest":            {"/api/v2/backtest", px + daily + `"price":"adj_close","sort":[{"of":"close"}],"quantiles":100,"all_holdings":true}`},
	}
}

// Each is served, or rejected for its size, within the limit, and writes still work. Through the
// gateway they take the native protocol.
func TestTheLargestReadsStayWithinTheMemoryLimit(t *testing.T) {
	if raceflag.On {
		t.Skip("the race detector multiplies the memory of a process")
	}
	const subjects, limit = 3000, 400 << 20
	bounded := []string{"-set", fmt.Sprint("memory.limit=", limit)}
	c := clustertest.Start(t, clustertest.Options{Nodes: 1, Alone: true, Args: append(bounded, "-set", "cache.max_bytes=32MiB", "-set", "cache.reply_bytes=0")})
	n := c.Nodes[0]
	importPrices(t, subjects, 500, "-addr", n.Native)
	must(t, "catalog", "define", "-addr", n.Native, "-table", "px", "ma = mean(close, 20d)")
	if status, body := n.Post("/api/v2/subjects", `[{"tags":{"k":["v"]},"topics":["all"],"subject":"`+
		strings.Join(generatedKeys(subjects), `"},{"tags":{"k":["v"]},"topics":["all"],"subject":"`)+`"}]`); status != http.StatusOK {
		t.Fatal(body)
	}
	gateway := startGateway(t, []string{n.Native}, append(bounded, patientGateway...)...)
	for name, request := range largestReads(subjects) {
		for _, addr := range []string{n.HTTP, gateway.addrs["http"]} {
			began := time.Now()
			head, size := skim(t, addr, request)
			t.Logf("%s: %d bytes in %v: %.170s", name, size, time.Since(began).Round(time.Millisecond), head)
			if !regexp.MustCompile(`^(subject,|\{"(status_)?code":(0|200|413),|\{"(data|total|subject|applied_index|summary)":)|"status":413,|\[memory\] limit`).MatchString(head) {
				t.Errorf("%s at %s: %s", name, addr, head)
			}
			for who, pid := range map[string]int{"node": n.PID(), "gateway": gateway.cmd.Process.Pid} {
				if peak, _ := procfile.Bytes(procfile.Status(pid), "VmHWM"); peak > limit {
					t.Errorf("%s: the %s has used %d MiB", name, who, peak>>20)
				}
				_ = os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0) // else later reads fail too
			}
			if _, body := n.Post("/data/v1/save?table=px", `{"id":"x","data":{"1704153600":[1]}}`); !strings.Contains(body, `"code":200`) {
				t.Errorf("a write after %s: %s", name, body)
			}
		}
	}
	c.Within("all memory is released", func() bool { return n.Stats()["query_bytes"] == 0.0 })
}

// skim returns the beginning and the length of a response.
func skim(t *testing.T, addr string, request [2]string) (head string, size int64) {
	t.Helper()
	method := http.MethodGet
	if request[1] != "" {
		method = http.MethodPost
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	q, _ := http.NewRequestWithContext(ctx, method, "http://"+addr+request[0], strings.NewReader(request[1]))
	q.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	first, _ := io.ReadAll(io.LimitReader(response.Body, 300))
	if size, err = io.Copy(io.Discard, response.Body); err != nil {
		t.Fatal(err)
	}
	return string(first), size + int64(len(first))
}
