//go:build unix

package api_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// formerKey is a renamed subject. The user "narrow" may use the tables quotes and filings.
type formerKey struct {
	from, to string
	table    string // that has its only report
}

var (
	// The current keys and the names of forbidden subjects have the word "private".
	forbiddenKeys = []formerKey{{"pe:OLD", "private:new", "deals"}, {"pe:GONE", "private:hidden", "deals"}}
	// The second subject is visible, but has no report in the table that the requests read.
	visibleKeys = []formerKey{{"us:FB", "us:META", "quotes"}, {"us:SHELL", "us:HOLDING", "filings"}}
)

func (r retail) loadFormerKeys() {
	r.write(`POST tables [{"name":"deals","placement":"split","indicators":[{"id":"x"}]},
		{"name":"quotes","cadence":"day","placement":"split","indicators":[{"id":"x"}]},
		{"name":"filings","placement":"split","indicators":[{"id":"x"}],"formulas":[{"id":"daily","expression":"quotes.x"}]}]`)
	for _, table := range []string{"quotes", "filings"} {
		r.write(fmt.Sprintf(`POST rows {"table":%q,"rows":[
			{"subject":"s01","report_date":"2023-12-31","declare_date":"2023-12-31","x":1},
			{"subject":"s01","report_date":"2024-03-31","declare_date":"2024-03-31","x":2}]}`, table))
	}
	for day := 25; day < 31; day++ { // A backtest needs days on which to trade.
		r.write(fmt.Sprintf(`POST rows {"table":"quotes","rows":[{"subject":"s01","report_date":"2024-03-%d","x":2}]}`, day))
	}
	for _, k := range slices.Concat(forbiddenKeys, visibleKeys) {
		r.write(fmt.Sprintf(`POST rows {"table":%q,"rows":[{"subject":%q,"report_date":"2024-03-31","declare_date":"2024-03-31","x":3}]}`,
			k.table, k.from))
		r.write(fmt.Sprintf(`POST subjects [{"subject":%q,"name":%q,"topics":["all"],"tags":{"sector":["a"]}}]`, k.from, k.to))
		r.write(fmt.Sprintf(`POST subjects [{"subject":%q,"effective":"2024-02-01","tags":{"sector":["b"]}}]`, k.from))
		r.write(fmt.Sprintf(`POST subjects/rename {"from":%q,"to":%q}`, k.from, k.to))
	}
	r.write(`POST subjects [{"subject":"private:hidden","tags":{"hidden,by":["feed"]}}]`)
	r.write(`POST tables [{"name":"quotes","screens":[{"name":"quoted","columns":["x"]},
		{"name":"listed","universe":{"subjects":["pe:OLD","pe:GONE","s01"]},"columns":["x"]},
		{"name":"peer","columns":[{"as":"k","of":"of($peer, if(filings.x > 0, subject, subject))"}],"params":{"peer":"s01"}}]}]`)
}

func TestAFormerKeyRevealsNoForbiddenSubject(t *testing.T) {
	r, g := startRetail(t, func(*clustertest.Cluster) {})
	r.loadFormerKeys()
	narrow := auth.NewUser{Name: "narrow", Roles: protocol.RoleRead | protocol.RoleWrite, Tables: []string{"quotes", "filings"}}
	token, err := auth.Add(filepath.Join(r.cluster.Dir, "users"), narrow)
	check(t, err)
	nodes := r.cluster.Nodes
	for name, front := range map[string]struct{ http, native string }{
		"node 1": {nodes[0].HTTP, nodes[0].Native}, "node 2": {nodes[1].HTTP, nodes[1].Native}, "gateway": {g.HTTP, g.Native},
	} {
		t.Run(name, func(t *testing.T) {
			r := r
			r.T, r.address = t, front.http
			restricted := web{t, front.http, token}
			r.cluster.Within("the user is known", func() bool { return restricted.send("GET whoami").StatusCode == 200 })
			r.checkFormerKeysOverHTTP(restricted)
			r.checkFormerKeysOfEndUsers()
			r.checkFormerKeysNatively(connect(t, front.native, r.token), connect(t, front.native, token))
		})
	}
}

