package parity

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

// Report has the differences of a comparison, by class.
type Report struct {
	options        Options
	rows, subjects int
	equal          int
	findings       []finding
}

// finding counts the requests of one class.
type finding struct {
	class
	requests int
	example  exchange // the one with the shortest body
}

func (r *Report) add(c class, e *exchange) {
	if c == (class{}) {
		r.equal++
		return
	}
	at := slices.IndexFunc(r.findings, func(f finding) bool { return f.class == c })
	if at < 0 {
		at, r.findings = len(r.findings), append(r.findings, finding{class: c, example: *e})
	}
	f := &r.findings[at]
	f.requests++
	if len(e.request.body()) < len(f.example.request.body()) {
		f.example = *e
	}
}

// Unexpected returns the number of requests whose responses the Parity table does not explain.
func (r *Report) Unexpected() (requests int) {
	for i := range r.findings {
		if r.findings[i].unexpected {
			requests += r.findings[i].requests
		}
	}
	return requests
}

// Print writes the known classes, the unexpected classes and a summary.
func (r *Report) Print(w io.Writer) {
	o := &r.options
	fmt.Fprintf(w, "%s: %d rows of %d subjects; legacy server %s, Kamaitachi %s; seed %d\n", o.Database, r.rows, r.subjects, &o.Legacy, &o.New, o.Seed)
	slices.SortFunc(r.findings, func(a, b finding) int { return strings.Compare(a.name, b.name) })
	for _, unexpected := range []bool{false, true} {
		for i := range r.findings {
			if f := &r.findings[i]; f.unexpected == unexpected {
				f.print(w)
			}
		}
	}
	fmt.Fprintf(w, "\n%d requests: %d equal, %d with a known difference, %d unexpected\n", o.Requests, r.equal, o.Requests-r.equal-r.Unexpected(),
		r.Unexpected())
}

func (f *finding) print(w io.Writer) {
	e, kind := &f.example, "known"
	if f.unexpected {
		kind = "UNEXPECTED"
	}
	fmt.Fprintf(w, "\n%s: %s (%d requests): %s\n  POST %s %s\n", kind, f.name, f.requests, f.text, e.request.path(), e.request.body())
	switch {
	case !e.legacy.asExpected():
		printPair(w, "legacy", e.legacy, "expected", side{text: e.legacy.expected})
	case !e.new.asExpected():
		printPair(w, "expected", side{text: e.new.expected}, "new", e.new)
	default:
		printPair(w, "legacy", e.legacy, "new", e.new)
	}
}

// printPair prints two responses around their first difference.
func printPair(w io.Writer, firstName string, first side, secondName string, second side) {
	same := 0
	for same < min(len(first.text), len(second.text)) && first.text[same] == second.text[same] {
		same++
	}
	fmt.Fprintf(w, "  %-9s %s\n  %-9s %s\n", firstName+":", first.excerpt(same), secondName+":", second.excerpt(same))
}

// excerpt returns the response around a position, and the message of an error.
func (s side) excerpt(at int) string {
	const before, after = 50, 70
	start, end := max(at-before, 0), min(at+after, len(s.text))
	text := strings.ToValidUTF8(s.text[start:end], "")
	if start > 0 {
		text = "..." + text
	}
	if end < len(s.text) {
		text += "..."
	}
	if s.message != "" && s.message != "success" {
		text += fmt.Sprintf(" %.160q", s.message)
	}
	return text
}
