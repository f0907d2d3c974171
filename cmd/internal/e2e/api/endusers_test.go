//go:build unix

package api_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Every name that end users must not learn has the word "private".
const retailScreens = `POST tables [{"name":"private_px","screens":[
{"name":"movers","universe":{"topic":"private_listed"},"where":"close > $min and private_score > 0","params":{"min":0},"limit":-1,
 "columns":["close",{"as":"place","of":"rank(close)"}],"sort":[{"of":"close"}]},
{"name":"plain","universe":{"topic":"private_listed"},"where":"close > $min","params":{"min":0},"columns":["close"]},
{"name":"relative","columns":[{"as":"base","of":"of($index, close)"}],"params":{"index":"s02"}},
{"name":"private_gone"}]}]`

// retail is a front of two shards with 30 stocks. The close of sNN is NN, and s30 is not listed.
// A further stock, s31, is delisted.
type retail struct {
	web     // of the operator
	cluster *clustertest.Cluster
	nodes   []*client.Client
	secret  []byte
}

func (r retail) await(index uint64, err error) {
	for _, n := range r.nodes {
		check(r, err, n.Catalog(r.Context(), new(protocol.Catalog), client.AtLeast(index)))
	}
}

func (r retail) write(request string) {
	r.Helper()
	r.await(strconv.ParseUint(r.want(200, request).Header.Get("X-Kamaitachi-Applied"), 10, 64))
}

func (r retail) price(subject, price int) {
	r.write(fmt.Sprintf(`POST rows {"table":"private_px","rows":[{"subject":"s%02d","report_date":"2024-01-02","close":%d,"private_score":1}]}`, subject, price))
}

func (r retail) customer(sub string, lifetime time.Duration) web {
	token, err := enduser.Sign(r.secret, sub, time.Now().Add(lifetime), "movers", "plain", "relative", "rivate_gone")
	check(r, err)
	return web{r.T, r.address, token}
}

// discreet is want for a response that must reveal nothing.
func (w web) discreet(status int, request string, texts ...string) response {
	w.Helper()
	r := w.want(status, request, texts...)
	r.Header.Del("Cache-Control")
	if all := fmt.Sprint(r.Header, r.text); strings.Contains(all, "private") || strings.Contains(all, "left_out") {
		w.Errorf("%s: %s", request, all)
	}
	return r
}

func startRetail(t *testing.T, prepare func(*clustertest.Cluster)) (retail, *clustertest.Gateway) {
	c := clustertest.New(t, clustertest.Options{Nodes: 2, Args: []string{"-set", "memory.limit=768MiB"}})
	r := retail{cluster: c, secret: []byte(rand.Text() + rand.Text())}
	users, peer, secrets := filepath.Join(c.Dir, "users"), filepath.Join(c.Dir, "peer"), filepath.Join(c.Dir, "secrets")
	token, err := auth.Add(users, auth.NewUser{Name: "root", Roles: protocol.AllRoles})
	check(t, err, os.WriteFile(peer, []byte(token), 0o600), os.WriteFile(secrets, r.secret, 0o600))
	for key, value := range map[string]string{"AUTH_USERS_FILE": users, "AUTH_TOKEN_FILE": peer, "AUTH_JWT_SECRET_FILE": secrets,
		"ENDUSERS_MAX_ROWS": "12", "ENDUSERS_MAX_WATCHES": "2", "ENDUSERS_MAX_CURSORS": "2", "ENDUSERS_ROWS_PER_MINUTE": "300"} {
		t.Setenv("KAMAITACHI_"+key, value)
	}
	c.Shard(2, natstest.Start(t, 1).URLs()[0])
	c.StartEtcd()
	c.StartAll()
	for _, n := range c.Nodes {
		c.Within("the node is ready", n.Ready)
		r.nodes = append(r.nodes, connect(t, n.Native, token))
	}
	g := withGateway(c)
	r.web = web{t, g.HTTP, token}
	r.write(`POST tables [{"name":"private_px","placement":"split","indicators":[{"id":"close"},{"id":"private_score"}]}]`)
	for i := 1; i <= 30; i++ {
		r.price(i, i)
		if i < 30 {
			r.write(fmt.Sprintf(`POST subjects [{"subject":"s%02d","name":"Stock %[1]d","category":"common","topics":["private_listed"],"tags":{"private_kind":["x"]}}]`, i))
		}
	}
	r.price(31, 31)
	r.write(`POST subjects [{"subject":"s31","status":"delisted","topics":["private_listed"],"tags":{"private_kind":["x"]}}]`)
	r.write(retailScreens)
	prepare(c)
	for _, n := range r.nodes {
		c.Within("the node reaches both shards", func() bool {
			return n.Screen(t.Context(), &protocol.Screen{Saved: "movers"}, new(protocol.ScreenResult)) == nil
		})
	}
	return r, g
}

