package main

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// manyCompanies is more rows than one response holds.
const manyCompanies = 12_000

// startWithManyCompanies starts a node whose table co has the subjects c:00001 and up. The size of
// each is its number.
func startWithManyCompanies(t *testing.T) node {
	t.Helper()
	var rows strings.Builder
	rows.WriteString("subject,name,report_date,size,change\n")
	for i := 1; i <= manyCompanies; i++ {
		fmt.Fprintf(&rows, "c:%05d,Company %[1]d,2024-01-02,%[1]d,%g\n", i, float64(i-6)/100)
	}
	n := start(t)
	run(t, rows.String(), "import", "-create", "-table", "co", "-cadence", "day", "-addr", n.native, "-")
	return n
}

// largest returns the keys of the subjects from a size down to 1.
func largest(size int) (keys []string) {
	for ; size > 0; size-- {
		keys = append(keys, fmt.Sprintf("c:%05d", size))
	}
	return keys
}

var companyKey = regexp.MustCompile(`c:\d{5}`)

// hasKeys checks that a text names exactly these subjects, in order.
func hasKeys(t *testing.T, what, text string, want []string) {
	t.Helper()
	if got := slices.Compact(companyKey.FindAllString(text, -1)); !slices.Equal(got, want) {
		t.Errorf("%s has %d subjects, want %d: %.300s", what, len(got), len(want), text)
	}
}

func TestExportsOfTheScreener(t *testing.T) {
	t.Parallel()
	n := startWithManyCompanies(t)
	n.tab = browse(t, n.http, blank)
	t.Run("have all matches", n.testAllMatches)
	t.Run("can have only the table's rows", n.testShownRows)
	t.Run("repeat no attribute", n.testNoRepeatedColumns)
	t.Run("are commands that run", n.testCopiedCommands)
	t.Run("follow more rows, which keep the place", n.testMoreRows)
}

// openExport opens a screen of the table co, and its panel Export.
func (n node) openExport(t *testing.T, fields string) *page {
	t.Helper()
	p := n.open(t, screener("table=co&"+fields))
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
	p.click("Export")
	return p
}

// download returns the file that a button of an export saves.
func (p *page) download(form string) []byte {
	p.t.Helper()
	p.do(evaluate(`(() => {
		window.saved = null
		URL.createObjectURL = blob => { blob.bytes().then(bytes => { saved = bytes.toBase64() }); return "#" }
		HTMLAnchorElement.prototype.click = () => {}
	})()`), chromedp.WaitNotPresent(".export :disabled"))
	p.click(form)
	p.until("saved !== null")
	file, err := base64.StdEncoding.DecodeString(value[string](p, "saved"))
	if err != nil {
		p.t.Fatal(err)
	}
	return file
}

// copied returns the query in a language.
func (p *page) copied(language string) string {
	p.t.Helper()
	p.click(language)
	p.do(chromedp.WaitVisible(`.same:not([aria-busy=true]) pre[data-language=` + strings.ToLower(language) + `]`))
	return value[string](p, `document.querySelector(".same pre").textContent`)
}

// runCopied runs the query in a language without a hint of the node's address, and returns its
// output. Python abridges a printed table, so it prints the subjects instead.
func (p *page) runCopied(language string) string {
	p.t.Helper()
	path, err := program()
	if err != nil {
		p.t.Fatal(err)
	}
	text := p.copied(language)
	// The unusable default keeps a command that lacks its address from reaching another node.
	env := append(os.Environ(), "KAMAITACHI_ADDR=none://", "PYTHONPATH=clients/python", "PYTHONDONTWRITEBYTECODE=1")
	c := exec.Command("sh", "-c", "kamaitachi() { "+path+` "$@"; }; `+text)
	switch language {
	case "Python":
		c = exec.Command("python3", "-c", strings.Replace(text, "print(table)", `print(list(table["subject"]))`, 1))
	case "Go":
		source := filepath.Join(p.t.TempDir(), "main.go")
		if err := os.WriteFile(source, []byte(text), 0o600); err != nil {
			p.t.Fatal(err)
		}
		c = exec.Command("go", "run", source)
	}
	var said bytes.Buffer
	c.Dir, c.Env, c.Stderr = "..", env, &said
	out, err := c.Output()
	if err != nil {
		p.t.Errorf("%s: %v: %s\nof %s", language, err, said.String(), text)
	}
	return string(out)
}

// flatField returns the position of a field of the FlatBuffers table to which an offset points, or 0
// if the field is absent.
func flatField(data []byte, offset, field int) int {
	le := binary.LittleEndian
	table := offset + int(le.Uint32(data[offset:]))
	fields := data[table-int(int32(le.Uint32(data[table:]))):]
	if at := 4 + 2*field; at < int(le.Uint16(fields)) && le.Uint16(fields[at:]) != 0 {
		return table + int(le.Uint16(fields[at:]))
	}
	return 0
}

// arrowRows counts the rows of an Arrow stream, which must be one schema, batches and one end.
func arrowRows(t *testing.T, stream []byte) (rows int) {
	t.Helper()
	const (
		typeField, headerField, bodyLengthField = 1, 2, 3
		schema, batch                           = 1, 3
	)
	le := binary.LittleEndian
	for want := byte(schema); le.Uint32(stream[4:]) != 0; want = batch {
		message, length := stream[8:], 8+int(le.Uint32(stream[4:]))
		if got := message[flatField(message, 0, typeField)]; got != want {
			t.Fatalf("a message has the type %d, want %d", got, want)
		}
		if want == batch {
			rows += int(le.Uint64(message[flatField(message, flatField(message, 0, headerField), 0):]))
			length += int(le.Uint64(message[flatField(message, 0, bodyLengthField):]))
		}
		stream = stream[length:]
	}
	if len(stream) != 8 {
		t.Errorf("%d bytes follow the end of the stream", len(stream)-8)
	}
	return rows
}

