package main

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// write replaces what is in a field.
func (p *page) write(selector, text string) {
	p.t.Helper()
	quoted, err := json.Marshal(text)
	if err != nil {
		p.t.Fatal(err)
	}
	p.do(chromedp.WaitVisible(selector), evaluate(fmt.Sprintf(
		`(() => { const f = document.querySelector(%q); f.value = %s; f.dispatchEvent(new Event("input", {bubbles: true})) })()`, selector, quoted)))
}

func (n node) testText(t *testing.T) {
	p := n.open(t, blank)
	p.forget()
	p.visit("#/explorer")
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
	p.click("Text")
	if got := value[string](p, `document.querySelector("textarea.text").value`); !strings.HasPrefix(got, "query snapshot -topic ") {
		t.Errorf("the text is %q", got)
	}
	for _, c := range []struct{ text, column, marked string }{
		{"screen 'net_profit > 利润 and 1' -topic us_listed", "22", "利"},
		{"screen -columns 'report_date, x = eps_basic + '", "46", " "},
		{"screen 'eps_basic > 1' -topc us_listed", "24", "-"},
		{"query snapshot -topic us_listed -ids assets,nonsense", "45", "n"},
		{"query nothing", "7", "n"},
		{"groups 'net_profit > 0", "8", "'"},
		{"screen -limit many", "15", "m"},
	} {
		p.write("textarea.text", c.text)
		shown := `[document.querySelector("[data-figure=column]")?.textContent, document.querySelector("mark")?.textContent].join(" ")`
		if got, want := p.becomes(shown, c.column+" "+c.marked), c.column+" "+c.marked; got != want {
			t.Errorf("%s: column %s is marked, want %s", c.text, got, want)
		}
	}
	p.write("textarea.text", `kamaitachi screen "ttm(eps_basic) > 5" -topic us_listed -columns=eps_basic -at 2017-03-31 -limit 7`)
	p.do(chromedp.Focus("textarea.text"), chromedp.KeyEvent(kb.Enter, chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	p.until(`document.querySelectorAll(".rows tr[data-row]").length === 7`)
	p.click("Form")
	if got := value[string](p, `document.querySelector("textarea").value`); got != "ttm(eps_basic) > 5" {
		t.Errorf("the form has the condition %q", got)
	}
}

// testLines compares the sparklines with the reports that they show.
func (n node) testLines(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=us_listed&fresh=none&ids=assets&field=assets&limit=30&at=2016-03-31"))
	p.do(chromedp.WaitVisible("svg.line"))
	lines := value[map[string]string](p, `Object.fromEntries([...document.querySelectorAll(".rows tr[data-row]")].map(tr => [tr.cells[1].textContent, tr.querySelector("svg.line")?.dataset.values || ""]))`)
	for subject, line := range lines {
		var answer struct {
			Data []struct {
				Data []struct {
					End    string `json:"end_date"`
					Assets json.Number
				}
			}
		}
		ask(t, n.http+"/api/v1/snapshot/recent", fmt.Sprintf(`{"ids":"assets","subjects":%q,"report_type":"quarter","limit":200}`, subject), &answer)
		var values []string
		for _, r := range answer.Data[0].Data {
			if r.End <= "2016-03-31" && len(values) < 12 {
				values = append(values, r.Assets.String())
			}
		}
		slices.Reverse(values)
		if want := strings.Join(values, ","); line != want && len(values) > 1 {
			t.Errorf("the line of %s shows %s, want %s", subject, line, want)
		}
	}
	if len(lines) < 10 {
		t.Errorf("%d lines are in sight", len(lines))
	}
}

func (n node) testKept(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=us_listed&fresh=none&ids=assets&field=assets&limit=3"))
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
	p.write(".kept input", "Three <b>largest</b>")
	p.click("Keep")
	p.fresh(link("kind=ranking&topic=us_listed&fresh=none&ids=assets&field=assets&limit=5"))
	p.until(`document.querySelectorAll(".rows tr[data-row]").length === 5`)
	p.click("Three <b>largest</b>")
	p.until(`document.querySelectorAll(".rows tr[data-row]").length === 3`)
	p.do(chromedp.Click(".kept li button"), chromedp.Reload(), chromedp.WaitVisible(".kept input"))
	if got := value[int](p, `document.querySelectorAll(".kept li").length`); got != 0 {
		t.Errorf("%d queries are there after the last one was deleted", got)
	}
}

// testSaved compares saved files with what the endpoint answers.
func (n node) testSaved(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=us_listed&fresh=none&ids=assets,report_date&field=assets&limit=3"))
	p.do(chromedp.WaitVisible(".rows tr[data-row]"), evaluate(`(() => {
		window.saved = ""
		URL.createObjectURL = blob => { blob.arrayBuffer().then(b => { saved = btoa(String.fromCharCode(...new Uint8Array(b))) }); return "#/explorer" }
		HTMLAnchorElement.prototype.click = function () { window.named = this.download }
	})()`))
	for name, accept := range map[string]string{"csv": "text/csv", "json": "application/json", "arrow": "application/vnd.apache.arrow.stream"} {
		request, err := http.NewRequest(http.MethodPost, n.http+"/api/v2/snapshot", strings.NewReader(`{"topic":"us_listed","fresh":"none","ids":"assets,report_date","field":"assets","limit":3}`))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Accept", accept)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		want, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		p.do(evaluate(`saved = ""; 0`))
		p.click(name)
		p.until(`saved !== ""`)
		got, err := base64.StdEncoding.DecodeString(value[string](p, "saved"))
		if err != nil || !bytes.Equal(got, want) || value[string](p, "named") != "ranking."+name {
			t.Errorf("%s has %d bytes %.80q, want %d %.80q", name, len(got), got, len(want), want)
		}
	}
}

func (n node) testLink(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=us_listed&fresh=none&ids=assets&field=assets&limit=3&at=2016-03-31"))
	p.do(chromedp.WaitVisible(".rows tr[data-row]"), evaluate(`navigator.clipboard.writeText = async text => { window.copied = text }`))
	want := p.shownRows()
	p.click("Copy link")
	p.until("window.copied")
	p.do(chromedp.Navigate(n.http+"/console/"+blank), chromedp.WaitNotPresent(".rows"), chromedp.Navigate(value[string](p, "copied")), chromedp.Reload(),
		chromedp.WaitVisible(".rows tr[data-row]"))
	if got := p.shownRows(); !reflect.DeepEqual(got, want) {
		t.Errorf("the link opens %v, want %v", got, want)
	}
}

// testPhone looks for parts that are wider than the page, at the width of a phone.
func (n node) testPhone(t *testing.T) {
	const width = 390
	for _, language := range []string{"en", "zh"} {
		p := n.open(t, blank)
		p.resize(width, 844)
		for _, hash := range []string{"#/cluster", link("kind=ranking&topic=us_listed&ids=operating_revenue,assets&field=assets&limit=60&at=2016-03-31"),
			link("kind=screen&topic=us_listed&where=ttm(eps_basic) > 5&columns=eps_basic&at=2017-03-31")} {
			p.fresh(hash)
			p.do(chromedp.WaitVisible(".chart .canvas, .rows tr[data-row]"))
			p.choose("", language)
			wide := value[[]string](p, fmt.Sprintf(`document.documentElement.scrollWidth <= %d ? [] : [...document.querySelectorAll("body *")]
				.filter(e => e.getBoundingClientRect().right > %d).map(e => e.outerHTML.slice(0, 80)).slice(0, 5)`, width, width))
			if len(wide) > 0 {
				t.Errorf("%s in %s is wider than a phone: %q", hash, language, wide)
			}
		}
	}
}
