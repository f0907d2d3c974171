//go:build unix

package main

import (
	"path/filepath"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestLiveBecomesDelayedWhileTheNodeIsSilentOrGone(t *testing.T) {
	server := launch(t, "node", "-db", filepath.Join(t.TempDir(), "data"), "-set", "server.port=0", "-set", "server.native_port=0",
		"-set", "log.level=error", "-set", "limits.watch_heartbeat=500ms")
	n := server.ready()
	signal := func(s syscall.Signal) {
		if err := server.cmd.Process.Signal(s); err != nil {
			t.Fatal(err)
		}
	}
	defer server.cmd.Process.Signal(syscall.SIGCONT)
	run(t, "subject,report_date,close\nA,2024-01-02,10\n", "import", "-create", "-table", "px", "-cadence", "day", "-addr", n.native, "-")
	p := browse(t, n.http, screener("table=px&columns=close&live=yes"))
	shows := func(state, pattern string) {
		t.Helper()
		p.until(pattern + `.test(document.querySelector("[data-live=` + state + `]")?.textContent)`)
	}
	shows("live", `/^Live$/`)
	signal(syscall.SIGSTOP)
	shows("delayed", `/^Delayed since .*\d\d:\d\d$/`)
	signal(syscall.SIGCONT)
	shows("live", `/^Live$/`)
	p.until(`!document.querySelector("[data-notice=disconnected]")`)
	p.choose("", "zh")
	shows("live", `/^实时$/`)
	server.stop()
	shows("delayed", `/^自 .*\d\d:\d\d 起延迟$/`)
	p.do(chromedp.Navigate("about:blank"))
	p.said() // the refused connections
}