// formerKeyRequests have KEY in the place of a former key. status is that of a restricted user who
// asks for a forbidden subject. If names is set, a user who may see the subject gets its current
// key, although the table lacks it.
var formerKeyRequests = []struct {
	request string
	status  int
	names   bool
}{
	{`POST explain {"table":"quotes","subject":"KEY","where":"x > 0"}`, 404, true},
	{`POST explain {"saved":"quoted","subject":"KEY"}`, 404, true},
	{`POST panel {"table":"quotes","columns":[{"as":"key","of":"subject"},"name"],"universe":{"subjects":["KEY","s01"]}}`, 200, true},
	{`POST panel {"table":"quotes","columns":[{"as":"key","of":"subject"},"name"],"rows":[{"subject":"KEY","date":"2024-03-31"}]}`, 200, true},
	{`POST rows {"table":"quotes","rows":[{"subject":"KEY","report_date":"2024-03-31","x":1}]}`, 400, true},
	{`POST delete {"what":"reports","table":"quotes","subjects":["KEY"],"dry_run":true}`, 400, true},
	{`POST delete {"what":"reports","table":"quotes","subjects":["KEY"]}`, 400, true},
	{`DELETE /data/v1/delete/KEY?table=quotes`, 400, true},
	{`GET export?table=quotes&subjects=KEY,s01`, 404, true},
	{`GET subjects?tag.alias.former_key=KEY`, 200, true},
	{`GET subjects?q=KEY`, 200, false},
	{`GET values?of=tag.alias.former_key`, 200, false},
	{`GET /data/v1/get/KEY?table=quotes`, 404, false},
	{`GET screens/listed?format=csv`, 200, false},
	{`POST panel {"saved":"listed"}`, 200, false},
	{`POST subjects/rename {"from":"KEY","to":"pe:X","dry_run":true}`, 403, false},
	{`POST subjects [{"subject":"KEY","name":"X"}]`, 403, false},
	{`POST snapshot {"table":"quotes","ids":"x","subjects":"KEY,s01","notices":true}`, 200, false},
	{`POST period {"table":"quotes","ids":"x","subjects":"KEY,s01"}`, 200, false},
	{`POST recent {"table":"quotes","ids":"x","subjects":"KEY,s01"}`, 200, false},
	{`POST selection/snapshot {"table":"quotes","ids":"x","selection":{"id":"sector","topic":"all","subject":"KEY"}}`, 200, false},
	{`POST screen {"table":"quotes","columns":["x"],"universe":{"subjects":["KEY","s01"]},"fresh":"none"}`, 200, false},
	{`POST screen {"table":"quotes","columns":["x"],"universe":{"subjects":["KEY","s01"]},"cursor":true,"limit":1}`, 200, false},
	{`POST screen/dates {"table":"quotes","universe":{"subjects":["KEY","s01"]},"at":["2023","2024"]}`, 200, false},
	{`POST groups {"table":"quotes","by":"name","universe":{"subjects":["KEY","s01"]}}`, 200, false},
	{`POST backtest {"table":"quotes","price":"x","universe":{"subjects":["KEY","s01"]},"at":["2024-03-26","2024-03-28"]}`, 200, false},
	{`POST backtest {"table":"quotes","price":"x","benchmark":"KEY","at":["2024-03-26","2024-03-28"]}`, 404, false},
	{`POST history {"saved":"quoted","subject":"KEY"}`, 404, false},
	{`POST screen {"table":"quotes","columns":["of(\"KEY\", subject)","of(\"KEY\", name)","of(\"KEY\", x)","of(\"KEY\", filings.x)"]}`, 200, false},
	{`POST explain {"table":"quotes","subject":"s01","where":"of(\"KEY\", subject) = \"a\" or of(\"KEY\", x) > 0"}`, 200, false},
	{`POST screen {"table":"quotes","columns":["of(\"KEY\", if(filings.x > 0, subject, subject))"]}`, 403, false},
	{`POST screen {"table":"filings","columns":["of(\"KEY\", if(daily is missing, subject, subject))"]}`, 403, false},
	{`POST screen {"saved":"peer","params":{"peer":"KEY"}}`, 403, false},
	{`POST snapshot {"table":"quotes","ids":"x","where":"of(\"KEY\", filings.x > 0 or subject starts with \"p\")"}`, 403, false},
}

