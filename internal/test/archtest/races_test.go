package archtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

// racyProgram has a data race unless its argument is "clean". With "killed" it ends by SIGKILL.
const racyProgram = `package main

import "os"

var shared int

func main() {
	if os.Args[1] == "clean" {
		return
	}
	done := make(chan bool)
	go func() { shared++; close(done) }()
	shared++
	<-done
	if self, _ := os.FindProcess(os.Getpid()); os.Args[1] == "killed" {
		self.Kill()
	}
}
`

// TestRacesOfProgramsAreFound runs scripts/races.sh, through which make race runs tests, on a
// program that is built as the programs of those tests are.
func TestRacesOfProgramsAreFound(t *testing.T) {
	if !raceflag.On {
		t.Skip("needs the race detector")
	}
	need.Program(t, "bash")
	program := filepath.Join(t.TempDir(), "racy")
	if err := os.WriteFile(program+".go", []byte(racyProgram), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := raceflag.Build("-o", program, program+".go").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for tests, want := range map[string]int{
		`"$0" clean`:                    0,
		`"$0" clean; exit 3`:            3,
		`"$0" racy 2>/dev/null; true`:   1,
		`"$0" killed 2>/dev/null; true`: 1,
	} {
		cmd := exec.Command("../../../scripts/races.sh", "bash", "-c", tests, program)
		cmd.Env = append(os.Environ(), "GOMAXPROCS=1") // the detector can miss simultaneous accesses
		out, _ := cmd.CombinedOutput()
		if got := cmd.ProcessState.ExitCode(); got != want || strings.Contains(string(out), "DATA RACE") != (want == 1) {
			t.Errorf("%s: status %d, want %d:\n%s", tests, got, want, out)
		}
	}
}
