package cli

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/manpages"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/server"
)

// allCommands returns the root of a new command line, followed by all commands below it.
func allCommands() []*cobra.Command {
	all := []*cobra.Command{Root(Streams{}, EtcdCommand(Streams{}, nil), manpages.Command(Streams{}))}
	for i := 0; i < len(all); i++ {
		all = append(all, all[i].Commands()...)
	}
	return all
}

var (
	// exampleCall matches a call of the program in a line of the shell, and captures its arguments.
	exampleCall = regexp.MustCompile(`[ (]kamaitachi ((?:'[^']*'|"[^"]*"|[^|<>#)\n])*)`)
	exampleWord = regexp.MustCompile(`'([^']*)'|"([^"]*)"|(\S+)`)

	// needsMore matches the comment after which the examples of a command do not run on the sample.
	needsMore = regexp.MustCompile(`(?m)^  # (This needs|These need) `)
	// usesMachine matches the commands that use this machine's default ports or its directories.
	usesMachine = regexp.MustCompile(`kamaitachi (node|gateway|etcd|cluster|demo|bench|doctor|completion)\b`)
	// otherServer matches an address other than that of the sample.
	otherServer = regexp.MustCompile(`://|:\d{4}\b|-addr [^$]`)
	// printsRows matches the examples that print the result of a query.
	printsRows = regexp.MustCompile(`^kamaitachi (screen|explain|groups|query|check) `)
	// doubtful matches what a query prints if its result is probably not what was meant.
	doubtful = regexp.MustCompile(`(?m)^(notice|kamaitachi \w+: warning):`)
)

func TestHelpExamplesParse(t *testing.T) {
	for _, page := range allCommands() {
		calls := exampleCall.FindAllStringSubmatch(page.Example, -1)
		if len(calls) == 0 {
			t.Errorf("%s has no example", page.CommandPath())
		}
		for _, call := range calls {
			args := exampleArgs(call[1])
			if _, err := command.Execute(t.Context(), inertRoot(), args, Streams{Out: io.Discard, Err: io.Discard}); err != nil {
				t.Errorf("kamaitachi %s: %v", call[1], err)
			}
		}
	}
}

// exampleArgs splits the arguments of an example as a shell does.
func exampleArgs(text string) (args []string) {
	for _, word := range exampleWord.FindAllStringSubmatch(text, -1) {
		args = append(args, strings.Join(word[1:], ""))
	}
	return args
}

// inertRoot returns a command line that checks commands, flags and arguments, and does nothing.
func inertRoot() *cobra.Command {
	var ignored pflag.FlagSet
	ignored.String("ignored", "", "")
	all := allCommands()
	for _, c := range all {
		c.RunE = func(*cobra.Command, []string) error { return nil }
		for _, name := range []string{"token-file", "ca", "cert", "key", "insecure-skip-verify"} {
			if f := c.Flags().Lookup(name); f != nil {
				f.Value = ignored.Lookup("ignored").Value // parsing them reads files and changes the environment
			}
		}
	}
	return all[0]
}

// TestHelpExamplesRunOnTheSample runs the examples of each command in order, in an empty directory
// and on a copy of the sample.
func TestHelpExamplesRunOnTheSample(t *testing.T) {
	need.Program(t, "bash")
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	env := []string{asProgram + "=1", "PROGRAM=" + self, "PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), raceflag.Env()}
	sample := filepath.Join(t.TempDir(), "data")
	node, err := child.Start(t.Context(), child.Options{Env: env, Err: t.Output()}, self, append(child.NodeArgs(sample), "-sample")...)
	if err != nil {
		t.Fatal(err)
	}
	if err := node.Stop(); err != nil {
		t.Fatal(err)
	}
	_ = os.Remove(filepath.Join(sample, "BALLAST")) // only to copy less
	seen := map[string]bool{}
	for _, page := range allCommands() {
		lines := slices.DeleteFunc(slices.Collect(strings.Lines(needsMore.Split(page.Example, 2)[0])), usesMachine.MatchString)
		if len(lines) == 0 || seen[page.Example] {
			continue
		}
		seen[page.Example] = true
		t.Run(page.CommandPath(), func(t *testing.T) {
			dir, env := t.TempDir(), append(slices.Clip(env), addrVariable+"="+serveCopy(t, sample))
			for _, line := range lines {
				runExample(t, dir, env, strings.TrimSpace(line), page.Example)
			}
		})
	}
}

// serveCopy starts a node on a copy of a data directory, and returns its address.
func serveCopy(t *testing.T, data string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(data)); err != nil {
		t.Fatal(err)
	}
	n, err := server.Open(server.Options{Dir: dir, Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n.Addr().String()
}

// exampleUser does what a user does at a terminal: it confirms, types a password and ends a watch.
const exampleUser = `set -o pipefail
kamaitachi() {
	case $1 in
	delete | subject) "$PROGRAM" "$@" -yes ;;
	user) "$PROGRAM" "$@" <<<'a long password' ;;
	watch) "$PROGRAM" "$@" -events 1 ;;
	check) "$PROGRAM" "$@"; [ $? = 1 ] ;; # real filings have suspicious values
	*) "$PROGRAM" "$@" ;;
	esac
}
`

var libraryFinding = regexp.MustCompile(`(?m)^.* warning: (check \S+): .*$`)

// withoutExplained removes the findings of the checks that a text names.
func withoutExplained(messages, text string) string {
	return libraryFinding.ReplaceAllStringFunc(messages, func(line string) string {
		if strings.Contains(text, "the "+libraryFinding.FindStringSubmatch(line)[1]+" ") {
			return ""
		}
		return line
	})
}

// runExample checks that a line succeeds, and that a query finds something and has no notice.
// A check of the library may warn if the text of the examples explains that.
func runExample(t *testing.T, dir string, env []string, line, examples string) {
	t.Helper()
	script := strings.ReplaceAll(line, "localhost:7080", "$"+addrVariable)
	if otherServer.MatchString(script) {
		t.Fatalf("%s\nnames another server; move it below a comment that matches %s", line, needsMore)
	}
	var out, errs bytes.Buffer
	shell := exec.CommandContext(t.Context(), "bash", "-c", exampleUser+script)
	shell.Dir, shell.Env, shell.Stdout, shell.Stderr = dir, env, &out, &errs
	err := shell.Run()
	t.Logf("%s\n%.500s\n%s", line, &out, &errs)
	switch {
	case err != nil:
		t.Errorf("%s: %v", line, err)
	case doubtful.MatchString(withoutExplained(errs.String(), examples)):
		t.Errorf("%s: prints a notice or a warning", line)
	case printsRows.MatchString(line) && strings.Count(out.String(), "\n") < 2:
		t.Errorf("%s: finds nothing", line)
	}
}
