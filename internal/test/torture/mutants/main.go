// Command mutants breaks the program on purpose and shows that the torture suite notices:
//
//	make torture-mutants                                   # all, with a table of results
//	go run ./internal/test/torture/mutants -only 'vote|tail' # some
//	make simulation-mutants                                # those that the simulation must notice
//
// The sources stay as they are: the go command gets changed copies of some files (-overlay). One
// program has all mutants, and an environment variable says which of them a process is.
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/format"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

var (
	rounds = flag.Int("rounds", 20, "within how many rounds a mutant must be caught")
	seed   = flag.Uint64("seed", 1, "of the rounds")
	only   = flag.String("only", "", "run only mutants whose name this regular expression matches")

	simulation = flag.Bool("simulation", false, "show the mutants to the simulation (internal/test/simulation)")
	minutes    = flag.Float64("minutes", 5, "within how many minutes the simulation must catch a mutant")
)

// variable is the environment variable with the name of the mutant.
const variable = "KILLED_MUTANT"

// helper is the file that each changed package gets.
const helper = `package %s

import "os"

var killedMutant = os.Getenv("` + variable + `")
`

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

func run() error {
	mod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return err
	}
	root := filepath.Dir(strings.TrimSpace(string(mod)))
	suites := map[string]*suite{} // by package
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return err
	}
	missed := 0
	fmt.Println("| mutant | of | shown by | caught in round | by | seconds |\n| --- | --- | --- | --- | --- | --- |")
	for i := range mutants {
		m := &mutants[i]
		if !wanted.MatchString(m.name) || *simulation && !slices.Contains(simulated, m.name) {
			continue
		}
		pkg, _ := m.place()
		if suites[pkg] == nil {
			suites[pkg] = suiteOf(root, pkg)
			if err := suites[pkg].build(root); err != nil {
				return err
			}
		}
		began := time.Now()
		round, judge, said := m.show(suites[pkg])
		if judge == "" {
			missed++
			judge = "**nobody**"
		}
		fmt.Printf("| %s | %s | %s | %d | %s | %.0f |\n", m.name, m.of, m.shownBy(), round, judge, time.Since(began).Seconds())
		fmt.Fprintf(os.Stderr, "   %.*s\n", maxSaid, said)
	}
	if missed > 0 {
		return fmt.Errorf("%d mutants were not caught", missed)
	}
	return nil
}

func (m *mutant) shownBy() string {
	if *simulation {
		return "any"
	}
	if m.test != "" {
		return "`" + m.test + "`"
	}
	return m.fault
}

// suitePackage has TestTorture.
const suitePackage = "internal/test/torture"

// place returns the package of the test that shows a mutant, and the test's name.
func (m *mutant) place() (pkg, test string) {
	if dot := strings.LastIndexByte(m.test, '.'); dot >= 0 && !*simulation {
		return m.test[:dot], m.test[dot+1:]
	}
	return suitePackage, cmp.Or(m.test, "TestTorture")
}

// suite is a program of tests that must notice mutants.
type suite struct {
	program  string                             // that the tests run; "" = none
	only     bool                               // each test is the only judge of its mutant
	commands func(overlay string) [][]string    // that build it, of the go command
	test     func(m *mutant) *exec.Cmd          // runs it until it fails
	round    func(lines [][][]byte, at int) int // returns the round in which line at was said
}

// suiteOf returns the tests of a package, or the simulation if that is wanted.
func suiteOf(root, pkg string) *suite {
	if *simulation {
		return simulationSuite(root)
	}
	program, tests := filepath.Join(root, "bin/test/kamaitachi-mutants"), filepath.Join(root, "bin/test", strings.ReplaceAll(pkg, "/", "-")+".test")
	return &suite{
		program: program,
		only:    pkg != suitePackage,
		commands: func(overlay string) [][]string {
			return [][]string{
				{"build", "-trimpath", "-tags", raceflag.Tags("crashpoints"), "-overlay", overlay, "-o", program, "./cmd/kamaitachi"},
				{"test", "-c", "-trimpath", "-overlay", overlay, "-o", tests, "./" + pkg},
			}
		},
		test: func(m *mutant) *exec.Cmd {
			_, test := m.place()
			args := []string{"-test.run", "^" + test + "$", "-test.v", "-test.timeout", "1h"}
			if pkg == suitePackage {
				args = append(args, "-rounds", fmt.Sprint(*rounds), "-seed", fmt.Sprint(*seed), "-only", m.fault)
			}
			cmd := exec.Command(tests, args...)
			cmd.Dir = filepath.Join(root, pkg)
			return cmd
		},
		round: func(lines [][][]byte, _ int) (n int) {
			for _, l := range lines {
				if bytes.HasPrefix(l[1], []byte("round ")) {
					n++
				}
			}
			return max(n, 1)
		},
	}
}