func TestEndUsersOnShardsAndGateways(t *testing.T) {
	beforeAndAfterRestart(t, testEndUsers)
}

func testEndUsers(t *testing.T, prepare func(*clustertest.Cluster)) {
	r, g := startRetail(t, prepare)
	r.loadHistories()
	for name, front := range map[string][2]string{"node": {r.cluster.Nodes[0].HTTP, r.cluster.Nodes[0].Native}, "gateway": {g.HTTP, g.Native}} {
		t.Run(name, func(t *testing.T) {
			r := r
			r.T, r.address = t, front[0]
			r.checkScreens()
			r.checkRepeatedScreens()
			r.checkLeftOut()
			r.checkDenials()
			r.checkCursors()
			r.checkFilters()
			r.checkWatches()
			r.checkLimits()
			r.checkStaleness()
			r.checkHistory()
			r.checkHistoryDenials()
			r.checkDelayedHistory()
			options := client.Options{Addresses: front[1:], Credentials: client.Credentials{Token: r.customer("root", time.Hour).token}}
			if _, err := client.Connect(t.Context(), options); !errors.Is(err, protocol.ErrUnauthenticated) {
				t.Errorf("at the native port: %v", err)
			}
		})
	}
}

func (r retail) checkScreens() {
	ann := r.customer("screens", time.Hour)
	const list = `POST screen {"saved":%q,"universe":{"subjects":["s28","s01","s30","none"]},"params":{"min":1},"notices":%t}`
	r.want(200, fmt.Sprintf(list, "movers", true), `"total":2,`, `"close":30,"place":1`)
	for _, notices := range []bool{false, true} {
		ann.discreet(200, fmt.Sprintf(list, "movers", notices), `"total":1,`, `"universe":2,`, `"close":28,"place":2`)
		ann.discreet(200, fmt.Sprintf(list, "plain", notices), `"total":1,`, `"universe":2,`, `"close":28`)
	}
	ann.discreet(200, `POST screen {"saved":"plain","universe":{"subjects":[]}}`, `"total":0,`)
	ann.discreet(200, `POST screen {"saved":"movers","sort":[{"of":"place"}],"offset":1,"limit":1}`, `"close":2,"place":28`)
	ann.discreet(200, "GET screens/movers?min=5&subjects=s07&subjects=s04", `"total":1,`, `"close":7,"place":23`)
	ann.discreet(200, "GET subjects?q=", `"data":[]`)
	ann.discreet(200, "GET screens/plain", `"s12"`)
	ann.discreet(200, "GET screens/relative?limit=1", `"base":2`)
	ann.discreet(200, "GET screens/movers?format=arrow&limit=1", "s29")
	// max_rows shortens a page that has a total, but not a result that would look whole.
	if page := ann.discreet(200, "GET screens/movers").text; strings.Count(page, "Stock") != 12 {
		r.Errorf("the first page: %s", page)
	}
	ann.discreet(400, "GET screens/movers?format=csv", "more than the maximum of 12 rows", "cursor")
	ann.discreet(400, "GET screens/movers?limit=-1", "more than the maximum of 12 rows")
	ann.discreet(200, "GET screens/movers?format=csv&subjects=s07&subjects=s04", "s07", "s04")
	if found := ann.discreet(200, "GET subjects?q=stock&limit=100").text; strings.Count(found, "Stock") != 20 || strings.Contains(found, "common") {
		r.Errorf("the search finds %s", found)
	}
}

// checkRepeatedScreens changes stocks of both shards between identical requests.
func (r retail) checkRepeatedScreens() {
	hits := func() (n float64) {
		for _, node := range r.nodes {
			stats, err := node.Stats(r.Context())
			check(r, err)
			n += stats[slices.IndexFunc(stats, func(s protocol.Stat) bool { return s.Name == "reply_cache_hits" })].Number
		}
		return n
	}
	const request = `POST screen {"saved":"movers","limit":1,"universe":{"subjects":["s01","s02","s03","s04","s05","s06"]}}`
	before := hits()
	for stock := 1; stock <= 6; stock++ {
		ann := r.customer(fmt.Sprint("repeats", stock), time.Hour)
		r.price(stock, 28)
		for range 6 {
			r.want(200, request, fmt.Sprintf(`"s%02d"`, stock), `"close":28,"place":1`)
			ann.discreet(200, request, fmt.Sprintf(`"s%02d"`, stock), `"close":28,"place":2`)
		}
		r.price(stock, stock)
	}
	if hits() == before {
		r.Error("no response came from the reply cache")
	}
}

