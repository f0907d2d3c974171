package platform

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func connect(t *testing.T, addr string) *client.Client {
	t.Helper()
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{addr}})
	must(t, err)
	return c
}

// killDuringWrites calls kill while writes are in flight, and returns the acknowledged subjects.
func killDuringWrites(t *testing.T, addr string, kill func()) (acknowledged []string) {
	const writers, enough = 4, 100
	c := connect(t, addr)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var next atomic.Int64
	var running sync.WaitGroup
	written := make(chan string, 100*enough) // writers go on during the kill
	for range writers {
		running.Go(func() {
			for ctx.Err() == nil {
				subject := fmt.Sprint("kill:", next.Add(1))
				report := protocol.Report{Subject: subject, ReportDate: protocol.SecondsPerDay, Values: []float64{1}}
				if _, err := c.Put(ctx, &protocol.Put{Reports: []protocol.Report{report}}); err == nil {
					written <- subject
				}
			}
		})
	}
	go func() {
		running.Wait()
		close(written)
	}()
	for subject := range written {
		acknowledged = append(acknowledged, subject)
		if len(acknowledged) == enough {
			kill()
			cancel()
		}
	}
	if len(acknowledged) < enough {
		t.Fatalf("only %d writes succeeded", len(acknowledged))
	}
	return acknowledged
}

func checkWritten(t *testing.T, addr string, subjects []string) {
	t.Helper()
	c := connect(t, addr)
	defer c.Close()
	for _, subject := range subjects {
		var r protocol.Result
		err := c.Get(t.Context(), &protocol.Get{Subject: subject}, &r, client.Linearizable(), client.Via(addr))
		if err != nil || len(r.Subjects) != 1 {
			t.Fatalf("%s has %d reports of %s, want the acknowledged report; error %v", addr, len(r.Subjects), subject, err)
		}
	}
}

func TestKilledNodeKeepsAcknowledgedWrites(t *testing.T) {
	enter(t)
	node := startNode(t, "db")
	acknowledged := killDuringWrites(t, node.native(), func() { must(t, node.Kill()) })
	checkWritten(t, startNode(t, "db").native(), acknowledged)
}

func TestKilledClusterKeepsAcknowledgedWrites(t *testing.T) {
	enter(t)
	local := configure(t)
	addrs := []string{local("127.0.0.1:7080"), local("127.0.0.1:7081"), local("127.0.0.1:7082")}
	kamaitachi(t, "cluster", "up")
	// A restore makes every node install a snapshot, from which it must recover too.
	rows := loadPrices(t, addrs[0])
	kamaitachi(t, "backup", "-addr", addrs[0], "px.kama")
	kamaitachi(t, "restore", "-force", "-addr", addrs[0], "px.kama")
	acknowledged := killDuringWrites(t, addrs[0], func() {
		for _, name := range nodeNames {
			killMember(t, name)
		}
	})
	for _, addr := range addrs {
		wait.Until(t, "the node has ended", func() bool {
			c, err := net.DialTimeout("tcp", addr, time.Second)
			if err == nil {
				c.Close()
			}
			return err != nil
		})
	}
	contains(t, kamaitachi(t, "cluster", "up"), "master did not shut down cleanly")
	for _, addr := range addrs {
		checkWritten(t, addr, acknowledged)
		wantRows(t, rows, "px", "-addr", addr)
	}
	kamaitachi(t, "cluster", "down")
	kamaitachi(t, "verify", "-db", "data/slave1.db")
}
