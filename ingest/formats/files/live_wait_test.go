package files

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

var tickWords = map[string]string{"subject": "s", "date": "d"}

func tick(subject, date, values string) string {
	return fmt.Sprintf(`{"s":%q,"d":%q,%s}`+"\n", subject, date, values)
}

// send writes the parts with a pause after each, and waits for the end of the import.
func (p *pipedImport) send(t *testing.T, pause time.Duration, parts ...string) {
	t.Helper()
	for _, part := range parts {
		fmt.Fprint(p, part)
		time.Sleep(pause)
	}
	p.Close()
	if err := <-p.done; err != nil {
		t.Fatal(err)
	}
}

// expectWarning checks that there is one warning with a text, or none if that is empty.
func (p *pipedImport) expectWarning(t *testing.T, text string) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.warnings) != min(len(text), 1) || text != "" && !strings.Contains(p.warnings[0], text) {
		t.Errorf("warnings %q, want %q", p.warnings, text)
	}
}

func TestSlowPipeStoresTheSameAsInputThatIsReadWhole(t *testing.T) {
	first, padding := tick("X", "2024", `"a":1`), strings.Repeat(" ", liveSampleBytes+2*headBytes)
	const semicolons = "subject;report_date;a\n"
	for name, c := range map[string]struct {
		words   map[string]string
		warning string
		parts   []string
	}{
		"late key": {tickWords, "", []string{first, tick("Y", "2024", `"a":2`) + tick("Z", "2024", `"b":3`)}},
		"late canonical key": {nil, "", []string{`{"subject":"X","report_date":"2024","a":1}` + "\n",
			`{"subject":"Y","report_date":"2024","b":1}` + "\n"}},
		"needed key":      {tickWords, "-date", []string{`{"s":"W"}` + "\n", `{"s":"V"}` + "\n", first}},
		"long line":       {tickWords, "", []string{first, tick("Y", "2024", padding+`"a":2`)}},
		"long first line": {with(tickWords, "format", "ndjson"), "", []string{tick("Y", "2024", padding+`"a":2`), first}},
		"indented":        {tickWords, "", []string{first, tick("Y", "2024", "\n\"a\":\n2\n"), tick("Z", "2024", `"a":3`)}},
		"title":           {nil, "-subject", []string{"Prices\n", "of today\n", pipeHeader + "X,2024,1\n"}},
		"first date":      {nil, "-date-layout", []string{pipeHeader + "X,03/04/2023,1\n", "Z,31/12/2023,3\n"}},
		"date":            {nil, "-date-layout", []string{pipeHeader + "X,2024,1\n", "Y,03/04/2023,2\n", "Y,03/05/2023,4\n", "Z,31/12/2023,3\n"}},
		"json date":       {tickWords, "-date-layout", []string{tick("Y", "03/04/2023", `"a":2`), tick("Z", "31/12/2023", `"b":3`)}},
		"spread date": {map[string]string{"columns": "subjects", "date": "d", "indicator": "=a"}, "-date-layout",
			[]string{"d,X,Y,Z\n2024,1,,\n", "03/04/2023,2,2,\n", "31/12/2023,,,3\n"}},
		"number":        {nil, "-decimal", []string{semicolons + "X;2024;1\n", "Y;2024;1.234\n", "W;2024;7\n", "Z;2024;2.5\n"}},
		"quoted number": {nil, "-decimal", []string{pipeHeader + "X,2024,1\n", "Y,2024,\"1,234\"\n", "Z,2024,\"2,5\"\n"}},
		"both decimals": {nil, "", []string{semicolons + "X;2024;1,5\n", "Y;2024;2.5\n"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				whole := importPipe(t.Context(), t, c.words, func(o *pipeOptions) { o.source.Live = false })
				whole.send(t, 0, c.parts...)
				slow := importPipe(t.Context(), t, c.words)
				for _, part := range c.parts {
					time.Sleep(time.Minute)
					fmt.Fprint(slow, part)
				}
				time.Sleep(time.Second)
				slow.expectWarning(t, c.warning)
				early := slow.take()
				slow.send(t, 0)
				if len(early) == 0 || slow.take() != nil || !maps.Equal(slow.cells, whole.cells) {
					t.Errorf("stored %v, want %v; before the end: %v", slow.cells, whole.cells, early)
				}
			})
		})
	}
}

func TestAbsentKeyClearsNothingWhateverTheBatches(t *testing.T) {
	for _, pause := range []time.Duration{0, time.Second} {
		synctest.Test(t, func(t *testing.T) {
			p := importPipe(t.Context(), t, tickWords)
			fmt.Fprint(p, tick("W", "2024", `"a":1`))
			time.Sleep(time.Second)
			p.send(t, pause, tick("X", "2024", `"a":2`), tick("Y", "2024", `"a":3,"b":null`), tick("Z", "2024", `"b":4`))
			p.expectWarning(t, "")
			if got := fmt.Sprint(p.cells); got != "map[W.a:1 X.a:2 Y.a:3 Y.b:cleared Z.b:4]" {
				t.Errorf("pauses of %s: %s", pause, got)
			}
		})
	}
}

func TestBacklogIsNeverHeldSilently(t *testing.T) {
	const lines = 1100
	backlog := strings.Repeat(tick("X", "2024", strings.Repeat(" ", 1000)+`"a":1`), lines)
	misspelled := map[string]string{"subject": "s", "date": "dya"}
	synctest.Test(t, func(t *testing.T) {
		p := importPipe(t.Context(), t, tickWords)
		fmt.Fprint(p, tick("X", "2024", `"z":1`)+backlog)
		time.Sleep(time.Second)
		if n := len(p.take()); n != lines {
			t.Errorf("%d rows are written after an unknown key", n)
		}
		p.send(t, 0)

		p = importPipe(t.Context(), t, misspelled)
		go fmt.Fprint(p, backlog)
		if err := <-p.done; !errors.Is(err, dataset.ErrUnknownColumn) {
			t.Errorf("an unknown key in every line: %v", err)
		}

		p = importPipe(t.Context(), t, misspelled, func(o *pipeOptions) { o.source.Create = true })
		fmt.Fprint(p, backlog)
		time.Sleep(time.Second)
		p.expectWarning(t, `"dya"`)
		p.send(t, 0, tick("Y", "2024", `"dya":"2024","a":2`))
		if p.cells["Y.a"] != "2" {
			t.Errorf("stored %v", p.cells)
		}
	})
}

func TestPipeWaitsForTheMeaningOfAColumn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := importPipe(t.Context(), t, nil, func(o *pipeOptions) { o.source.Create = true })
		p.send(t, time.Minute, "subject,report_date,a,Name\nX,2024,1,\n", "Y,2024,2,Acme\n")
		p.expectWarning(t, `"Name"`)
		if got := fmt.Sprint(p.cells); got != "map[X.a:1 Y.a:2]" {
			t.Errorf("stored %s", got)
		}
	})
}
