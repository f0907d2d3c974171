package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
)

var programFlag = flag.String("program", "", "kamaitachi to test; default: it is built")

// program returns the path of kamaitachi.
var program = sync.OnceValues(func() (string, error) {
	if *programFlag != "" {
		return filepath.Abs(*programFlag)
	}
	path, err := filepath.Abs("../bin/kamaitachi-console-test")
	if err != nil {
		return "", err
	}
	c := exec.Command("go", "build", "-o", path, "./cmd/kamaitachi")
	c.Dir = ".."
	if out, err := c.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return path, nil
})

// run carries out a command of kamaitachi.
func run(t *testing.T, input string, args ...string) string {
	t.Helper()
	return runWith(t, nil, input, args...)
}

// runWith is run with more environment variables.
func runWith(t *testing.T, env []string, input string, args ...string) string {
	t.Helper()
	path, err := program()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command(path, args...)
	c.Env = append(os.Environ(), env...)
	c.Stdin = strings.NewReader(input)
	var said bytes.Buffer
	c.Stderr = &said
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%v: %v: %s", args, err, said.String())
	}
	return string(out)
}

// node is a running node, by its addresses.
type node struct {
	http, native string
	tab          *page // that the subtests of a node share
}

// start starts a node, which ends with the test.
func start(t *testing.T, settings ...string) node {
	t.Helper()
	n, _ := startUntil(t, settings...)
	return n
}

// startUntil starts a node, which ends with the test or when kill is called. A killed node sends no
// further response, while a node that shuts down may still respond with 503.
func startUntil(t *testing.T, settings ...string) (n node, kill func()) {
	t.Helper()
	p := launchNode(t, settings...)
	return p.ready(), func() {
		p.cmd.Process.Kill()
		p.stop()
	}
}

// launchNode starts a node on free ports, and does not wait for it.
func launchNode(t *testing.T, settings ...string) *process {
	t.Helper()
	args := []string{"node", "-db", filepath.Join(t.TempDir(), "data")}
	for _, s := range append(settings, "server.port=0", "server.native_port=0", "log.level=error", "ratelimit.default=0") {
		args = append(args, "-set", s)
	}
	return launch(t, args...)
}

// process is a running command of kamaitachi.
type process struct {
	t    *testing.T
	args []string
	cmd  *exec.Cmd
	out  *bufio.Scanner
	stop func()
}

// launch starts a command, which ends with the test or when stop is called.
func launch(t *testing.T, args ...string) *process {
	t.Helper()
	path, err := program()
	if err != nil {
		t.Fatal(err)
	}
	p := &process{t: t, args: args, cmd: exec.Command(path, append(args, "-until-input-ends")...)}
	p.cmd.Stderr = os.Stderr
	in, err := p.cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p.out = bufio.NewScanner(out)
	p.stop = sync.OnceFunc(func() {
		in.Close()                                                                 // it ends then
		if err := p.cmd.Wait(); err != nil && p.cmd.ProcessState.ExitCode() >= 0 { // < 0: the test killed it
			t.Errorf("%v ends with %v", args, err)
		}
	})
	t.Cleanup(p.stop)
	return p
}

// ready waits until the command says that it answers, and returns where.
func (p *process) ready() (n node) {
	p.t.Helper()
	for p.out.Scan() {
		if addresses, ready := strings.CutPrefix(p.out.Text(), "ready "); ready {
			for pair := range strings.FieldsSeq(addresses) {
				switch name, address, _ := strings.Cut(pair, "="); name {
				case "http":
					n.http = "http://" + address
				case "native":
					n.native = address
				case "etcd":
					n.native = strings.TrimPrefix(address, "http://")
				}
			}
			return n
		}
	}
	p.t.Fatalf("%v did not get ready", p.args)
	return n
}

// page is a tab of a browser. Whatever the browser complains about fails the test.
type page struct {
	t    *testing.T
	ctx  context.Context
	base string

	mu        sync.Mutex
	complains []string
}

var options = append(chromedp.DefaultExecAllocatorOptions[:],
	chromedp.ExecPath("/usr/bin/chromium"), chromedp.NoSandbox, chromedp.Flag("lang", "en-US"), chromedp.WindowSize(1440, 900))

// browser is the one of all tests. end ends it.
var browser, end = func() (context.Context, func()) {
	allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, cancel := chromedp.NewContext(allocator)
	return ctx, func() {
		cancel()
		stop()
	}
}()

// started starts the browser once.
var started = sync.OnceValue(func() error { return chromedp.Do(browser) })

func TestMain(m *testing.M) {
	flag.Parse()
	code := m.Run()
	end()
	os.Exit(code)
}

