package main

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// ranking returns the subjects that a ranking has at a moment, by rank.
func (n node) ranking(t *testing.T, at, known string) (subjects []string) {
	t.Helper()
	var answer struct{ Data []entry }
	moment := ""
	if at != "" {
		moment += fmt.Sprintf(`,"timestamp":%q`, at)
	}
	if known != "" {
		moment += fmt.Sprintf(`,"known_at":%q`, known)
	}
	ask(t, n.http+"/kamaitachi/api/data/v1/snapshot", `{"topic":"us_listed","ids":"operating_revenue","field":"operating_revenue","limit":15`+moment+`}`, &answer)
	for _, e := range answer.Data {
		subjects = append(subjects, e.Subject.Subject)
	}
	return subjects
}

// moves returns what the page should say of each subject between two rankings, and of those that
// left.
func moves(was, now []string) (marks, left []string) {
	rank := map[string]int{}
	for i, s := range was {
		rank[s] = i + 1
	}
	for i, s := range now {
		by := rank[s] - i - 1
		switch {
		case rank[s] == 0:
			marks = append(marks, "entered")
		case by > 0:
			marks = append(marks, fmt.Sprintf("▲ %d", by))
		case by < 0:
			marks = append(marks, fmt.Sprintf("▼ %d", -by))
		default:
			marks = append(marks, "")
		}
		delete(rank, s)
	}
	for _, s := range was {
		if rank[s] != 0 {
			left = append(left, s)
		}
	}
	return marks, left
}

// shownMoves gives what the page shows of a move: subjects by rank | their marks | who left.
const shownMoves = `[
	[...document.querySelectorAll(".rows tr[data-row]")].map(tr => tr.cells[2].textContent),
	[...document.querySelectorAll(".rows tr[data-row]")].map(tr => tr.cells[1].textContent),
	[...document.querySelectorAll("[data-left]")].map(b => b.dataset.left),
].map(list => list.join()).join(" | ")`

func (n node) testSlider(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=us_listed&fresh=none&ids=operating_revenue,report_date&field=operating_revenue&limit=15"))
	p.do(chromedp.WaitVisible("input[type=range]"))
	was := n.ranking(t, "", "")
	for _, c := range []struct{ slider, at, known string }{
		{"at", "2016-06-30", ""}, {"at", "2016-03-31", ""}, {"known", "2016-03-31", "2016-04-30"}, {"known", "2016-03-31", "2016-05-31"}, {"at", "2016-06-30", "2016-05-31"}, {"at", "", "2016-05-31"},
	} {
		to := map[string]string{"at": c.at, "known": c.known}[c.slider]
		p.do(evaluate(fmt.Sprintf(`(() => {
			const slider = document.querySelector("input[type=range][name=%s]")
			const days = [], last = +slider.max
			const to = %q
			const first = slider.dataset.first.split("-").map(Number), months = +slider.dataset.months
			slider.value = to === "" ? last : ((+to.slice(0, 4) - first[0]) * 12 + +to.slice(5, 7) - first[1]) / months
			slider.dispatchEvent(new Event("input", {bubbles: true}))
		})()`, c.slider, to)))
		now := n.ranking(t, c.at, c.known)
		marks, left := moves(was, now)
		want := strings.Join([]string{strings.Join(now, ","), strings.Join(marks, ","), strings.Join(left, ",")}, " | ")
		if got := p.becomes(shownMoves, want); got != want {
			t.Errorf("%v: the page shows %s\nwant %s", c, got, want)
		}
		was = now
	}
}

// testExceptions asks for what a screen leaves out by default.
func (n node) testExceptions(t *testing.T) {
	p := n.open(t, link("kind=screen&subjects=us:AAPL&columns=report_date&at=2016-12-31"))
	const shows = `document.querySelector(".rows")?.textContent.includes(%q) === true`
	p.until(fmt.Sprintf(shows, "2016-09-24"))
	p.has(all(".time output", "textContent"), "2016-12-31|2016-12-31")
	p.press("input[name=latest]")
	p.click("Run")
	p.until(fmt.Sprintf(shows, "2016-12-31") + ` && location.hash.includes("known=latest")`)
	p.has(all(".time output", "textContent"), "2016-12-31|now")

	var current, kept struct{ Total int }
	ask(t, n.http+"/api/v2/screen", `{"where":"assets > 2e9 and assets < 4e9"}`, &current)
	ask(t, n.http+"/api/v2/screen", `{"where":"assets > 2e9 and assets < 4e9","fresh":"none"}`, &kept)
	if kept.Total <= current.Total {
		t.Fatalf("%d subjects match with the overdue ones, and %d without", kept.Total, current.Total)
	}
	p.fresh(link("kind=screen&columns=assets&where=assets > 2e9 and assets < 4e9"))
	p.says("[data-figure=total]", strconv.Itoa(current.Total))
	p.press("input[name=none]")
	p.click("Run")
	p.says("[data-figure=total]", strconv.Itoa(kept.Total))
}

