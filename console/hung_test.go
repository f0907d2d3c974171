//go:build unix

package main

import (
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestTheClusterPageSaysThatItsServerHangs(t *testing.T) {
	t.Parallel()
	server := launchNode(t)
	p := browse(t, server.ready().http, "#/cluster")
	p.says(`[data-figure="Nodes up"]`, "1 of 1")
	signal := func(s syscall.Signal) {
		if err := server.cmd.Process.Signal(s); err != nil {
			t.Error(err)
		}
	}
	signal(syscall.SIGSTOP)
	defer signal(syscall.SIGCONT) // A stopped node could not end with a failed test.
	p.says(".cluster.lost .trouble", "The server does not answer")
	signal(syscall.SIGCONT)
	p.do(chromedp.WaitNotPresent(".cluster.lost"))
}
