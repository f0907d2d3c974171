package e2e_test

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// application is a cluster whose end users may run saved screens with the parameter x.
type application struct {
	*clustertest.Cluster
	t      testing.TB
	flags  []string // of each process
	secret []byte
	token  string // of the operator
	admin  *client.Client
}

// applicationScreens are the conditions of the saved screens.
func applicationScreens() map[string]string {
	return map[string]string{
		"cheap":   "close > $x",
		"medium":  "median(close + $x, 250d, 1) > 0",
		"slow":    "mean(mean(close + $x, 12m, 1, every = 1m), 250d, 1) + median(mean(volume + $x, 12m, 1, every = 1m), 250d, 1) > 0",
		"slowest": strings.ReplaceAll(slowCondition(30), "close", "close + $x"),
	}
}

func startApplication(t testing.TB, shards, subjects int, nodeFlags ...string) *application {
	a, dir := &application{t: t, secret: []byte(rand.Text() + rand.Text())}, t.TempDir()
	users, peer, secrets := filepath.Join(dir, "users"), filepath.Join(dir, "peer"), filepath.Join(dir, "secrets")
	token, err := auth.Add(users, auth.NewUser{Name: "operator", Roles: protocol.AllRoles})
	a.check(err, os.WriteFile(peer, []byte(token), 0o600), os.WriteFile(secrets, a.secret, 0o600))
	a.token, a.flags = token, []string{"-set", "auth.users_file=" + users, "-set", "auth.token_file=" + peer, "-set", "auth.jwt_secret_file=" + secrets}
	a.Cluster = clustertest.New(t, clustertest.Options{Nodes: shards, Alone: shards == 1, Args: slices.Concat(a.flags, nodeFlags)})
	importFlags := []string{"-token-file", peer}
	if shards > 1 {
		a.Shard(shards, natstest.Start(t, 1).URLs()[0])
		a.StartEtcd()
		importFlags = append(importFlags, "-placement", "split")
	}
	a.StartAll()
	a.AwaitReady()
	a.admin = connectAs(t, a.Nodes[0].Native, token)
	a.Within("the shards know each other", func() bool {
		stats, _ := a.admin.Stats(t.Context())
		return shards == 1 || slices.Contains(stats, protocol.Stat{Name: "shard_min_readers", Number: 1})
	})
	importPrices(t, subjects, 300, append(importFlags, "-addr", a.Nodes[0].Native)...)
	table := protocol.Table{Name: "px"}
	for name, where := range applicationScreens() {
		table.Screens = append(table.Screens, protocol.SavedScreen{Name: name,
			Screen: protocol.Screen{Where: where, Params: `{"x":0}`, Limit: 1, Columns: []protocol.ScreenColumn{{Of: "close"}}}})
	}
	_, err = a.admin.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}})
	a.check(err)
	for _, n := range a.Nodes {
		a.Within("the node runs the screens", func() bool { return a.screen(t.Context(), n.HTTP, rand.Text(), "cheap") == http.StatusOK })
	}
	return a
}

func (a *application) check(errs ...error) {
	a.t.Helper()
	if err := errors.Join(errs...); err != nil {
		a.t.Fatal(err)
	}
}

func (a *application) post(ctx context.Context, addr, sub, route, body string) (*http.Response, error) {
	token, err := enduser.Sign(a.secret, sub, time.Now().Add(time.Hour), "cheap", "medium", "slow", "slowest")
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+addr+"/api/v2/"+route, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	return http.DefaultClient.Do(request)
}

// status returns 0 if there is no whole response.
func (a *application) status(ctx context.Context, addr, sub, route, body string) int {
	response, err := a.post(ctx, addr, sub, route, body)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return 0
	}
	return response.StatusCode
}

// uncached returns a request for a saved screen that differs from all earlier requests.
func uncached(saved string) string {
	return fmt.Sprintf(`{"saved":%q,"params":{"x":10.%09d}}`, saved, slowTerms.Add(1))
}

func (a *application) screen(ctx context.Context, addr, sub, saved string) int {
	return a.status(ctx, addr, sub, "screen", uncached(saved))
}

