//go:build unix

package manual_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// page is a document whose commands are run.
type page struct {
	path     string // below the root
	commands int    // at least so many are found
	fresh    bool   // everything is stopped and all data are deleted before it
}

// pages are run in this order, in one copy of the source. A page goes on with what the one before
// has left, unless it is fresh.
var pages = []page{
	{"README.md", 4, true},
	{"docs/start/quickstart.md", 14, true}, {"docs/legacy/migration.md", 2, false},
	{"clients/python/README.md", 2, true},

	{"docs/guides/a-shares.zh.md", 14, true},
	{"docs/guides/applications.md", 3, true},
	{"docs/guides/check.md", 3, true},
	{"docs/reference/as-of.md", 1, false},
	{"docs/reference/notices.md", 1, false}, {"docs/reference/watches.md", 1, false}, {"docs/start/concepts.md", 3, false},
	{"docs/guides/command-line.md", 5, true},
	{"docs/guides/deleting.md", 8, true},
	{"docs/reference/keys.md", 5, true},
	{"docs/guides/exporting.md", 8, true},
	{"docs/guides/formulas.md", 18, true},
	{"docs/guides/importing.md", 22, true},
	{"docs/guides/library.md", 9, true},
	{"docs/guides/markets.md", 30, true},
	{"docs/guides/us-stocks.md", 8, true},

	{"docs/reference/dates.md", 5, true},
	{"docs/reference/expressions.md", 2, true},
	{"docs/reference/http-api.md", 3, true}, {"docs/operate/security.md", 4, false},
	{"docs/reference/import-options.md", 22, true},
	{"docs/reference/queries.md", 13, true},

	{"docs/legacy/manual.md", 37, true},
	{"docs/operate/backup.md", 16, true},
	{"docs/operate/cluster.md", 5, true},
	{"docs/operate/recovery.md", 35, true},
	{"docs/operate/sizing.md", 1, true},

	{"docs/internals/spec/backup.md", 15, true},
	{"docs/internals/spec/checks.md", 6, true},
	{"docs/internals/spec/cluster.md", 8, true},
	{"docs/internals/spec/command-line.md", 11, true},
	{"docs/internals/spec/recovery.md", 27, true},
}

// only has some pages run while they are written.
var only = flag.String("page", "", "run the commands of these pages only: docs/start/quickstart.md,docs/guides/command-line.md")

// root is where the paths of pages begin.
const root = "../../../.."

// manualBlock finds each block of commands: how it is to be run, the commands, and what they are
// said to print.
var manualBlock = regexp.MustCompile("(?s)```sh( [^\n]*)?\n(.*?)\n```\n(?:\n```text( each)?\n(.*?)\n```\n)?")

// TestManualWorksAsWritten runs every command of the pages in a fresh copy of the source, in order,
// and compares what is printed: on the very ports that they name where these are free, else on
// others.
func TestManualWorksAsWritten(t *testing.T) {
	c := newCheckout(t)
	if *only != "" {
		c.run(t, "make build")
	} else {
		c.run(t, "make program") // in place of the README's go install, which needs the network
	}
	for _, p := range pages {
		if *only != "" && !slices.Contains(strings.Split(*only, ","), p.path) {
			continue
		}
		began := time.Now()
		if p.fresh {
			c.clear(t)
		}
		if ran := runPage(t, c, filepath.Join(root, p.path)); ran < p.commands {
			t.Errorf("%d commands found in %s", ran, p.path)
		}
		t.Logf("%.0f s: all of %s", time.Since(began).Seconds(), p.path)
	}
}

// runPage runs the commands of a page in order, compares what they print, and returns how many
// there were.
func runPage(t *testing.T, c *checkout, page string) (ran int) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	production := &hosts{c: c}
	defer production.stop(t)
	for _, block := range manualBlock.FindAllStringSubmatch(string(text), -1) {
		how, commands, each, want := strings.TrimSpace(block[1]), manualCommands(block[2]), block[3] != "", block[4]
		if elsewhere(how) {
			continue
		}
		ran += len(commands)
		switch how {
		case "keeps running":
			c.startAll(t, commands)
		case "until Ctrl-C":
			for _, command := range commands {
				c.startAll(t, []string{command})
				c.interrupt(t, command)
			}
		case "after Ctrl-C in each terminal":
			c.interruptAll(t)
			c.runAll(t, commands, each, want)
		case "in kamaitachi shell":
			c.runAll(t, []string{"bin/kamaitachi shell <<'END OF BLOCK'\n" + block[2] + "\nEND OF BLOCK"}, each, want)
		case "under load":
			c.underLoad(t, func() { c.runAll(t, commands, each, want) })
		case "":
			c.runAll(t, commands, each, want)
		default:
			if machinesOf[how] == nil {
				t.Fatalf("no way to run a block of %q", how)
			}
			production.runBlock(t, machinesOf[how], commands, each, want)
		}
	}
	return ran
}

