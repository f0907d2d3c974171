package compat

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

// recorded is the program of the release that is being recorded. It is linked once.
var recorded struct {
	sync.Mutex
	program string
}

// product returns the path of the kamaitachi program of the tree under test.
func product(t *testing.T) string {
	t.Helper()
	if root := tree(t); *record != "" {
		recorded.Lock()
		defer recorded.Unlock()
		if recorded.program == "" {
			recorded.program = build(t, root, "kamaitachi")[0]
		}
		return recorded.program
	}
	return clustertest.Program(t) // shared with other packages' tests
}

// build builds programs of cmd and returns their paths. The go command links only those that are
// out of date.
func build(t *testing.T, root string, names ...string) (paths []string) {
	t.Helper()
	dir := filepath.Join(root, "bin", "test", t.Name())
	cmd := raceflag.Build("-trimpath", "-ldflags=-w", "-o", dir+string(filepath.Separator))
	cmd.Dir = root
	for _, name := range names {
		cmd.Args = append(cmd.Args, "./cmd/"+name)
		paths = append(paths, filepath.Join(dir, name))
	}
	output(t, cmd)
	return paths
}

// isolated runs a program in an empty directory with only the given environment, so that defaults
// do not depend on the user or the machine.
func isolated(t *testing.T, env []string, program string, args ...string) string {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = t.TempDir(), append([]string{"GOMAXPROCS=2", raceflag.Env()}, env...)
	return output(t, cmd)
}

func TestReleaseCommands(t *testing.T) {
	t.Parallel()
	root := tree(t)
	mains, err := filepath.Glob(filepath.Join(root, "cmd", "*", "main.go"))
	check(t, err)
	var others []string
	for _, path := range mains {
		if name := filepath.Base(filepath.Dir(path)); name != "kamaitachi" {
			others = append(others, name)
		}
	}
	current := facts{}
	for _, program := range append(build(t, root, others...), product(t)) {
		addCommands(t, current, isolated(t, nil, program, "__describe", "-h"))
	}
	for _, release := range releases(t) {
		guard(t, release, "commands", current.String(), lostFacts)
	}
}

// addCommands adds the commands and flags that a program describes.
func addCommands(t *testing.T, f facts, description string) {
	t.Helper()
	for line := range strings.Lines(description) {
		var c struct {
			Command string
			Aliases []string
			Flags   []struct {
				Name, Shorthand, Type, Default, Bare string
				Choices                              []string
			}
		}
		check(t, json.Unmarshal([]byte(line), &c))
		f.add(c.Command)
		for _, alias := range c.Aliases {
			f.add(c.Command, "alias "+alias)
		}
		for _, flag := range c.Flags {
			f.add(c.Command, fmt.Sprintf("-%s %s, default %q", flag.Name, flag.Type, flag.Default))
			if flag.Shorthand != "" {
				f.add(c.Command, fmt.Sprintf("-%s has the shorthand %s", flag.Name, flag.Shorthand))
			}
			if flag.Bare != "" && flag.Type != "bool" {
				f.add(c.Command, fmt.Sprintf("-%s without a value is %q", flag.Name, flag.Bare))
			}
			for _, choice := range flag.Choices {
				f.add(c.Command, fmt.Sprintf("-%s accepts %s", flag.Name, choice))
			}
		}
	}
}

func TestReleaseConfiguration(t *testing.T) {
	t.Parallel()
	program, current := product(t), facts{}
	for _, role := range []string{"node", "gateway"} {
		var env []string
		for _, s := range settings(isolated(t, nil, program, role, "-print-config")) {
			current.add(role, strings.TrimSpace(s.key+" = "+s.value))
			env = append(env, s.variable()+"="+strings.Trim(s.value, `"`))
		}
		// Every key is set to its default, and the program reports the source of each value.
		for _, s := range settings(isolated(t, env, program, role, "-print-config")) {
			if strings.Contains(s.source, s.variable()) {
				current.add("environment of nodes and gateways", s.variable())
			}
		}
	}
	current.add("environment of clients", clientVariables(t, tree(t))...)
	for _, release := range releases(t) {
		guard(t, release, "config", current.String(), lostFacts)
	}
}

// setting is a line of -print-config. Its key is section.name.
type setting struct{ key, value, source string }

func (s setting) variable() string {
	return "KAMAITACHI_" + strings.ToUpper(strings.ReplaceAll(s.key, ".", "_"))
}

var settingLine = regexp.MustCompile(`^(\w+) =(.*); (.*)$`)

func settings(printed string) (all []setting) {
	section := ""
	for line := range strings.Lines(printed) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			section = strings.Trim(line, "[]")
		} else if m := settingLine.FindStringSubmatch(line); m != nil {
			all = append(all, setting{section + "." + m[1], strings.TrimSpace(m[2]), m[3]})
		}
	}
	return all
}

var variableLiteral = regexp.MustCompile(`"(KAMAITACHI_[A-Z_]+)"`)

// clientVariables returns the environment variables that the SDK and the commands name in their
// source. Package conf is skipped: it names them only to ignore them.
func clientVariables(t *testing.T, root string) (names []string) {
	t.Helper()
	for _, path := range sources(t, root) {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") ||
			strings.HasPrefix(path, "conf/") || strings.Contains(path, "internal/test/") {
			continue
		}
		for _, m := range variableLiteral.FindAllStringSubmatch(read(t, filepath.Join(root, path)), -1) {
			names = append(names, m[1])
		}
	}
	return names
}