func (a *application) awaitMetric(addr, line string) {
	a.t.Helper()
	wait.Until(a.t, line, func() bool {
		request, err := http.NewRequestWithContext(a.t.Context(), http.MethodGet, "http://"+addr+"/metrics", nil)
		a.check(err)
		request.Header.Set("Authorization", "Bearer "+a.token)
		response, err := http.DefaultClient.Do(request)
		a.check(err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		return err == nil && strings.Contains(string(text), line+"\n")
	})
}

// awaitLong waits until the first node has so many long screens, all of them ann's.
func (a *application) awaitLong(n int) {
	a.t.Helper()
	wait.Until(a.t, fmt.Sprint(n, " screens are long"), func() bool {
		list, err := a.admin.LongQueries(a.t.Context())
		list = slices.DeleteFunc(list, func(q protocol.LongQuery) bool { return q.Operation == "SHARD" })
		return err == nil && len(list) == n && !slices.ContainsFunc(list, func(q protocol.LongQuery) bool { return q.User != "sub:ann" })
	})
}

func TestAnEndUserGetsAFairShareOfShardsAndGateways(t *testing.T) {
	t.Setenv("KAMAITACHI_ENDUSERS_MAX_WAIT", "10m")
	t.Setenv("KAMAITACHI_LIMITS_WATCH_HEARTBEAT", "200ms") // a closed stream is noticed at its next write
	a := startApplication(t, 2, 1500, "-set", "limits.screen_cost=2147483647")
	gateway := startGateway(t, []string{a.Nodes[0].Native}, slices.Concat(a.flags, patientGateway)...).addrs["http"]
	for _, addr := range []string{a.Nodes[0].HTTP, gateway} {
		a.checkSlowRequests(addr)
		a.checkSlowWatches(addr)
	}
}

func (a *application) checkSlowRequests(addr string) {
	ctx, leave := context.WithCancel(a.t.Context())
	defer leave()
	var ann sync.WaitGroup
	for range 30 {
		ann.Go(func() {
			for ctx.Err() == nil {
				a.screen(ctx, addr, "ann", "slowest")
			}
		})
	}
	a.awaitMetric(addr, "end_user_requests_waiting 28")
	a.awaitLong(2)
	if status := a.screen(ctx, addr, "bob", "cheap"); status != http.StatusOK {
		a.t.Errorf("bob gets the status %d", status)
	}
	leave()
	ann.Wait()
	a.awaitMetric(addr, "end_user_requests_running 0")
	a.awaitLong(0)
}

// checkSlowWatches has bob join a watch whose first page waits behind ann's slow watches, and eve a
// watch that ann has opened before them.
func (a *application) checkSlowWatches(addr string) {
	ctx, leave := context.WithCancel(a.t.Context())
	defer leave()
	const stock = `{"watches":[{"id":"w","screen":{"saved":"cheap","params":{"x":%d},"universe":{"subjects":["33:00000001"]}}}]}`
	a.watch(ctx, addr, "ann", fmt.Sprintf(stock, 1))
	var slow []string
	for i := range 18 {
		slow = append(slow, fmt.Sprintf(`{"id":"%d","screen":%s}`, i, uncached("slowest")))
	}
	go a.status(ctx, addr, "ann", "watch", `{"watches":[`+strings.Join(slow, ",")+"]}")
	a.awaitLong(2)
	go a.status(ctx, addr, "ann", "watch", fmt.Sprintf(stock, 2))
	a.awaitMetric(a.Nodes[0].HTTP, "kamaitachi_watch_queries 20")
	others := []*bufio.Scanner{a.watch(ctx, addr, "bob", fmt.Sprintf(stock, 2)), a.watch(ctx, addr, "eve", fmt.Sprintf(stock, 1))}
	price := 777_000 + slowTerms.Add(1)
	_, err := a.admin.Put(ctx, &protocol.Put{Table: "px", IDs: []string{"close"}, Reports: []protocol.Report{
		{Subject: "33:00000001", ReportDate: time.Date(2024, 1, 2, 0, 0, 0, 0, time.UTC).Unix(), Values: []float64{float64(price)}}}})
	a.check(err)
	for _, lines := range others {
		for !strings.Contains(lines.Text(), fmt.Sprint(price)) {
			if !lines.Scan() {
				a.t.Fatal("the watch has ended: ", lines.Err())
			}
		}
	}
	a.awaitMetric(addr, "end_user_requests_running 1") // ann's slow watches are still opening
	leave()
	a.awaitMetric(addr, "end_user_requests_running 0")
	a.awaitMetric(a.Nodes[0].HTTP, "kamaitachi_watch_queries 0")
}

func (a *application) watch(ctx context.Context, addr, sub, body string) *bufio.Scanner {
	response, err := a.post(ctx, addr, sub, "watch", body)
	a.check(err)
	a.t.Cleanup(func() { response.Body.Close() })
	if response.StatusCode != http.StatusOK {
		a.t.Fatalf("the watch of %s gets %s", sub, response.Status)
	}
	return bufio.NewScanner(response.Body)
}

// flood sends a saved screen as a new end user at the default limits: a burst, and then 20 a
// second. stop returns how many were served.
func (a *application) flood(saved string) (stop func() int64) {
	const burst, interval = 100, time.Second / 20
	ctx, cancel := context.WithCancel(a.t.Context())
	addr, sub := a.Nodes[0].HTTP, rand.Text()
	var requests sync.WaitGroup
	var served atomic.Int64
	send := func() {
		switch status := a.screen(ctx, addr, sub, saved); {
		case status == http.StatusOK:
			served.Add(1)
		case status != http.StatusTooManyRequests && ctx.Err() == nil:
			a.t.Errorf("a slow screen gets the status %d", status)
		}
	}
	for range burst {
		requests.Go(send)
	}
	requests.Go(func() {
		for clock := time.Tick(interval); ctx.Err() == nil; <-clock {
			requests.Go(send)
		}
	})
	return func() int64 {
		wait.Until(a.t, "a slow screen is served", func() bool { return served.Load() > 0 })
		cancel()
		requests.Wait()
		a.awaitMetric(addr, "end_user_requests_running 0")
		return served.Load()
	}
}

// cheapP99 returns the p99 of a cheap screen in milliseconds. Its users stay within their limits.
func (a *application) cheapP99() float64 {
	times := make([]time.Duration, 2000)
	for i := range times {
		time.Sleep(time.Millisecond)
		began := time.Now()
		if status := a.screen(a.t.Context(), a.Nodes[0].HTTP, fmt.Sprint("user", i%100), "cheap"); status != http.StatusOK {
			a.t.Fatalf("a cheap screen gets the status %d", status)
		}
		times[i] = time.Since(began)
	}
	slices.Sort(times)
	return 1e3 * times[len(times)*99/100].Seconds()
}

// BenchmarkIsolationEndUsers compares the p99 of a cheap screen beside an end user who sends slow
// screens at the permitted rate with its p99 alone, in alternating rounds. The medium screen is
// meant to end before it would become long and leave its worker.
func BenchmarkIsolationEndUsers(b *testing.B) {
	const floor, aim, rounds = 5, 1.5, 5
	median := func(of []float64) float64 { return slices.Sorted(slices.Values(of))[len(of)/2] }
	for _, saved := range []string{"slow", "medium"} {
		b.Run(saved, func(b *testing.B) {
			a := startApplication(b, 1, 1500)
			var alone, beside, ratios []float64
			var served int64
			for round := range rounds * b.N {
				alone = append(alone, a.cheapP99())
				stop := a.flood(saved)
				beside = append(beside, a.cheapP99())
				served += stop()
				ratios = append(ratios, beside[round]/alone[round])
			}
			b.Logf("the ratios are %.1f; %d %s screens were served", ratios, served, saved)
			b.ReportMetric(median(alone), "alone-p99-ms")
			b.ReportMetric(median(beside), "beside-p99-ms")
			ratio := median(ratios)
			if ratio > aim {
				b.Logf("the ratio of %.1f MISSES the aim of %.1f", ratio, aim)
			}
			if b.ReportMetric(ratio, "ratio"); ratio > floor {
				b.Errorf("the ratio is %.1f, the floor %d", ratio, floor)
			}
		})
	}
}