// underLoad does something while the gateway is read over both transports, and holds that no read
// fails.
func (c *checkout) underLoad(t *testing.T, do func()) {
	t.Helper()
	loads := []string{
		"bin/kamaitachi bench -quiet -scenario 3 -conns 4 -rate 200 -duration 10m -addr http://localhost:9000/data",
		"bin/kamaitachi bench -quiet -scenario 3 -conns 4 -rate 200 -duration 10m -addr kama://localhost:9100",
	}
	for _, load := range loads {
		c.start(t, load)
	}
	do()
	for _, load := range loads {
		t.Log(c.interrupt(t, load))
	}
}

// manualCommands returns the commands of a block, those that go over several lines as one.
func manualCommands(block string) (commands []string) {
	for _, line := range strings.Split(block, "\n") {
		if last := len(commands) - 1; last >= 0 && strings.HasSuffix(commands[last], "\\") {
			commands[last] += "\n" + line
			continue
		}
		commands = append(commands, line)
	}
	return commands
}

// runAll runs commands to their end and compares what they print, all together or each alone, with
// want.
func (c *checkout) runAll(t *testing.T, commands []string, each bool, want string) {
	t.Helper()
	var all strings.Builder
	for _, command := range commands {
		out := c.run(t, command)
		if check := manualChecks[command]; check != nil {
			check(t, c, command, out)
		}
		if each {
			compareWithGaps(t, command, c.words(want), out)
		}
		all.WriteString(out)
	}
	if want != "" && !each {
		compareWithGaps(t, commands[0], c.words(want), all.String())
	}
}

// compareWithGaps compares what a command prints with what the manual shows, in which "..." stands
// for anything within a line.
func compareWithGaps(t *testing.T, command, want, got string) {
	t.Helper()
	pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(want)), `\.\.\.`, `.*`)
	if !regexp.MustCompile("^" + pattern + "$").MatchString(strings.TrimSpace(got)) {
		t.Errorf("%s\nprints\n%s\nand the manual says\n%s", command, got, want)
	}
}

// manualChecks are what the manual says in words of what a command prints.
var manualChecks = map[string]func(t *testing.T, c *checkout, command, out string){
	`for i in $(seq 150); do curl -s -o /dev/null -w '%{http_code}\n' http://localhost:8080/health & done; wait  # some 429`: someAreLimited,
	"curl http://localhost:8080/stats": mostAreHits,
	`curl -s http://localhost:8080/stats | grep -oE '"(cache_hit_rate|reply_cache_hits)":[0-9.]+'`: repeatedRequestsHit,
}

// someAreLimited holds that some of the requests are over the rate. A busy machine may take more
// than a second for 150 curls, which is no faster than the rate; then they are run again, and in
// the end the test sends as many itself.
func someAreLimited(t *testing.T, c *checkout, command, out string) {
	for try := range 5 {
		if limited(t, strings.Fields(out)) {
			return
		}
		if try < 3 {
			out = c.run(t, command)
			continue
		}
		out = c.burst(t, "http://localhost:8080/health", 150)
	}
	t.Error("none of 150 requests of /health was over the rate")
}

// limited reports whether some of 150 answers say so, and holds that the others are good.
func limited(t *testing.T, codes []string) bool {
	t.Helper()
	slices.Sort(codes)
	if len(codes) != 150 || codes[0] != "200" || !slices.Contains([]string{"200", "429"}, codes[149]) {
		t.Fatalf("150 requests of /health got %v", codes)
	}
	return codes[149] == "429"
}

var hitRate = regexp.MustCompile(`"cache_hit_rate":([0-9.]+)`)

// mostAreHits holds that a node that was just started finds what it is asked for in memory.
func mostAreHits(t *testing.T, _ *checkout, _, out string) {
	rate := hitRate.FindStringSubmatch(out)
	if rate == nil {
		t.Fatalf("no cache_hit_rate in %s", out)
	}
	if !strings.HasPrefix(rate[1], "99") && rate[1] != "100" {
		t.Errorf("cache_hit_rate is %s right after a start", rate[1])
	}
}

// repeatedRequestsHit checks that the reply cache has answered most of 3,000 repeated requests.
func repeatedRequestsHit(t *testing.T, _ *checkout, _, out string) {
	_, number, _ := strings.Cut(out, `"reply_cache_hits":`)
	if hits, err := strconv.Atoi(strings.TrimSpace(number)); err != nil || hits < 2_500 {
		t.Errorf("after 3,000 repeated requests, the statistics are:\n%s", out)
	}
}

// manualWait bounds each command of the manual: make build compiles every library where nothing has
// been built yet.
const manualWait = 10 * time.Minute