// checkLeftOut checks that the delisted stock is counted for the operator alone, and leaves the
// rankings of /api/v2 alone.
func (r retail) checkLeftOut() {
	const watch = `POST watch {"watches":[{"id":"w","screen":{"saved":"plain"}}]}`
	ann := r.customer("counts"+r.Name(), time.Hour)
	for range 2 { // The second response may be cached.
		r.want(200, `POST screen {"saved":"plain"}`, `"universe":29,"left_out":1,`)
		ann.discreet(200, `POST screen {"saved":"plain"}`, `"universe":29,"applied_index"`)
		ann.discreet(200, `POST screen {"saved":"movers","universe":{"subjects":["s31"]}}`, `"universe":0,"applied_index"`)
	}
	r.want(200, `POST groups {"table":"private_px","by":"category","columns":["count()"]}`, `"left_out":1,`)
	r.events(watch)("page", `"universe":29,"left_out":1,`)
	ann.events(watch)("page", `"universe":29,"columns"`)

	const ranking = `{"table":"private_px","ids":"close","limit":1,`
	for path, universe := range map[string]string{
		"snapshot":           `"topic":"private_listed"`,
		"selection/snapshot": `"selection":{"topic":"private_listed","id":"private_kind"}`,
	} {
		r.want(200, "POST "+path+" "+ranking+universe+"}", `"s29"`)
		r.want(200, "POST "+path+" "+ranking+universe+`,"fresh":"none"}`, `"s31"`)
		r.want(400, "POST "+path+" "+ranking+universe+`,"fresh":"5d"}`, "set from")
	}
	r.events(`POST watch {"watches":[{"id":"w","snapshot":`+ranking+`"topic":"private_listed"}}]}`)("page", `"s29"`)
}

func (r retail) checkDenials() {
	ann := r.customer("denials", time.Hour)
	for body, status := range map[string]int{
		`"table":"px"`: 403, `"saved":"other"`: 403, `"saved":"movers","where":"close > 1"`: 403, `"saved":"movers","columns":["close"]`: 403,
		`"saved":"movers","at":"2024"`: 403, `"saved":"movers","known_at":"2024"`: 403, `"saved":"movers","fresh":"1d"`: 403,
		`"saved":"movers","universe":{"topic":"x"}`: 403, `"saved":"movers","sort":[{"of":"-close"}]`: 403,
		`"saved":"relative","params":{"index":"s30"}`: 403, `"saved":"movers","params":{"other":1}`: 403,
		`"saved":"movers","params":{"min":"a"}`: 400, `"saved":"movers","limit":13`: 400, `"saved":"movers","typo":1`: 400, `"saved":"rivate_gone"`: 404,
	} {
		ann.discreet(status, "POST screen {"+body+"}")
		ann.discreet(status, `POST watch {"watches":[{"id":"w","screen":{`+body+"}}]}")
	}
	for _, request := range []string{"GET screens/other", "GET screens/relative?index=s30", "GET screens/movers?at=2024", "GET screens/movers?topic=x",
		"GET subjects", "GET subjects?q=s&topic=x", "GET subjects?q=s&tag.kind=x", "GET subjects?q=s&history=true", "GET subjects?q=s&after=s20",
		`POST watch {"watches":[{"id":"w","snapshot":{"ids":"close","subjects":"s01"}}]}`} {
		ann.discreet(403, request)
	}
	ann.discreet(400, "GET screens/movers?min=a", "not a number")
	for _, name := range []string{"index", "other"} { // a fixed parameter looks like an unknown one
		ann.discreet(403, fmt.Sprintf("GET screens/relative?%s=a&%[1]s=b", name), "may set")
	}
	const ranking = `POST snapshot {"table":"private_px","ids":"close","subjects":"s01"}`
	for range 3 { // until its response is cached
		r.want(200, ranking)
		ann.discreet(403, ranking)
	}
}