// testWhy moves over a new report, and over a restatement that is made for it, and compares what is
// said with what the endpoint explains.
func (n node) testWhy(t *testing.T) {
	var saved struct{ Code int }
	ask(t, n.http+"/data/v1/save?id=finance", `{"id":"us:AAPL","report_type":"quarter","declare_date":"2016-09-15","data":{"1466812800":[null,null,null,null,null,null,500000000000]}}`, &saved)
	if saved.Code != 200 {
		t.Fatalf("the restatement is answered %d", saved.Code)
	}
	for _, c := range []struct{ slider, at, known, thenAt, thenKnown, reason string }{
		{"at", "2016-03-31", "2016-08-31", "2016-06-30", "2016-08-31", "A newer report counts: 2016-06-25 instead of 2016-03-26."},
		{"known", "2016-06-30", "2016-08-31", "2016-06-30", "2016-09-30", "The report was restated: declared 2016-09-15 instead of 2016-07-27."},
	} {
		p := n.open(t, link("kind=ranking&topic=us_listed&fresh=none&ids=operating_revenue,assets&field=operating_revenue&limit=60&at="+c.at+"&known="+c.known))
		p.do(chromedp.WaitVisible("input[type=range]"), chromedp.Focus("input[name="+c.slider+"]"), chromedp.KeyEvent(kb.ArrowRight))
		p.until(`document.querySelector(".rows th:nth-child(2)").textContent === "±"`)
		p.click("us:AAPL")
		p.do(chromedp.WaitVisible(".why .canvas"))
		if got := value[string](p, `document.querySelector("[data-figure=reason]").textContent`); got != c.reason {
			t.Errorf("the reason is %q, want %q", got, c.reason)
		}
		shown := value[[][]string](p, `[...document.querySelectorAll(".why .parts tbody tr")].map(tr => [...tr.cells].map(td => td.title))`)
		for column, moment := range map[int][2]string{1: {c.at, c.known}, 3: {c.thenAt, c.thenKnown}} {
			var explained struct{ Data []struct{ Value json.Number } }
			ask(t, n.http+"/api/v2/explain", fmt.Sprintf(`{"subject":"us:AAPL","columns":["operating_revenue","assets"],"at":%q,"known_at":%q}`, moment[0], moment[1]), &explained)
			for i, part := range explained.Data {
				if v, _ := part.Value.Float64(); len(shown) != 2 || shown[i][column] != map[bool]string{false: strconv.FormatFloat(v, 'f', 0, 64)}[part.Value == ""] {
					t.Errorf("at %v, part %d is %s, shown %q", moment, i, part.Value, shown)
				}
			}
		}
	}
}

// testEntering moves to where a subject enters the universe, or begins to satisfy a condition.
func (n node) testEntering(t *testing.T) {
	var saved struct{ Data struct{ Count int } }
	ask(t, n.http+"/api/v2/subjects", `[{"subject":"us:ORCL","topics":["us_listed","giants"]},{"subject":"us:IBM","topics":["us_listed","giants"],"effective":"2016-05-01"},
		{"subject":"us:CSCO","topics":["us_listed"],"tags":{"industry":["hardware"]}},{"subject":"us:CSCO","topics":["us_listed"],"tags":{"industry":["networks"]},"effective":"2016-05-01"}]`, &saved)
	if saved.Data.Count != 4 {
		t.Fatalf("the topic is answered %+v", saved)
	}
	for _, c := range []struct{ subject, hash, reason string }{
		{"us:IBM", "kind=ranking&topic=giants&ids=assets&field=assets&at=2016-03-31", "It was not in the universe."},
		{"us:MSFT", "kind=screen&topic=us_listed&where=assets > 1.85e11&columns=assets&sort=assets asc&at=2016-03-31&known=latest", "It did not satisfy the condition."},
		{"us:CSCO", `kind=screen&topic=us_listed&where=tag("industry") has "networks" or assets > 3e11&columns=assets&sort=assets asc&at=2016-03-31`,
			`tag("industry"): networks instead of hardware.`},
	} {
		p := n.open(t, link(c.hash))
		p.do(chromedp.WaitVisible("input[name=at]"), chromedp.Focus("input[name=at]"), chromedp.KeyEvent(kb.ArrowRight))
		p.until(`document.querySelector(".rows th:nth-child(2)").textContent === "±"`)
		p.click(c.subject)
		p.do(chromedp.WaitVisible("[data-figure=reason]"))
		if got := value[string](p, `document.querySelector("[data-figure=reason]").textContent`); got != c.reason {
			t.Errorf("%s entered, and the reason is %q, want %q", c.subject, got, c.reason)
		}
	}
}