func (r retail) checkFormerKeysOverHTTP(restricted web) {
	for _, c := range formerKeyRequests {
		r.Run(c.request, func(t *testing.T) {
			operator, restricted := web{t, r.address, r.token}, web{t, r.address, restricted.token}
			with := func(k formerKey) string { return strings.ReplaceAll(c.request, "KEY", k.from) }
			for _, k := range forbiddenKeys {
				// The operator asks first, so that its response may be in a cache.
				if c.names {
					operator.wantCurrentKey(with(k), k)
				}
				for range 2 {
					restricted.discreet(c.status, with(k))
				}
			}
			for _, k := range visibleKeys {
				if c.names {
					restricted.wantCurrentKey(with(k), k)
				}
			}
		})
	}
	restricted.want(404, `POST explain {"table":"quotes","subject":"pe:OLD"}`, `"unknown subject \"pe:OLD\""`)
	restricted.want(400, `POST rows {"table":"quotes","rows":[{"subject":"pe:OLD","report_date":"2024-03-31","x":1}]}`, "pe:OLD", "reuse_keys")
	// Only the former key that has found a row is named.
	next := restricted.events(`POST watch {"watches":[{"id":"w","screen":{"table":"quotes","universe":{"subjects":["pe:OLD","us:FB"]}}}]}`)
	next("page", `"renamed":{"us:FB":"us:META"}`, `"total":1`)
}

// wantCurrentKey checks that the headers or the body of a response name the current key.
func (w web) wantCurrentKey(request string, k formerKey) {
	w.Helper()
	response := w.send(request)
	var all strings.Builder
	check(w, response.Write(&all))
	if _, ticker, _ := strings.Cut(k.to, ":"); !strings.Contains(all.String(), ":"+ticker) && !strings.Contains(all.String(), "%3A"+ticker) {
		w.Errorf("%s does not name %s: %s", request, k.to, &all)
	}
}

func (r retail) checkFormerKeysOfEndUsers() {
	ann := r.holder([]string{"quoted", "listed", "peer"}, []string{"quoted"})
	const list = `{"saved":"quoted","universe":{"subjects":["pe:OLD","pe:GONE","us:SHELL","us:FB"]}}`
	ann.rows("POST screen "+list, "us:META", `"renamed":{"us:FB":"us:META"}`)
	ann.events(`POST watch {"watches":[{"id":"w","screen":`+list+`}]}`)("page", `"renamed":{"us:FB":"us:META"}`)
	ann.rows(`POST screen {"saved":"listed"}`, "s01")
	ann.rows("GET subjects?q=pe:OLD", "")
	ann.discreet(404, `POST history {"saved":"quoted","subject":"pe:OLD"}`)
	ann.discreet(403, `POST screen {"saved":"peer","params":{"peer":"pe:OLD"}}`)
}

// nativeFormerKeyCall sends a request with a former key. err is the error of a restricted user who
// asks for a forbidden subject, and names is as in formerKeyRequests.
type nativeFormerKeyCall struct {
	name  string
	err   error
	names bool
	call  func(c *client.Client, key string) (response any, err error)
}

