package e2e_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// parityBreaker is what is shown of a breaker.
type parityBreaker struct {
	Name                 string  `json:"name"`
	State                string  `json:"state"`
	Requests             uint32  `json:"requests"`
	Successes            uint32  `json:"successes"`
	Failures             uint32  `json:"failures"`
	FailureRate          float64 `json:"failure_rate"`
	ConsecutiveSuccesses uint32  `json:"consecutive_successes"`
	ConsecutiveFails     uint32  `json:"consecutive_fails"`
	StateChangedAt       string  `json:"state_changed_at"`
}

func parityBreakers(t *testing.T, f *parityFront) {
	var monitor struct {
		Code    int    `json:"code"`
		Message string `json:"message"`
		Data    struct {
			CircuitBreaker map[string]parityBreaker `json:"circuit_breaker"`
		} `json:"data"`
	}
	f.gives(t, "POST /data/v1/save?id=1", `{"id":"breaker","data":{"1672502400":[1]}}`, 200, savedRow)
	f.decodes(t, "GET /monitor/status", "", &monitor)
	before := monitor.Data.CircuitBreaker["snapshot"].Requests
	for range 3 {
		f.ranks(t, `{"ids":"1001","subjects":"breaker"}`)
	}
	f.decodes(t, "GET /monitor/status", "", &monitor)
	if monitor.Code != 200 || monitor.Message != "success" {
		t.Errorf("%+v", monitor)
	}
	var bare map[string]parityBreaker
	f.decodes(t, "GET /metrics/circuit_breaker", "", &bare)
	for _, all := range []map[string]parityBreaker{monitor.Data.CircuitBreaker, bare} {
		for _, name := range []string{"default", "snapshot", "period", "selection", "recent", "rows"} {
			k, there := all[name]
			if _, err := time.Parse("2006-01-02 15:04:05", k.StateChangedAt); !there || err != nil || k.Name != name || k.State != "CLOSED" {
				t.Errorf("breaker %s: %+v, there: %v", name, k, there)
			}
		}
		if k := all["snapshot"]; k.Requests != before+3 || k.Successes != before+3 || k.Failures != 0 || k.FailureRate != 0 || k.ConsecutiveFails != 0 {
			t.Errorf("after three rankings: %+v", k)
		}
	}
	if _, there := bare[f.node+" snapshot"]; there != f.gateway {
		t.Errorf("a breaker of %s is there: %v", f.node, there)
	}
}

// TestParityOfHealth sends /health 150 times at once: what is over the default rate of 100 a second
// and its burst of 50 is refused.
func TestParityOfHealth(t *testing.T) {
	for _, f := range parityFronts(t) {
		t.Run(f.name, func(t *testing.T) {
			want := `{"status":"ok"}`
			if f.gateway {
				want = `{"status":"ok","nodes":["` + f.node + `"],"count":1}`
			}
			for try := 0; ; try++ { // a busy machine may take more than a second for 150, which is no faster than the rate
				if good, refused := f.burst(t, want); refused > 0 {
					if good < 50 {
						t.Errorf("%d of 150 were answered, at least the burst of 50 are", good)
					}
					return
				}
				if try == 20 {
					t.Fatal("none of 150 requests of /health was over the rate")
				}
			}
		})
	}
}

// burst sends 150 requests of /health at once and counts the answers of each kind.
func (p *parityFront) burst(t *testing.T, want string) (good, refused int) {
	t.Helper()
	type said struct {
		status int
		header http.Header
		body   string
	}
	answers := make(chan said)
	for range 150 {
		go func() {
			status, header, body := p.send(t, "GET", "/health", "")
			answers <- said{status, header, body}
		}()
	}
	for range 150 {
		switch a := <-answers; {
		case a.status == http.StatusOK && a.body == want:
			good++
		case a.status == http.StatusTooManyRequests && a.header.Get("Retry-After") == "1" &&
			a.body == `{"code":429,"message":"Too Many Requests - Rate limit exceeded","data":null}`:
			refused++
		default:
			t.Fatalf("/health is answered %d %v %s", a.status, a.header, a.body)
		}
	}
	return good, refused
}

// parityNode and parityCluster are what the reference's clients decode of a gateway's figures; what
// is ours besides is omitempty.
type parityNode struct {
	Node         string `json:"node,omitempty"`
	Error        string `json:"error,omitempty"`
	TotalRecords int    `json:"total_records,omitempty"`
	StockCount   int    `json:"stock_count,omitempty"`
	Cache        struct {
		Entries int     `json:"entries"`
		Max     int     `json:"max,omitempty"`
		Hits    int     `json:"hits"`
		Misses  int     `json:"misses"`
		HitRate float64 `json:"hit_rate"`
	} `json:"cache"`
}

