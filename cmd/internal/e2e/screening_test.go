package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/sample/bundled"
	"github.com/kamaitachi/kamaitachi/internal/test/misleading"
)

const screeningDocs = "../../../docs/guides/screens.md"

// workedScreen finds each command with the answer behind it.
var workedScreen = regexp.MustCompile("(?s)```sh\n(kamaitachi (?:screen|groups|explain) [^`]*?)\n```\n\n```text\n(.*?)\n?```\n")

// loadingCommands finds the first block of commands, which loads the data.
var loadingCommands = regexp.MustCompile("(?s)```sh\n(.*?)```")

// TestWorkedScreensGiveTheirAnswers runs the commands of docs/guides/screens.md on a node with the
// sample.
func TestWorkedScreensGiveTheirAnswers(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir(), "-sample")
	work := t.TempDir() // The commands write the files of a market here.
	shell := func(command string) []byte {
		var stderr strings.Builder
		c := exec.Command("sh", "-ec", command)
		c.Dir = work
		c.Stderr, c.Env = &stderr, append(os.Environ(), "KAMAITACHI_ADDR="+node.addrs["native"],
			"PATH="+filepath.Dir(kamaitachi(t))+string(filepath.ListSeparator)+os.Getenv("PATH"))
		out, err := c.Output()
		if err != nil {
			t.Errorf("%s: %v\n%s", command, err, &stderr)
		}
		misleading.Check(t, command, stderr.String())
		return out
	}
	text, err := os.ReadFile(screeningDocs)
	if err != nil {
		t.Fatal(err)
	}
	for _, preset := range bundled.Screens() { // of the console
		shell("kamaitachi screen -saved " + preset.Name)
	}
	shell(loadingCommands.FindStringSubmatch(string(text))[1])
	found := 0
	fresh := workedScreen.ReplaceAllStringFunc(string(text), func(block string) string {
		found++
		part := workedScreen.FindStringSubmatch(block)
		answer := shell(part[1])
		if strings.Count(string(answer), "\n") < 2 {
			t.Errorf("%s selects nothing", part[1])
		}
		if diff := cmp.Diff(part[2]+"\n", string(answer)); diff != "" && !*update {
			t.Errorf("%s: documented -, given +:\n%s", part[1], diff)
		}
		return "```sh\n" + part[1] + "\n```\n\n```text\n" + string(answer) + "```\n"
	})
	if commands := strings.Count(string(text), "```sh"); found < 12 || found != commands-1 {
		t.Errorf("%d questions with answers found in %s, and %d commands", found, screeningDocs, commands)
	}
	if *update {
		if err := os.WriteFile(screeningDocs, []byte(fresh), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