func (n node) testAllMatches(t *testing.T) {
	for _, count := range []int{285, manyCompanies} {
		p := n.openExport(t, fmt.Sprintf("columns=size&sort=size desc&where=size <= %d", count))
		file := p.download("csv")
		hasKeys(t, "CSV", string(file), largest(count))
		if records, err := csv.NewReader(bytes.NewReader(file)).ReadAll(); err != nil || len(records) != count+1 {
			t.Errorf("CSV has %d lines for %d matches: %v", len(records), count, err)
		}
		file = p.download("json")
		hasKeys(t, "JSON", string(file), largest(count))
		var response struct {
			Total int
			Next  string
		}
		if err := json.Unmarshal(file, &response); err != nil || response.Total != count || response.Next != "" {
			t.Errorf("JSON has %+v for %d matches: %v", response, count, err)
		}
		if rows := arrowRows(t, p.download("arrow")); rows != count {
			t.Errorf("Arrow has %d rows, want %d", rows, count)
		}
		for _, language := range []string{"curl", "CLI", "Python"} {
			hasKeys(t, language, p.runCopied(language), largest(count))
		}
		// Linking takes seconds, so only the loop over pages is run in Go.
		if count == manyCompanies {
			hasKeys(t, "Go", p.runCopied("Go"), largest(count))
		} else if text := p.copied("Go"); !strings.Contains(text, "Limit: protocol.All,") {
			t.Errorf("Go does not ask for all rows: %s", text)
		}
	}
}

func (n node) testShownRows(t *testing.T) {
	p := n.openExport(t, "columns=size&sort=size desc&where=size <= 285&limit=20")
	hasKeys(t, "CSV", string(p.download("csv")), largest(285))
	p.do(chromedp.Click("[name=shown]"))
	p.until(`document.querySelector(".export").textContent.startsWith("Save the top 20 as")`)
	hasKeys(t, "CSV", string(p.download("csv")), largest(285)[:20])
	hasKeys(t, "the command", p.runCopied("CLI"), largest(285)[:20])

	p = n.open(t, link("kind=screen&table=co&columns=size&sort=size desc"))
	hasKeys(t, "the explorer's JSON", string(p.download("json")), largest(manyCompanies))
}

func (n node) testNoRepeatedColumns(t *testing.T) {
	for _, sort := range []string{"name", "subject", "category"} {
		p := n.openExport(t, "columns=size&where=size < 3&sort="+sort+" asc")
		header, _, _ := strings.Cut(string(p.download("csv")), "\n")
		if want := "subject,name,status,listing_date,category,size,report_date"; header != want {
			t.Errorf("sorted by %s, the columns are %s, want %s", sort, header, want)
		}
		if out := p.runCopied("CLI"); strings.Contains(out, "_2") {
			t.Errorf("sorted by %s, the command prints %s", sort, out)
		}
	}
}

func (n node) testCopiedCommands(t *testing.T) {
	var saved struct{}
	ask(t, n.http+"/api/v2/tables", `[{"name":"co","screens":[{"name":"band","where":"size > $low and size < $high",
		"params":{"low":5,"high":9},"known_at":"2024-02-03T10:00:00Z","columns":["size"],"sort":[{"of":"size"}]}]}]`, &saved)
	p := n.open(t, screener("table=co&columns=size"))
	p.press("[data-preset=band]")
	p.says("[data-figure=total]", "3")
	p.press(".chip.where .remove")
	p.says("[data-figure=total]", "8")
	p.click("Export")
	for _, language := range []string{"curl", "CLI", "Python"} {
		hasKeys(t, language, p.runCopied(language), largest(8))
	}
	if text := p.copied("Go"); strings.Contains(text, "low") || !strings.Contains(text, "time.Date(2024, 2, 3, 10, 0, 0, 0, time.UTC)") {
		t.Errorf("Go has the unused parameter, or lacks the time: %s", text)
	}

	p = n.openExport(t, "columns=size&sort=size desc&where=-change > 2%25")
	hasKeys(t, "the command", p.runCopied("CLI"), largest(3))
	pasted := p.copied("CLI")
	p.visit(link("kind=screen&table=co&columns=size&limit=1"))
	p.click("Text")
	p.write("textarea.text", pasted)
	p.click("Run")
	p.has(shownKeys, strings.Join(largest(3), "|"))
}

func (n node) testMoreRows(t *testing.T) {
	for _, live := range []string{"no", "yes"} {
		p := n.open(t, screener("table=co&columns=size&sort=size desc&live="+live))
		p.do(chromedp.WaitVisible(".rows tr[data-row]"), evaluate(`document.querySelector(".rows").scrollTop = 2000`))
		for _, rows := range []int{1000, 10_000} {
			p.click("More rows")
			p.has(all(".rows table", "ariaRowCount"), fmt.Sprint(rows+1))
		}
		p.says(".answer > .bar.dim", "The first 10,000 rows")
		p.click("Export")
		hasKeys(t, "CSV", string(p.download("csv")), largest(manyCompanies))
		p.has(all(".rows", "scrollTop"), "2000")
	}
}