type parityCluster struct {
	StatusCode int    `json:"status_code"`
	StatusMsg  string `json:"status_msg"`
	Data       struct {
		Nodes     []string     `json:"nodes"`
		PerNode   []parityNode `json:"per_node"`
		Aggregate struct {
			TotalRecords int    `json:"total_records,omitempty"`
			StockCount   int    `json:"stock_count,omitempty"`
			Entries      int    `json:"entries"`
			Max          int    `json:"max,omitempty"`
			Hits         int    `json:"hits"`
			Misses       int    `json:"misses"`
			HitRate      string `json:"hit_rate"`
		} `json:"aggregate"`
	} `json:"data"`
}

// twoPlaces is how the reference prints a rate.
var twoPlaces = regexp.MustCompile(`^\d{1,3}\.\d\d%$`)

// TestParityOfACluster asks a gateway of three nodes for its figures and for the documented
// answers; one of the nodes dies.
func TestParityOfACluster(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{})
	var nodes []string
	for _, n := range c.Nodes {
		nodes = append(nodes, n.Native)
	}
	g := startGateway(t, nodes, "-set", "ratelimit.default=0")
	f := &parityFront{url: "http://" + g.addrs["http"], gateway: true}
	c.Within("all nodes have answered the gateway", func() bool {
		_, health := get(t, f.url+"/health")
		return strings.Contains(health, `"count":3`)
	})
	f.gives(t, "GET /health", "", 200, `{"status":"ok","nodes":["`+strings.Join(nodes, `","`)+`"],"count":3}`)
	f.gives(t, "POST /data/v1/save?id=1", `{"id":"33:300033","data":{"1672502400":[1.5]}}`, 200, savedRow)
	f.gives(t, "POST /kamaitachi/api/data/v1/cache/reset", "", 200, `{"status_code":0,"status_msg":"success"}`)
	for i := range 12 {
		f.ranks(t, fmt.Sprintf(`{"ids":"1001","subjects":"33:300033,no:%d"}`, i))
	}
	look := func() (got parityCluster) {
		t.Helper()
		f.decodes(t, "GET /kamaitachi/api/data/v1/stats", "", &got)
		d := &got.Data
		if fmt.Sprint(d.Nodes) != fmt.Sprint(nodes) || len(d.PerNode) != 3 || !twoPlaces.MatchString(d.Aggregate.HitRate) {
			t.Fatalf("%+v", got)
		}
		hits, misses, entries := 0, 0, 0
		for i, n := range d.PerNode {
			hits, misses, entries = hits+n.Cache.Hits, misses+n.Cache.Misses, entries+n.Cache.Entries
			if n.Node != nodes[i] {
				t.Errorf("row %d is of %s, want %s", i, n.Node, nodes[i])
			}
		}
		rate := 100.0
		if hits+misses > 0 {
			rate = 100 * float64(hits) / float64(hits+misses)
		}
		if a := d.Aggregate; a.Hits != hits || a.Misses != misses || a.Entries != entries || a.HitRate != fmt.Sprintf("%.2f%%", rate) {
			t.Errorf("the sum of %+v is said to be %+v", d.PerNode, a)
		}
		return got
	}
	if got := look(); got.Data.Aggregate.Hits+got.Data.Aggregate.Misses != 12 || got.Data.Aggregate.TotalRecords != 1 || got.Data.Aggregate.StockCount != 1 {
		t.Errorf("after twelve rankings: %+v", got)
	}
	// The sample loads only into a cluster without subjects.
	if status, answer := ask(t, g.addrs["http"], "POST /api/v2/delete", `{"what":"subjects","subjects":"33:300033"}`); status != "" {
		t.Fatalf("delete the saved subject:%s %s", status, answer)
	}
	loadSample(t, g.addrs["http"])
	c.Level()
	givesDocumentedAnswers(t, g.addrs["http"], "/data")
	f.showsWhatItSaves(t)
	c.Slaves()[0].Kill()
	c.Within("the gateway notices", func() bool {
		dead := 0
		for _, n := range look().Data.PerNode {
			if n.Error != "" {
				dead++
			}
		}
		return dead == 1
	})
}

// showsWhatItSaves holds that a gateway shows at once what it has saved, whichever node answers.
func (p *parityFront) showsWhatItSaves(t *testing.T) {
	t.Helper()
	for i := range 50 {
		key := fmt.Sprintf("saved:%d", i)
		p.gives(t, "POST /data/v1/save?id=1", fmt.Sprintf(`{"id":%q,"data":{"1672502400":[%d]}}`, key, i), 200, savedRow)
		if status, _, answer := p.send(t, "GET", "/data/v1/get/"+key+"?tableId=1", ""); status != http.StatusOK {
			t.Errorf("%s, just saved: %d %s", key, status, answer)
		}
		want := fmt.Sprintf(`"data":{"operating_income":%d}}]}`, i)
		if _, _, answer := p.send(t, "POST", "/kamaitachi/api/data/v1/snapshot", fmt.Sprintf(`{"ids":"operating_income","subjects":%q}`, key)); !strings.HasSuffix(answer, want) {
			t.Errorf("%s, just saved, is ranked as %s; want %s", key, answer, want)
		}
	}
}