func (r retail) checkCursors() {
	const page = `POST screen {"saved":"movers","limit":1,"cursor":%s}`
	second := func(w web) string {
		return fmt.Sprintf(page, strconv.Quote(w.want(200, fmt.Sprintf(page, "true")).Next))
	}
	ann, bob := r.customer("root", time.Hour), r.customer("bob", time.Hour)
	own, others, operators := second(ann), second(bob), second(r.web)
	for _, n := range r.cluster.Nodes {
		web{r.T, n.HTTP, r.customer("root", 2*time.Hour).token}.discreet(200, own, `"s28"`)
	}
	bob.discreet(403, own)
	r.want(403, own)
	ann.discreet(403, operators)
	for _, n := range r.cluster.Nodes {
		for range 2 {
			second(web{r.T, n.HTTP, ann.token})
		}
	}
	ann.discreet(410, own)
	r.write(`POST tables [{"name":"private_px","screens":[{"name":"movers"}]}]`)
	bob.discreet(200, others, `"place":2`)
	r.want(400, operators, "redefined")
	r.write(retailScreens)
}

func watchList(screen, subject string) string {
	return fmt.Sprintf(`POST watch {"watches":[{"id":"w","screen":{"saved":%q,"params":{"min":1},"universe":{"subjects":[%q]}}}]}`, screen, subject)
}

func (r retail) checkWatches() {
	ann, bob := r.customer("ann", time.Hour).events(watchList("movers", "s29")), r.customer("bob", time.Hour).events(watchList("movers", "s20"))
	ann("page", `"place":1}`)
	bob("page", `"place":10}`)
	r.price(5, 99) // in neither list
	ann("change", `"values":[2]`)
	bob("change", `"values":[11]`)
	r.write(`POST tables [{"name":"private_px","screens":[{"name":"movers","where":"of($min, private_score) > 0","params":{"min":"s01"}}]}]`)
	ann("error", `"status":403`)
	bob("error", `"status":403`)
	r.price(5, 5)
	r.write(retailScreens)

	r.cluster.Within("a watch opens before its token expires", func() bool {
		stream := r.customer("brief", 2*time.Second).send(watchList("plain", "s02"))
		text, err := io.ReadAll(stream.Body)
		if check(r, err); stream.StatusCode != 401 && lacks(string(text), []string{"event: page", "event: end", `"status":401`, "expired"}) {
			r.Fatalf("the stream is %s", text)
		}
		return stream.StatusCode == 200
	})
}

func (r retail) checkLimits() {
	ann, request := r.customer("limits", time.Hour), watchList("plain", "s03")
	for range 3 { // a request that fails holds no watch
		if status := ann.send(request, "Last-Event-ID", "x").StatusCode; status != 400 {
			r.Fatalf("with a malformed ID: %d", status)
		}
	}
	const failing = `,{"id":"x","screen":{"saved":"other"}}`
	ann.discreet(400, strings.TrimSuffix(request, "]}")+failing+strings.Replace(failing, "x", "y", 1)+"]}", "at most 2")
	next := ann.events(strings.TrimSuffix(request, "]}") + failing + "]}")
	next("page")
	next("error")
	closed := ann.send(request)
	if closed.StatusCode != 200 {
		r.Fatalf("a watch that has failed still counts: %s", closed.Status)
	}
	ann.discreet(429, request, "2 watches")
	closed.Body.Close()
	r.cluster.Within("the closed stream no longer counts", func() bool { return ann.send(request).StatusCode == 200 })

	greedy, requests := r.customer("greedy", time.Hour), 0
	r.cluster.Within("the rows are used up", func() bool {
		got := greedy.send(`POST screen {"saved":"plain","limit":1,"cursor":true}`) // counts 29 pages
		if requests++; requests > 200 {
			r.Fatal("the pages of a cursor do not count")
		}
		text, err := io.ReadAll(got.Body)
		return err == nil && got.StatusCode == 429 && got.Header.Get("Retry-After") != "" && strings.Contains(string(text), "300 rows per minute")
	})
}

func (r retail) checkStaleness() {
	feed := &protocol.FeedWrite{Name: "private_feed", Cursor: "1", Put: protocol.Put{Table: "private_px"}, Status: protocol.FeedStatus{Error: "private host"}}
	r.await(r.nodes[0].Feed(r.Context(), feed))
	ann := r.customer("stale", time.Hour)
	r.want(200, "GET screens/plain", "private_feed")
	ann.discreet(200, "GET screens/plain", protocol.NoticeFeedStopped)
	ann.discreet(200, "GET screens/plain?format=csv&limit=5")
	// The list is new, since a watch that is already running is judged only once a second.
	ann.events(watchList("plain", r.Name()))("page", protocol.NoticeFeedStopped, `"message":"`+enduser.Delayed+`"`)
	r.await(r.nodes[0].Feed(r.Context(), &protocol.FeedWrite{Name: feed.Name, Put: feed.Put, Drop: true}))
}
