//go:build unix

package api_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// grantedScreens has screens of the 30 stocks, whose group is odd or even. Nothing that users must
// not learn about the accounts lacks the word "private".
const grantedScreens = `POST tables [{"name":"private_px","screens":[
{"name":"best","columns":["close","close * private_score"],"sort":[{"of":"close"}],"top_per":{"by":"tag(\"group\")","limit":2}},
{"name":"ranked","columns":[{"as":"place","of":"rank(close)"}],"sort":[{"of":"close"}],"top_per":{"by":"tag(\"group\")","limit":2}},
{"name":"cheap","among":"price < $max","params":{"max":3,"min":100},"where":"close > $min","columns":[{"as":"price","of":"close"}]}]},
{"name":"quotes","screens":[{"name":"delayed","known_at":"at-30d","columns":["last"]}]}]`

// loadGrants adds 120 accounts, whose names are better matches for "stock" than those of the
// stocks, and a table of recent quotes.
func (r retail) loadGrants() {
	r.write(`POST tables [{"name":"accounts","placement":"split","indicators":[{"id":"balance"}]},
		{"name":"quotes","cadence":"day","placement":"split","indicators":[{"id":"last"}]}]`)
	var rows, subjects []string
	for i := range 120 {
		rows = append(rows, fmt.Sprintf(`{"subject":"private:%d","report_date":"2024-03-31","balance":5}`, i))
		subjects = append(subjects, fmt.Sprintf(`{"subject":"private:%d","name":"Stock","status":"private","topics":["clients_private"],
			"tags":{"mail":["private@example.com"],"income_private":["1"]}}`, i))
	}
	for i := 1; i <= 30; i++ {
		subjects = append(subjects, fmt.Sprintf(`{"subject":"s%02d","tags":{"group":["g%d"]}}`, i, i%2))
	}
	r.write(`POST rows {"table":"accounts","rows":[` + strings.Join(rows, ",") + `]}`)
	r.write(`POST subjects [` + strings.Join(subjects, ",") + `]`)
	r.quote("s01", 40, 1.25)
	r.quote("s01", 1, 9.75)
	r.quote("s02", 1, 9.75)
	r.write(grantedScreens)
}

func (r retail) quote(subject string, daysAgo int, price float64) {
	day := time.Now().UTC().AddDate(0, 0, -daysAgo).Format(time.DateOnly)
	r.write(fmt.Sprintf(`POST rows {"table":"quotes","rows":[{"subject":%q,"report_date":%q,"last":%g}]}`, subject, day, price))
}

// holder returns an end user with the given claims.
func (r retail) holder(screens, history []string) web {
	claims := jwt.MapClaims{"sub": fmt.Sprint(r.Name(), screens, history), "aud": "kamaitachi", "exp": time.Now().Add(time.Hour).Unix(),
		"screens": append([]string{}, screens...), "history": history}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(r.secret)
	check(r, err)
	return web{r.T, r.address, token}
}

// rows checks the keys of the stocks in a discreet response, in their order.
func (w web) rows(request, keys string, texts ...string) {
	w.Helper()
	var found []string
	for _, rest := range strings.Split(w.discreet(200, request, texts...).text, `"subject":"`)[1:] {
		key, _, _ := strings.Cut(rest, `"`)
		found = append(found, key)
	}
	if got := strings.Join(found, " "); got != keys {
		w.Errorf("%s: %q, want %q", request, got, keys)
	}
}

func TestUsersSeeOnlyWhatWasGranted(t *testing.T) {
	r, g := startRetail(t, func(*clustertest.Cluster) {})
	r.loadGrants()
	r.want(404, `POST explain {"table":"quotes","subject":"privat:17"}`, "did you mean")
	token, err := auth.Add(filepath.Join(r.cluster.Dir, "users"), auth.NewUser{Name: "narrow", Roles: protocol.RoleRead, Tables: []string{"quotes", "later"}})
	check(t, err)
	for _, address := range []string{r.cluster.Nodes[0].HTTP, r.cluster.Nodes[1].HTTP, g.HTTP} {
		r.cluster.Within("the user is known", func() bool { return web{t, address, token}.send("GET whoami").StatusCode == 200 })
	}
	r.want(400, `POST rows {"table":"quotes","rows":[{"subject":"private:017","report_date":"2024-01-02","last":1}]}`, "differs from another subject")
	r.write(`POST subjects?replace=true [{"subject":"s01","topics":["shown"],"tags":{"private_kind":[]}},{"subject":"s02","topics":[],"tags":{"private_kind":[]}}]`)
	for name, front := range map[string][2]string{"node": {r.cluster.Nodes[0].HTTP, r.cluster.Nodes[0].Native}, "gateway": {g.HTTP, g.Native}} {
		t.Run(name, func(t *testing.T) {
			r := r
			r.T, r.address = t, front[0]
			r.checkDelay()
			r.checkSearch()
			r.checkTopPer()
			r.checkColumnNames()
			r.checkRestrictedUser(web{t, front[0], token})
			r.checkRestrictedClient(front[1], token)
		})
	}
}

