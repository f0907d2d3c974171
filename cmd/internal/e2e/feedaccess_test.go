package e2e_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestFeedsShowOnlyWhatTheUserMayRead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	users, peer := filepath.Join(dir, "users"), filepath.Join(dir, "gateway.token")
	const all = "cursor-attrs cursor-one cursor-two error-attrs error-one error-two source-attrs source-one source-two"
	sees := map[string]string{
		"-role read,write,admin": all, "-role monitor": "", "-role admin": "", "-role write -tables one": "cursor-one",
		"-role read,monitor -tables one": "cursor-one error-one source-one", "-role read -tables 8": "cursor-two error-two source-two",
	}
	tokens := map[string]string{}
	for flags := range sees {
		name := "user" + string(rune('a'+len(tokens)))
		tokens[flags] = strings.TrimSpace(must(t, strings.Fields("user add -token "+flags+" "+users+" "+name)...))
	}
	must(t, "user", "add", "-role", "peer", "-token-file", peer, users, "gateway")
	guard := []string{"-set", "auth.users_file=" + users, "-set", "auth.token_file=" + peer}
	node := start(t, filepath.Join(dir, "node"), guard...)
	address := func(p *process, flags string) string { return "kama://" + tokens[flags] + "@" + p.addrs["native"] }
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{address(node, "-role read,write,admin")}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "one", Number: 7}, {Name: "two", Number: 8}}}); err != nil {
		t.Fatal(err)
	}
	for name, table := range map[string]string{"one": "one", "two": "two", "attrs": ""} {
		if _, err := c.Feed(t.Context(), &protocol.FeedWrite{Name: name, Cursor: "cursor-" + name, Source: "source-" + name,
			Put: protocol.Put{Table: table}, Status: protocol.FeedStatus{Error: "error-" + name, SlotBytes: 424242}}); err != nil {
			t.Fatal(err)
		}
	}
	texts := regexp.MustCompile(`(cursor|error|source)-\w+`)
	for what, p := range map[string]*process{"node": node, "gateway": startGateway(t, []string{node.addrs["native"]}, guard...)} {
		for flags, want := range sees {
			_, web := getAs(t, p.addrs["http"], "/api/v2/feeds", tokens[flags])
			for _, out := range []string{web, must(t, "feed", "status", "-o", "json", "-addr", address(p, flags))} {
				got := texts.FindAllString(out, -1)
				if slices.Sort(got); strings.Join(got, " ") != want || strings.Count(out, "424242") != 3 || strings.Count(out, `"failing"`) != 3 {
					t.Errorf("%s, %s: want %q in %s", what, flags, want, out)
				}
			}
		}
	}
	if _, out, _ := run(t, "status", "-addr", address(node, "-role monitor")); !strings.Contains(out, "feed one: (hidden)") {
		t.Errorf("status: %s", out)
	}
	for flags := range sees { // some of these users may not read the statistics
		out := must(t, "status", "-addr", address(node, flags))
		if !strings.Contains(out, "table two is delayed") || !strings.Contains(out, "skew     relative to") {
			t.Errorf("status of %s lacks the delay or the skew: %s", flags, out)
		}
	}
	// Dropping the record would leave a slot that nothing shows.
	if status, _, errs := run(t, "feed", "drop", "one", "-addr", address(node, "-role write -tables one")); status != 1 ||
		!strings.Contains(errs, "requires the role read") {
		t.Errorf("feed drop: status %d: %s", status, errs)
	}
}