func (r retail) nativeFormerKeyCalls() []nativeFormerKeyCall {
	ctx, day := r.Context(), int64(1711843200) // 2024-03-31
	columns := []protocol.ScreenColumn{{As: "key", Of: "subject"}, {Of: "name"}}
	screenOf := func(key string) *protocol.Screen {
		return &protocol.Screen{Table: "quotes", Subjects: []string{key, "s01"}, Columns: columns, Notices: true}
	}
	panel := func(c *client.Client, q *protocol.Panel) (any, error) {
		var batches []string
		for batch, err := range c.Panel(ctx, q) {
			if err != nil {
				return batches, err
			}
			batches = append(batches, fmt.Sprint(*batch))
		}
		return batches, nil
	}
	return []nativeFormerKeyCall{
		{"explanation", protocol.ErrNotFound, true, func(c *client.Client, key string) (any, error) {
			var e protocol.Explanation
			err := c.Explain(ctx, &protocol.Explain{Screen: protocol.Screen{Table: "quotes"}, Subject: key}, &e)
			return e, err
		}},
		{"panel", nil, true, func(c *client.Client, key string) (any, error) {
			return panel(c, &protocol.Panel{Screen: *screenOf(key)})
		}},
		{"join", nil, true, func(c *client.Client, key string) (any, error) {
			screen := protocol.Screen{Table: "quotes", Columns: columns}
			return panel(c, &protocol.Panel{Screen: screen, RowSubjects: []string{key}, RowTimes: []int64{day}})
		}},
		{"write", protocol.ErrBadRequest, true, func(c *client.Client, key string) (any, error) {
			return c.Put(ctx, &protocol.Put{Table: "quotes", Reports: []protocol.Report{{Subject: key, ReportDate: day, Values: []float64{1}}}})
		}},
		{"delete", protocol.ErrBadRequest, true, func(c *client.Client, key string) (any, error) {
			return c.Delete(ctx, &protocol.Delete{Table: "quotes", Subjects: []string{key}})
		}},
		{"dry run", protocol.ErrBadRequest, true, func(c *client.Client, key string) (any, error) {
			return c.Remove(ctx, &protocol.Remove{Kind: protocol.RemoveReports, Table: "quotes", Subjects: []string{key}, Dry: true})
		}},
		{"rename", protocol.ErrForbidden, false, func(c *client.Client, key string) (any, error) {
			return c.Rename(ctx, &protocol.Rename{From: "s01", To: key, Dry: true})
		}},
		{"cursor", nil, false, func(c *client.Client, key string) (any, error) {
			var page protocol.ScreenResult
			_, err := c.Page(ctx, screenOf(key), "", &page)
			return page, err
		}},
		{"prepared ranking", nil, false, func(c *client.Client, key string) (any, error) {
			p, err := c.Prepare(ctx, &protocol.Snapshot{View: protocol.View{Table: "quotes", IDs: []string{"x"}}, Subjects: []string{key, "s01"}})
			if err != nil {
				return nil, err
			}
			defer p.Close()
			var result protocol.Result
			err = p.Execute(ctx, &protocol.Change{}, &result)
			subjects, _ := json.Marshal(result.Subjects)
			return []any{string(subjects), result.Renamed}, err
		}},
		{"prepared screen", nil, false, func(c *client.Client, key string) (any, error) {
			q := screenOf(key)
			q.Columns = []protocol.ScreenColumn{{Of: `of($peer, subject)`}}
			q.Params = `{"peer":"s01"}`
			p, err := c.PrepareScreen(ctx, q)
			if err != nil {
				return nil, err
			}
			defer p.Close()
			var page protocol.ScreenResult
			err = p.Execute(ctx, &protocol.ScreenChange{Params: protocol.Params(fmt.Sprintf(`{"peer":%q}`, key))}, &page)
			return page, err
		}},
		{"saved screen", protocol.ErrForbidden, false, func(c *client.Client, key string) (any, error) {
			var page protocol.ScreenResult
			err := c.Screen(ctx, &protocol.Screen{Saved: "peer", Params: protocol.Params(fmt.Sprintf(`{"peer":%q}`, key))}, &page)
			return page, err
		}},
	}
}

func (r retail) checkFormerKeysNatively(operator, restricted *client.Client) {
	for _, c := range r.nativeFormerKeyCalls() {
		wantCurrentKey := func(user *client.Client, k formerKey) {
			if all := fmt.Sprint(c.call(user, k.from)); c.names && !strings.Contains(all, k.to) {
				r.Errorf("%s of %s does not name %s: %s", c.name, k.from, k.to, all)
			}
		}
		for _, k := range forbiddenKeys {
			wantCurrentKey(operator, k)
			response, err := c.call(restricted, k.from)
			if all := fmt.Sprint(response, err); !errors.Is(err, c.err) || strings.Contains(all, "private") {
				r.Errorf("%s of %s: %s", c.name, k.from, all)
			}
		}
		for _, k := range visibleKeys {
			wantCurrentKey(restricted, k)
		}
	}
}
