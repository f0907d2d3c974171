package e2e_test

import (
	"bytes"
	"fmt"
	"net"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/sys/procfile"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// peakMemory returns the greatest resident memory that a process has had, in bytes.
func peakMemory(t *testing.T, pid int) int64 {
	t.Helper()
	bytes, ok := procfile.Bytes(procfile.Status(pid), "VmHWM")
	switch {
	case runtime.GOOS != "linux":
		t.Skip("only Linux tells how much memory a process has had")
	case !ok:
		t.Fatalf("process %d has ended", pid)
	}
	return bytes
}

// TestClientsThatNeverReadDoNotBreakTheMemoryLimit lets 20 connections ask a node, and then a
// gateway, for hundreds of MB of replies each and read none, over both protocols. Both stay within
// their limits, and go on answering others.
func TestClientsThatNeverReadDoNotBreakTheMemoryLimit(t *testing.T) {
	t.Parallel()
	csv, dir := market(t, 500), t.TempDir()
	must(t, "import", "-db", dir, csv)
	node := start(t, dir, "-set", "memory.limit=700MiB", "-set", "ratelimit.default=0")
	gate := startGateway(t, []string{node.addrs["native"]}, "-set", "memory.limit=400MiB", "-set", "ratelimit.default=0")
	t.Run("node", func(t *testing.T) { neverRead(t, node, 700<<20) })
	t.Run("gateway", func(t *testing.T) { neverRead(t, gate, 400<<20) })
}

func neverRead(t *testing.T, p *process, limit int64) {
	peakMemory(t, p.cmd.Process.Pid)
	sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{p.addrs["native"]}})
	if err != nil {
		t.Fatal(err)
	}
	defer sdk.Close()
	question := &protocol.Recent{View: protocol.View{IDs: []string{"1001", "1002", "1003"}}, Subjects: subjectKeys(t, sdk), Limit: 40}
	for range 20 {
		askAndNeverRead(t, p.addrs["native"], nativeRequests(question, 300))
		askAndNeverRead(t, p.addrs["http"], jsonRequests(question, 300))
	}
	within := time.Now().Add(clustertest.Timeout)
	gaveUp := func() bool {
		_, answer := ask(t, p.addrs["http"], "GET /stats", "")
		return regexp.MustCompile(`"(gateway_)?slow_connections":[1-9]`).MatchString(answer)
	}
	for !gaveUp() {
		if time.Now().After(within) {
			t.Fatal("none of the connections is given up")
		}
		time.Sleep(10 * time.Millisecond)
	}
	var r protocol.Result
	for err := sdk.Recent(t.Context(), question, &r); err != nil; err = sdk.Recent(t.Context(), question, &r) {
		if time.Now().After(within) {
			t.Fatalf("others are not answered: %v", err)
		}
	}
	peak := peakMemory(t, p.cmd.Process.Pid)
	t.Logf("%d MiB of %d", peak>>20, limit>>20)
	if peak > limit/10*11 && !raceflag.On { // the detector's own memory is outside the limit
		t.Errorf("it took %d MiB, its limit is %d", peak>>20, limit>>20)
	}
}

// askAndNeverRead sends requests as long as the node takes them.
func askAndNeverRead(t *testing.T, addr string, requests []byte) {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	go nc.Write(requests) // fails when the node gives the connection up
}

func nativeRequests(q protocol.Query, n int) []byte {
	hello := protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version, Client: "reads nothing"}
	out := protocol.FinishFrame(hello.AppendTo(protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 1, Op: protocol.OpHello})), 0)
	for i := range n {
		start := len(out)
		out = protocol.FinishFrame(q.AppendTo(protocol.BeginRequest(out, &protocol.RequestHeader{ID: uint64(i + 2), Op: q.Op()})), start)
	}
	return out
}

func jsonRequests(q *protocol.Recent, n int) []byte {
	body := fmt.Sprintf(`{"subject_keys":["%s"],"indicator_codes":["%s"],"limit":%d}`, strings.Join(q.Subjects, `","`), strings.Join(q.IDs, `","`), q.Limit)
	return bytes.Repeat(fmt.Appendf(nil, "POST /api/v1/snapshot/recent HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s", len(body), body), n)
}