func (r retail) checkDelay() {
	ann := r.holder([]string{"delayed"}, []string{"delayed"})
	for range 3 { // until the response is cached
		for _, request := range []string{`POST screen {"saved":"delayed"}`, `POST screen {"saved":"delayed","cursor":true}`, "GET screens/delayed?format=csv",
			`POST history {"saved":"delayed","subject":"s01"}`} {
			if text := ann.discreet(200, request, "1.25").text; strings.Contains(text, "9.75") {
				r.Errorf("%s: %s", request, text)
			}
		}
	}
	ann.discreet(404, `POST history {"saved":"delayed","subject":"s02"}`)
	next := ann.events(`POST watch {"watches":[{"id":"w","screen":{"saved":"delayed"}}]}`)
	next("page", "1.25", `"total":1`)
	r.quote("s01", 0, 7)
	r.quote("s01", 40, 2.5)
	next("change", "2.5")
	r.quote("s01", 40, 1.25)
}

func (r retail) checkSearch() {
	r.holder(nil, nil).rows("GET subjects?q=stock", "")
	r.holder([]string{"", "gone"}, []string{""}).rows("GET subjects?q=stock", "")
	r.holder([]string{"delayed"}, nil).rows("GET subjects?q=stock", "s01")
	r.holder(nil, []string{"cheap"}).rows("GET subjects?q=stock", "s01 s02")
	r.holder([]string{"gone", "delayed", "cheap", "best"}, nil).rows("GET subjects?q=stock&limit=3", "s01 s02 s03")
	r.holder([]string{"best"}, nil).rows("GET subjects?q=s30", "s30")
	r.holder([]string{"plain"}, nil).rows("GET subjects?q=s30", "")
	r.holder([]string{"best"}, nil).rows("GET subjects?q=private", "")
}

func (r retail) checkTopPer() {
	ann := r.holder([]string{"best", "ranked"}, []string{"best"})
	ann.rows(`POST screen {"saved":"best"}`, "s30 s29 s28 s27", `"total":30,"kept":4,"universe":30`)
	ann.rows(`POST screen {"saved":"best","sort":[{"of":"close","order":"asc"}]}`, "s27 s28 s29 s30", `"total":30,"kept":4,"universe":30`)
	ann.rows(`POST screen {"saved":"best","filters":[{"column":"close","max":28}]}`, "s28 s27", `"total":2,"kept":2,"universe":30`)
	ann.rows(`POST screen {"saved":"best","universe":{"subjects":["s01","s28"]},"cursor":true}`, "s28", `"total":1,`)
	ann.rows(`POST screen {"saved":"ranked","universe":{"subjects":["s01","s28"]}}`, "s28", `"place":3`)
	ann.rows("GET screens/best?subjects=s01", "", `"total":0,`)
	ann.discreet(404, `POST history {"saved":"best","subject":"s01"}`)
	ann.discreet(200, `POST history {"saved":"best","subject":"s30"}`)
	r.want(200, `POST screen {"saved":"best","filters":[{"column":"close","max":4}]}`, `"s01"`) // The operator's filter comes first.

	next := ann.events(`POST watch {"watches":[{"id":"w","screen":{"saved":"best","universe":{"subjects":["s01","s27"]}}}]}`)
	next("page", `"s27"`, `"total":1`)
	r.price(3, 99) // The stock is not on the list, but displaces s27.
	next("change", `"total":0`)
	r.price(3, 3)
}

func (r retail) checkColumnNames() {
	ann := r.holder([]string{"best"}, []string{"ranked"})
	ann.discreet(200, `POST screen {"saved":"best","sort":[{"of":"column_2"}],"filters":[{"column":"column_2","min":30}]}`, `"close":30,"column_2":30`)
	ann.discreet(200, "GET screens/best?format=csv&select=column_2", "column_2")
	ann.discreet(200, "GET screens/best?format=arrow", "column_2")
	ann.discreet(400, `POST screen {"saved":"best","select":["close * rivate_score"]}`)
	ann.events(`POST watch {"watches":[{"id":"w","screen":{"saved":"best"}}]}`)("page", "column_2")
	r.want(200, `POST screen {"saved":"best"}`, "close * private_score")
}

