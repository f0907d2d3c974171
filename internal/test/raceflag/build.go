package raceflag

import (
	"os"
	"os/exec"
	"strings"
)

// Build returns the command go build with args, for a program that a test starts. The program has
// the race detector if the test has it, and is otherwise built without cgo, as it is released.
func Build(args ...string) *exec.Cmd {
	cmd, cgo := exec.Command("go", "build"), "CGO_ENABLED=0"
	if On {
		cmd.Args, cgo = append(cmd.Args, "-race"), "CGO_ENABLED=1"
	}
	cmd.Args, cmd.Env = append(cmd.Args, args...), append(os.Environ(), cgo)
	return cmd
}

// Tags returns the value of -tags for a build with one more tag, which may be empty. The flag
// replaces the tags in GOFLAGS, and without those many libraries would be compiled again.
func Tags(tag string) string {
	inherited := ""
	for flag := range strings.FieldsSeq(os.Getenv("GOFLAGS")) {
		if tags, found := strings.CutPrefix(flag, "-tags="); found {
			inherited = tags
		}
	}
	return strings.Trim(inherited+","+tag, ",")
}

// Env returns the variable that sends a program's race reports to scripts/races.sh. A test that
// starts a program without its own environment must pass it on.
func Env() string { return "GORACE=" + os.Getenv("GORACE") }