// browse opens the console of a node at a part of it: "#/cluster". The page shares nothing with
// others, as if it had a browser of its own.
func browse(t *testing.T, base, hash string) *page {
	t.Helper()
	if err := started(); err != nil {
		t.Fatal(err)
	}
	own, err := chromedp.CallBrowser(browser, target.CreateBrowserContext, target.CreateBrowserContextParams{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		params := target.DisposeBrowserContextParams{BrowserContextID: own.BrowserContextID}
		if _, err := chromedp.CallBrowser(browser, target.DisposeBrowserContext, params); err != nil {
			t.Error(err)
		}
	})
	tab, err := chromedp.CallBrowser(browser, target.CreateTarget, target.CreateTargetParams{
		URL: "about:blank", BrowserContextID: own.BrowserContextID, NewWindow: new(true), Width: 1440, Height: 900,
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := chromedp.NewContext(browser, chromedp.WithTargetID(tab.TargetID))
	t.Cleanup(cancel)
	p := &page{t: t, ctx: ctx, base: base}
	// This call attaches to the tab, which closes with ctx.
	if err := chromedp.Listen(ctx, p.hear); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, text := range p.said() {
			t.Errorf("the browser's console has %s", text)
		}
	})
	p.do(command(log.Enable, cdp.Empty{}), command(runtime.Enable, cdp.Empty{}), onEachLoad(keepAnswers),
		chromedp.Navigate(base+"/console/"+hash))
	return p
}

// action is a step in a page that has no result.
type action = chromedp.Action[chromedp.Void]

// command sends a command of the DevTools protocol, and discards its result.
func command[P, R any](c cdp.Command[P, R], params P) action {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, c, params)
		return err
	})
}

// evaluate runs JavaScript, and discards its value.
var evaluate = chromedp.Evaluate[chromedp.Void]

// onEachLoad runs JavaScript in each document that the tab loads later, before its own scripts.
func onEachLoad(script string) action {
	return command(cdppage.AddScriptToEvaluateOnNewDocument, cdppage.AddScriptToEvaluateOnNewDocumentParams{Source: script})
}

// keepAnswers lets a test see what the page was answered: the newest texts by path, as many as
// the pace of an import is reckoned from, with the times when they came.
const keepAnswers = `{
	const ask = window.fetch
	window.answers = {}
	window.fetch = async (...how) => {
		const response = await ask(...how)
		response.clone().text().then(text => {
			const path = new URL(response.url).pathname
			window.answers[path] = [{text, at: Date.now() / 1000}, ...(window.answers[path] || [])].slice(0, 6)
		}, () => {})
		return response
	}
}`

func (p *page) hear(event any) {
	text := ""
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		text = (&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error()
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.ConsoleAPICalledTypeError || e.Type == runtime.ConsoleAPICalledTypeWarning {
			text = fmt.Sprintf("%s: %s", e.Type, e.Args[0].Value)
		}
	case *log.EventEntryAdded:
		if strings.Contains(e.Entry.URL, "/api/v2/") && strings.Contains(e.Entry.Text, "status of 400") {
			return // the page has the server check what is being typed, and shows the result
		}
		if e.Entry.Level == log.EntryLevelError || e.Entry.Level == log.EntryLevelWarning {
			text = fmt.Sprintf("%s %s", e.Entry.Text, e.Entry.URL)
		}
	}
	if text != "" {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.complains = append(p.complains, text)
	}
}

// said returns what the browser complained about, and forgets it.
func (p *page) said() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.complains
	p.complains = nil
	return all
}

// do carries out actions, each of which waits for what it needs.
func (p *page) do(actions ...action) {
	p.t.Helper()
	result(p, chromedp.Steps(actions...))
}

// result runs an action, and returns its result.
func result[T any](p *page, a chromedp.Action[T]) T {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, 30*time.Second)
	defer cancel()
	v, err := chromedp.Run(ctx, a)
	if err != nil {
		text, _ := chromedp.Run(p.ctx, chromedp.Evaluate[string](`document.body.innerText`)) // for the message alone
		p.t.Fatalf("%v; the browser says %q; the page is\n%.1500s", err, p.said(), text)
	}
	return v
}

// until waits until an expression of JavaScript is true.
func (p *page) until(expression string) {
	p.t.Helper()
	p.do(chromedp.Poll[chromedp.Void](expression, chromedp.WithPollingTimeout(20*time.Second)))
}

// becomes waits until an expression of JavaScript has a value, and returns the value that it has at
// last.
func (p *page) becomes(expression, want string) (got string) {
	p.t.Helper()
	for limit := time.Now().Add(20 * time.Second); ; p.do(chromedp.Sleep(20 * time.Millisecond)) {
		if got = value[string](p, expression); got == want || time.Now().After(limit) {
			return got
		}
	}
}

// click clicks the button or link with a text.
func (p *page) click(text string) {
	p.t.Helper()
	p.do(chromedp.Click(fmt.Sprintf(`//button[normalize-space()=%q] | //a[normalize-space()=%q]`, text, text)))
}

// resize sets the size of the window.
func (p *page) resize(width, height int64) {
	p.t.Helper()
	p.do(command(emulation.SetDeviceMetricsOverride,
		emulation.SetDeviceMetricsOverrideParams{Width: width, Height: height, DeviceScaleFactor: 1}))
}

// value returns the value of an expression of JavaScript.
func value[T any](p *page, expression string) T {
	p.t.Helper()
	return result(p, chromedp.Evaluate[T](expression))
}

// ask sends a request to the node and reads its answer.
func ask(t *testing.T, url, body string, answer any) {
	t.Helper()
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(answer); err != nil {
		t.Fatalf("%s %s: %v", url, body, err)
	}
}
