//go:build unix

package api_test

import (
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// startWithUsers starts a cluster with the users root, peer and ann, and returns their tokens.
func startWithUsers(t *testing.T, nodes int) (*clustertest.Cluster, map[string]string) {
	c, tokens := clustertest.New(t, clustertest.Options{Nodes: nodes}), map[string]string{}
	for name, rights := range map[string]string{"root": "read,write,admin", "peer": "peer", "ann": "read -tables a,12"} {
		run(t, c.Dir, nil, append([]string{clustertest.Program(t), "user", "add", "users", name, "-token-file", name, "-role"}, strings.Fields(rights)...)...)
		token, err := os.ReadFile(filepath.Join(c.Dir, name))
		check(t, err)
		tokens[name] = strings.TrimSpace(string(token))
	}
	t.Setenv("KAMAITACHI_AUTH_USERS_FILE", filepath.Join(c.Dir, "users"))
	t.Setenv("KAMAITACHI_AUTH_TOKEN_FILE", filepath.Join(c.Dir, "peer"))
	c.StartEtcd()
	c.StartAll()
	for _, n := range c.Nodes {
		c.Within("the node is ready", n.Ready)
	}
	return c, tokens
}

func TestAccessFollowsTheNamedTables(t *testing.T) {
	beforeAndAfterRestart(t, testAccess)
}

func testAccess(t *testing.T, prepare func(*clustertest.Cluster)) {
	c, tokens := startWithUsers(t, 2)
	prepare(c)
	g := withGateway(c)
	root := web{t, g.HTTP, tokens["root"]}
	write := func(request string) {
		index, err := strconv.ParseUint(root.want(200, request).Header.Get("X-Kamaitachi-Applied"), 10, 64)
		for _, n := range c.Nodes {
			check(t, err, connect(t, n.Native, root.token).Catalog(t.Context(), new(protocol.Catalog), client.AtLeast(index)))
		}
	}
	for i, name := range []string{"a", "px", "secret"} {
		write(fmt.Sprintf(`POST tables [{"name":%q,"number":%d,"indicators":[{"id":"v"}]}]`, name, 11+i))
		write(fmt.Sprintf(`POST rows {"table":%q,"rows":[{"subject":"x","report_date":"2024","v":1},{"subject":"y","report_date":"2024","v":2}]}`, name))
	}
	write(`POST tables [{"name":"secret","formulas":[{"id":"hidden1","expression":"v"}],"screens":[{"name":"hidden2"}]},
{"name":"a","formulas":[{"id":"f","expression":"2 * secret.v"},{"id":"sma_20","expression":"v"}],
"screens":[{"name":"hidden3","where":"secret.v > 0"}]}]`)

	for _, front := range [][2]string{{c.Nodes[0].HTTP, c.Nodes[0].Native}, {g.HTTP, g.Native}} {
		write(`POST tables [{"name":"a","screens":[{"name":"mine","where":"px.v > 0","columns":["f"]}]}]`)
		ann, sdk := web{t, front[0], tokens["ann"]}, connect(t, front[1], tokens["ann"])
		var r protocol.ScreenResult
		c.Within("the front knows the numbers", func() bool {
			return sdk.Screen(t.Context(), &protocol.Screen{Table: "11", Where: "px.v < f"}, &r) == nil
		})
		check(t, sdk.Screen(t.Context(), &protocol.Screen{Saved: "mine"}, &r))
		for _, q := range []protocol.Screen{{}, {Table: "13"}, {Table: "a", Among: "`13` . v > 0"}, {Saved: "hidden2", Permitted: []string{"secret"}},
			{Saved: "hidden3"}, {Saved: "mine", Sort: []protocol.ScreenKey{{Of: "secret.v"}}}, {Table: "a", Where: `name = "'" OR secret.v > .5`}} {
			_, paged := sdk.Page(t.Context(), &q, "", &r)
			if err := sdk.Screen(t.Context(), &q, &r); !errors.Is(err, protocol.ErrForbidden) || !errors.Is(paged, protocol.ErrForbidden) {
				t.Errorf("%+v: %v; with a cursor: %v", q, err, paged)
			}
		}
		type shouted struct {
			V float64 `kama:"V"`
		}
		if _, err := client.Fetch[shouted](t.Context(), sdk, &protocol.Screen{Table: "a"}); !errors.Is(err, protocol.ErrUnknownIndicator) {
			t.Errorf("an unknown column: %v", err)
		}
		if rows, err := client.Fetch[struct{ SMA20 float64 }](t.Context(), sdk, &protocol.Screen{Table: "a"}); err != nil || len(rows) != 2 {
			t.Errorf("a field that needs the catalog: %v, %v", rows, err)
		}
		ann.want(200, `POST snapshot {"table":"11","ids":"f","subjects":"x","where":"px.v > 0"}`, `"f":2`)
		ann.want(403, `POST groups {"table":"a","by":"secret.v"}`)
		ann.want(403, `POST backtest {"saved":"mine","price":"secret.v","at":["2023","2024"],"known_at":"at"}`)
		ann.want(403, "GET screens/hidden3")
		ann.want(403, `POST history {"saved":"hidden3","subject":"x"}`)
		ann.want(200, `POST screen {"saved":"mine","filters":[{"column":"f","min":3}],"select":["f"]}`, `"total":1,`, `"f":4`)
		ann.want(400, `POST screen {"saved":"mine","filters":[{"column":"secret.v","min":3}]}`, "not a column")
		ann.want(200, `POST history {"saved":"mine","subject":"x"}`, `"f":2`)
		checkPanelAccess(ann, sdk)
		web{T: t, address: front[0]}.want(401, "GET screens/mine")
		var catalog protocol.Catalog
		check(t, sdk.Catalog(t.Context(), &catalog))
		seen := string(catalog.AppendTo(nil)) + ann.want(200, "GET tables", "mine").text + ann.want(404, "GET screens/hiden2").text +
			ann.want(404, `POST watch {"watches":[{"id":"w","screen":{"saved":"hiden2"}}]}`).text
		if strings.Contains(seen, "hidden") || strings.Contains(ann.want(200, `POST explain {"table":"a","subject":"x","where":"f > px.v"}`).text, "secret") {
			t.Errorf("the user sees too much: %q", seen)
		}

		const page = `POST screen {"saved":"mine","limit":1,"cursor":%s}`
		second := fmt.Sprintf(page, strconv.Quote(ann.want(200, fmt.Sprintf(page, "true")).Next))
		for _, n := range c.Nodes {
			web{t, n.HTTP, ann.token}.want(200, second, `"y"`)
			web{t, n.HTTP, root.token}.want(403, second)
		}
		ann.want(400, strings.Replace(second, "1", "2", 1), "another request")

		next := ann.events(`POST watch {"watches":[{"id":"w","screen":{"saved":"mine"}}]}`)
		next("page", `"total":2`)
		native, stop := iter.Pull2(sdk.Watch(t.Context(), &protocol.Screen{Saved: "mine"}))
		_, err, _ := native()
		check(t, err)
		write(`POST tables [{"name":"a","screens":[{"name":"mine","columns":["secret.v"]}]}]`)
		next("error", `"status":403`)
		if _, err, _ := native(); !errors.Is(err, protocol.ErrForbidden) {
			t.Errorf("the native watch goes on: %v", err)
		}
		stop()
	}
}