// seeded matches what a run of the simulation says of its seed.
var seeded = regexp.MustCompile(`^seed (\d+): `)

func simulationSuite(root string) *suite {
	tests := filepath.Join(root, "bin/test/simulation.test")
	return &suite{
		commands: func(overlay string) [][]string {
			return [][]string{{"test", "-c", "-trimpath", "-tags", raceflag.Tags("simulation"), "-ldflags", "-checklinkname=0",
				"-overlay", overlay, "-o", tests, "./internal/test/simulation"}}
		},
		test: func(*mutant) *exec.Cmd {
			return exec.Command(tests, "-test.run", "^TestSimulation$", "-test.v", "-test.timeout", "1h", "-minutes", fmt.Sprint(*minutes),
				"-from", fmt.Sprint(*seed))
		},
		round: func(lines [][][]byte, at int) int {
			for ; at >= 0; at-- {
				if found := seeded.FindSubmatch(lines[at][1]); found != nil {
					n, _ := strconv.ParseUint(string(found[1]), 10, 64) // it is a number
					return int(n-*seed) + 1
				}
			}
			return 1
		},
	}
}

// build builds the suite, with all mutants.
func (s *suite) build(root string) error {
	dir, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	changed, err := mutate(func(name string) ([]byte, error) { return os.ReadFile(filepath.Join(root, name)) })
	if err != nil {
		return err
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for path, text := range changed {
		copied := filepath.Join(dir, strings.ReplaceAll(path, "/", "_"))
		if err := os.WriteFile(copied, text, 0o600); err != nil {
			return err
		}
		overlay.Replace[filepath.Join(root, path)] = copied
	}
	text, err := json.Marshal(overlay)
	if err != nil {
		return err
	}
	list := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(list, text, 0o600); err != nil {
		return err
	}
	for _, args := range s.commands(list) {
		cmd := exec.Command("go", args...)
		cmd.Dir, cmd.Env = root, append(os.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("go %s: %w: %s", strings.Join(args, " "), err, out)
		}
	}
	return nil
}

// maxSaid bounds what is printed of what a test says, in bytes.
const maxSaid = 600

// said finds what a test says, with its file and line.
var said = regexp.MustCompile(`(?m)^\s+\w+\.go:\d+: (.*)$`)

// show runs the suite with a program that is the mutant, until it fails.
func (m *mutant) show(s *suite) (round int, judge, text string) {
	cmd := s.test(m)
	cmd.Env = append(os.Environ(), variable+"="+m.name, clustertest.EnvProgram+"="+s.program)
	out, err := cmd.CombinedOutput()
	var failed *exec.ExitError
	lines := slices.DeleteFunc(said.FindAllSubmatch(out, -1), func(l [][]byte) bool {
		return bytes.Contains(l[1], []byte("client is closed")) // by the end of a test that has failed
	})
	if err == nil {
		return s.round(lines, -1), "", "it passes"
	}
	if !errors.As(err, &failed) {
		return 0, "", err.Error()
	}
	if s.only && len(lines) > 0 {
		return 1, "the test", string(lines[len(lines)-1][1])
	}
	for _, j := range judges {
		says := regexp.MustCompile(j.says)
		for i, l := range lines {
			if says.Match(l[1]) {
				return s.round(lines, i), j.name, string(l[1])
			}
		}
	}
	return s.round(lines, -1), "", "it fails for a reason that no judge has: " + string(out[max(0, len(out)-maxSaid):])
}

var packageName = regexp.MustCompile(`(?m)^package (\w+)`)

// mutate returns the changed files, by path.
func mutate(read func(path string) ([]byte, error)) (map[string][]byte, error) {
	changed := map[string][]byte{}
	for i := range mutants {
		for _, e := range mutants[i].edits {
			text, there := changed[e.file]
			if !there {
				var err error
				if text, err = read(e.file); err != nil {
					return nil, err
				}
			}
			if n := bytes.Count(text, []byte(e.old)); n != 1 {
				return nil, fmt.Errorf("the mutant %q changes a text that %s has %d times, not once:\n%s", mutants[i].name, e.file, n, e.old)
			}
			is := fmt.Sprintf("(killedMutant == %q)", mutants[i].name)
			changed[e.file] = bytes.Replace(text, []byte(e.old), []byte(strings.ReplaceAll(e.new, "mutated()", is)), 1)
		}
	}
	for path, text := range changed {
		if _, err := format.Source(text); err != nil {
			return nil, fmt.Errorf("%s with its mutants: %w", path, err)
		}
	}
	helpers := map[string][]byte{}
	for path, text := range changed {
		name := packageName.FindSubmatch(text)[1]
		helpers[filepath.Join(filepath.Dir(path), "killedmutant.go")] = fmt.Appendf(nil, helper, name)
	}
	maps.Copy(changed, helpers)
	return changed, nil
}
