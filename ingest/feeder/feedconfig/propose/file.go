package propose

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replication"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// file is the text of a proposal. Only statements for the source are indented by three spaces after
// their semicolon, because scripts extract and run such lines.
type file struct {
	db       *sqldb.Database
	advice   *replication.Advice
	choice   string   // how the table of subjects was chosen
	links    []string // about references without foreign keys
	sections []*section
	omitted  []string
	market   market
	flags    []string // by which the printed commands reach the cluster
}

var notInSlot = regexp.MustCompile(`[^a-z0-9]+`)

func sourceName(db *sqldb.Database) string {
	address, _, _ := strings.Cut(db.String(), "?")
	return fmt.Sprintf("%.40s", cmp.Or(notInSlot.ReplaceAllString(strings.ToLower(address[strings.LastIndexByte(address, '/')+1:]), "_"), "db"))
}

// oneLine keeps a name from adding a line, or from controlling a terminal.
func oneLine(text string) string { return strings.ReplaceAll(termtext.Escape(text), "\n", `\n`) }

func comment(text string) string { return "; " + strings.TrimSpace(text) }

func (f *file) write(out, notes io.Writer) error {
	lines, enabled := f.head(), 0
	for _, s := range f.sections {
		lines = append(append(lines, ""), s.lines()...)
		if s.enabled() {
			enabled++
		}
	}
	for _, sentence := range f.omitted {
		lines = append(lines, "", comment(checkMark+sentence))
	}
	library := f.command("catalog library all -apply")
	lines = append(lines, "", comment(nextStep), comment(library))
	var text strings.Builder
	for _, line := range lines {
		text.WriteString(oneLine(line) + "\n")
	}
	if _, err := io.WriteString(out, text.String()); err != nil {
		return err
	}
	fmt.Fprintf(notes, "feeds: %d; places marked CHECK: %d; statements to run at the source first: %d; sections commented out: %d\n", enabled,
		strings.Count(text.String(), checkMark), len(f.advice.Statements), len(f.sections)-enabled)
	if f.choice != "" {
		fmt.Fprintln(notes, oneLine(f.choice))
	}
	if open := strings.Count(text.String(), comment(questionMark)); open > 0 {
		fmt.Fprintf(notes, "Questions to answer in the file before the feeder runs: %d. Search for QUESTION.\n", open)
	}
	fmt.Fprintf(notes, "%s\n  %s\n", nextStep, oneLine(library))
	return nil
}

const nextStep = "Once the feeds have copied their tables, define P/E, returns and other figures:"

// command returns a command line of the program that reaches the user's cluster.
func (f *file) command(arguments string) string {
	words := []string{"kamaitachi", arguments}
	for _, flag := range f.flags {
		words = append(words, shellword.Quote(flag))
	}
	return strings.Join(words, " ")
}

func (f *file) head() []string {
	lines := []string{comment(f.command("feed -config THIS-FILE")), "; Review it, and start with -dry-run. docs/reference/feeds.md#keys lists the keys."}
	if f.choice != "" {
		lines = append(lines, comment(f.choice))
	}
	for _, sentence := range f.links {
		lines = append(lines, comment(sentence))
	}
	if len(f.advice.Statements) > 0 {
		lines = append(lines, ";", "; First run at the source, as a superuser or the owner:")
	}
	for _, statement := range f.advice.Statements {
		lines = append(lines, ";   "+statement)
	}
	lines = append(lines, "", "[source "+sourceName(f.db)+"]", setting{key: "url", value: f.db.String()}.String())
	if f.advice.Obstacle != "" {
		lines = append(lines, comment(checkMark+f.advice.Obstacle))
	}
	polls := !f.db.IsPostgres() || f.advice.Obstacle != ""
	// MySQL is polled without the key poll, which would make each pause of poll-load count as lag.
	if f.advice.Obstacle != "" {
		lines = append(lines, "poll = "+pollInterval)
	} else if f.advice.NamesSlot {
		lines = append(lines, feedconfig.Line("slot", slotPrefix+sourceName(f.db), "and publication; each cluster needs its own"))
	}
	if polls || slices.ContainsFunc(f.sections, func(s *section) bool { return !s.replicates() }) {
		lines = append(lines, feedconfig.Line("poll-load", "10%", "polls keep the source busy for at most this share of the time"))
	}
	if !polls && slices.ContainsFunc(f.sections, func(s *section) bool { return !s.isPlain() }) {
		lines = append(lines, comment("A section with a query is not replicated. It is polled every "+pollInterval+", unless it has the key poll."))
	}
	return append(lines, f.market.lines()...)
}

// String returns the text of a setting, which has several lines if it is a query.
func (s setting) String() string {
	if !strings.HasSuffix(s.key, "query") {
		s.value = oneLine(s.value)
	}
	return feedconfig.Line(s.key, s.value, s.comment)
}

// lines returns the text of a section. If it is commented out, only its question is marked.
func (s *section) lines() (lines []string) {
	prefix, mark, asks := "", checkMark, questionMark
	if !s.enabled() {
		prefix, mark, asks = "; ", "", ""
		lines = append(lines, comment(checkMark+s.question))
	}
	for _, note := range s.notes {
		lines = append(lines, comment(strings.Replace(note, checkMark, mark, 1)))
	}
	for _, line := range s.preview {
		lines = append(lines, comment(line))
	}
	lines = append(lines, prefix+"[feed "+s.name+"]")
	for _, k := range s.keys() {
		if k.value == "" {
			continue
		}
		for _, line := range k.above {
			lines = append(lines, comment(strings.Replace(line, questionMark, asks, 1)))
		}
		k.comment = strings.Replace(k.comment, checkMark, mark, 1)
		for line := range strings.SplitSeq(k.String(), "\n") {
			lines = append(lines, prefix+line)
		}
	}
	return lines
}
