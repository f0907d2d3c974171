package main

import (
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// leave closes the console, about which the browser may only have complained with an expected text.
func (p *page) leave(expected string) {
	p.t.Helper()
	p.do(chromedp.Navigate("about:blank"))
	for _, text := range p.said() {
		if !strings.Contains(text, expected) {
			p.t.Errorf("the browser's console has %s", text)
		}
	}
}

func TestEveryPageRecoversFromAnOutage(t *testing.T) {
	t.Parallel()
	args := []string{"node", "-db", filepath.Join(t.TempDir(), "data"), "-set", "server.native_port=0", "-set", "log.level=error",
		"-set", "ratelimit.default=0", "-set"}
	server := launch(t, append(args, "server.port=0")...)
	n := server.ready()
	address, err := url.Parse(n.http)
	if err != nil {
		t.Fatal(err)
	}
	run(t, "subject,report_date,close\nA,2024-01-02,10\nA,2024-01-03,11\n", "import", "-create", "-table", "px", "-cadence", "day", "-addr", n.native, "-")
	query := link("kind=screen&table=px&columns=close")
	visit := func(hash string) func(*page) { return func(p *page) { p.visit(hash) } }
	cases := []struct {
		first     string
		act       func(*page) // It is called during the outage.
		recovered string
	}{
		{blank, visit("#/catalog"), ".indicators td"},
		{blank, visit("#/data"), "[data-undo]"},
		{blank, visit("#/subject?key=A"), ".statement"},
		{blank, visit(query), "svg.line"},
		{query, func(p *page) { p.click("Run") }, "svg.line"},
		{query, func(p *page) { p.press(".rows .key") }, ".why .parts"},
	}
	var pages []*page
	for _, c := range cases {
		p := browse(t, n.http, c.first)
		p.do(chromedp.WaitVisible(map[string]string{blank: "nav a", query: "svg.line"}[c.first]))
		pages = append(pages, p)
	}
	server.cmd.Process.Kill()
	server.stop()
	for i, c := range cases {
		c.act(pages[i])
		pages[i].says(".trouble", "The server does not answer")
	}
	launch(t, append(args, "server.port="+address.Port())...).ready()
	for i, c := range cases {
		pages[i].do(chromedp.WaitVisible(c.recovered))
		pages[i].says(".trouble", "")
		pages[i].do(chromedp.Navigate("about:blank"))
		pages[i].said() // The browser has seen refused connections, and a node that was starting.
	}
}

func TestARemovedUserIsAskedToSignIn(t *testing.T) {
	t.Parallel()
	users := filepath.Join(t.TempDir(), "users")
	add := func(name, roles string) string {
		return strings.TrimSpace(run(t, "", "user", "add", "-role", roles, "-token", users, name))
	}
	root, watcher, reader := add("root", "read,write,admin"), add("watcher", "read"), add("reader", "read")
	m := market{node: start(t, "auth.users_file="+users), root: root}
	m.run(t, "subject,report_date,close\nA,2024-01-02,10\n", "import", "-create", "-table", "px", "-cadence", "day", "-")
	const expired = "The server no longer accepts your sign-in."

	p := browse(t, m.http, screener("table=px&columns=close&live=yes"))
	p.signIn(watcher)
	p.do(chromedp.WaitVisible("[data-live=live]"))
	run(t, "", "user", "remove", users, "watcher")
	p.says(".sign-in .trouble", expired)

	p.signIn(reader)
	p.visit(link("kind=screen&table=px&columns=close"))
	p.write("[name=where]", "close > 7")
	p.click("Run")
	p.until(`location.hash.includes("where=")`)
	run(t, "", "user", "remove", users, "reader")
	p.until(`(document.querySelector(".query .main")?.click(), document.querySelector(".sign-in") !== null)`)
	p.says(".sign-in .trouble", expired)
	p.signIn(root)
	p.has(all("[name=where]", "value"), "close > 7")
	p.leave("status of 401")
}
