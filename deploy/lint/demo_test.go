package lint

import (
	"bufio"
	"context"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// checkLiveDemo runs `demo -live` of an installed program, and the commands that it prints. The
// demo has an empty directory, no other programs, and the variables of an unrelated cluster.
func checkLiveDemo(t *testing.T, installed string) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	demo := exec.CommandContext(ctx, installed, "demo", "-live")
	demo.Dir, demo.Stderr, demo.SysProcAttr = t.TempDir(), os.Stderr, &syscall.SysProcAttr{Setpgid: true}
	demo.Env = []string{"TMPDIR=" + demo.Dir, "KAMAITACHI_TLS_CA_FILE=absent.pem", "KAMAITACHI_AUTH_USERS_FILE=absent"}
	out, err := demo.StdoutPipe()
	if err == nil {
		err = demo.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var printed string
	for lines := bufio.NewScanner(out); !strings.Contains(printed, "Ctrl-C") && lines.Scan(); {
		printed += lines.Text() + "\n"
	}
	found := regexp.MustCompile(`(?s)FICTIONAL.*Console: (\S+).* (watch [^\n]+).* (screen [^\n]+).* (backtest [^\n]+)`).FindStringSubmatch(printed)
	if found == nil {
		t.Fatalf("the demo printed:\n%s", printed)
	}
	console, err := http.Get(found[1])
	if err != nil {
		t.Fatal(err)
	}
	if console.Body.Close(); console.StatusCode != http.StatusOK {
		t.Errorf("%s: %s", found[1], console.Status)
	}
	for command, want := range map[string]string{found[2] + " -events 2": `"event":"change"`, found[3]: "fictional:", found[4]: "sharpe"} {
		if got := run(t, "sh", "-c", `"$0" `+command, installed); !strings.Contains(strings.ToLower(got), want) {
			t.Errorf("%s does not print %s:\n%s", command, want, got)
		}
	}
	if err := syscall.Kill(-demo.Process.Pid, syscall.SIGINT); err != nil { // Ctrl-C reaches the node too
		t.Fatal(err)
	}
	if err := demo.Wait(); err != nil {
		t.Errorf("after Ctrl-C: %v", err)
	}
	if left, err := os.ReadDir(demo.Dir); err != nil || len(left) > 0 {
		t.Errorf("the demo left %v (%v)", left, err)
	}
}