func (r retail) checkRestrictedUser(narrow web) {
	narrow.rows("GET subjects", "s01 s02")
	narrow.rows("GET subjects?q=stock", "s01 s02")
	narrow.rows("GET subjects?tag.mail=", "")
	narrow.rows("GET subjects?topic=clients_private", "")
	narrow.discreet(200, "GET values?of=topic", "shown")
	narrow.discreet(200, "GET values?of=tag.mail", `"data":[]`)
	narrow.discreet(200, `POST explain {"table":"quotes","subject":"s02","at":"2020-01-01"}`, "Stock 2")
	for _, key := range []string{"private:17", "private:170"} { // A forbidden subject looks like an unknown one.
		narrow.want(404, fmt.Sprintf(`POST explain {"table":"quotes","subject":%q}`, key), fmt.Sprintf(`"unknown subject \"%s\""`, key))
	}
	// No error or notice suggests a name.
	for request, status := range map[string]int{
		"GET subjects?topic=clients_privat":                                               404,
		`POST explain {"table":"quotes","subject":"privat:17"}`:                           404,
		`POST snapshot {"table":"quotes","ids":"last","topic":"clients_privat"}`:          404,
		`POST screen {"table":"quotes","universe":{"subjects":["17"]}}`:                   200,
		`POST screen {"table":"quotes","where":"of(\"privat:17\", last) > 0"}`:            400,
		`POST screen {"table":"quotes","columns":["tag(\"income_privat\")"]}`:             400,
		`POST panel {"table":"quotes","columns":["name"],"universe":{"subjects":["17"]}}`: 200,
	} {
		narrow.discreet(status, request)
	}
	// Queries of a permitted table return no attribute of a subject that the table lacks.
	for _, request := range []string{
		`POST screen {"table":"quotes","columns":[{"as":"x","of":"of(\"private:17\", if(status = \"private\", 777, 777))"}]}`,
		`POST screen {"table":"quotes","universe":{"subjects":["private:17"]},"columns":["status"]}`,
		`POST snapshot {"table":"quotes","ids":"last","subjects":"private:17"}`,
		`POST period {"table":"quotes","ids":"last","subjects":"private:17"}`,
		`POST recent {"table":"quotes","ids":"last","subjects":"private:17"}`,
		`POST groups {"table":"quotes","by":"status"}`,
	} {
		if text := narrow.want(200, request).text; strings.Contains(text, `"private"`) || strings.Contains(text, ":777") {
			r.Errorf("%s: %s", request, text)
		}
	}
}

func (r retail) checkRestrictedClient(address, token string) {
	c, ctx := connect(r.T, address, token), r.Context()
	var list protocol.SubjectList
	var values protocol.ValueList
	// The request's own list of tables grants nothing.
	check(r, c.Subjects(ctx, &protocol.ListSubjects{Permitted: []string{"accounts"}}, &list),
		c.Values(ctx, &protocol.ListValues{Of: protocol.OfTopics, Permitted: []string{"accounts"}}, &values))
	if len(list.Subjects) != 2 || !slices.Equal(values.Values, []protocol.ValueCount{{Value: "shown", Subjects: 1}}) {
		r.Errorf("%d subjects, and the topics %v", len(list.Subjects), values.Values)
	}
	var keys []string
	for page, err := range c.SubjectPages(ctx, &protocol.ListSubjects{Limit: 1}) {
		check(r, err)
		for _, s := range page.Subjects {
			keys = append(keys, s.Key)
		}
	}
	if !slices.Equal(keys, []string{"s01", "s02"}) {
		r.Errorf("the pages have %q", keys)
	}
	check(r, c.Subjects(ctx, &protocol.ListSubjects{Table: "quotes", MinReports: 2}, &list))
	if err := c.Subjects(ctx, &protocol.ListSubjects{Table: "accounts", MinReports: 1}, &list); !errors.Is(err, protocol.ErrForbidden) {
		r.Errorf("the subjects of a forbidden table: %v", err)
	}
	q := &protocol.Explain{Screen: protocol.Screen{Table: "quotes"}, Subject: "private:17"}
	if err := c.Explain(ctx, q, new(protocol.Explanation)); !errors.Is(err, protocol.ErrNotFound) {
		r.Errorf("the explanation of a forbidden subject: %v", err)
	}
}
