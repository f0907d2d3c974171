package clienttest_test

import (
	"bytes"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// shortTry is the Timeouts.Try of these tests.
const shortTry = 20 * time.Millisecond

// ofThree returns a client of three nodes, which answer an operation by handle. session is the only
// one that the node knows.
func ofThree(t *testing.T, op protocol.Op, handle func(session uint64, p *peer, q request)) *client.Client {
	var nodes []*fakeNode
	var members []client.Member
	for i := range 3 {
		n := node(t, func(p *peer, q request) {
			if q.Op == op {
				handle(uint64(i+1), p, q)
			} else {
				reads(i)(p, q)
			}
		})
		nodes, members = append(nodes, n), append(members, client.Member{Addr: n.addr()})
	}
	o := clusterOptions(members)
	o.Timeouts.Try, o.Timeouts.Stall = shortTry, time.Minute
	return whole(t, o, nodes)
}

// restoring returns a client of nodes that take parts of a backup, and leave its end to commit.
func restoring(t *testing.T, commit func(p *peer, q request)) *client.Client {
	return ofThree(t, protocol.OpRestore, func(session uint64, p *peer, q request) {
		var r protocol.Restore
		switch err := r.Decode(q.payload); {
		case err != nil || r.Session != 0 && r.Session != session:
			p.refuse(q, protocol.CodeNotFound, "there is no such restore here")
		case r.Step == protocol.RestoreCommit:
			commit(p, q)
		default:
			p.reply(q, 1, &protocol.RestoreState{Session: session})
		}
	})
}

func TestBackupStaysWithTheNodeThatBeganIt(t *testing.T) {
	const archive = "each byte of this archive is a part"
	c := ofThree(t, protocol.OpBackup, func(session uint64, p *peer, q request) {
		var b protocol.Backup
		if err := b.Decode(q.payload); err != nil || b.Session != 0 && b.Session != session {
			p.refuse(q, protocol.CodeNotFound, "there is no such backup here")
			return
		}
		rest := archive[b.Offset:]
		p.reply(q, 7, &protocol.BackupPart{Session: session, Total: uint64(len(archive)), Data: []byte(rest[:min(1, len(rest))])})
	})
	var got bytes.Buffer
	if applied, err := c.Backup(background(), &got, nil); err != nil || applied != 7 || got.String() != archive {
		t.Errorf("%q at index %d, %v", &got, applied, err)
	}
}

func TestRestoreMayTakeLongerThanATry(t *testing.T) {
	c := restoring(t, func(p *peer, q request) {
		time.Sleep(10 * shortTry)
		p.reply(q, 7, &protocol.RestoreState{})
	})
	if applied, err := c.Restore(background(), strings.NewReader("archive"), true, nil); err != nil || applied != 7 {
		t.Errorf("index %d, %v", applied, err)
	}
}

func TestRestoreWhoseAnswerIsLostHasAnUnknownOutcome(t *testing.T) {
	var commits atomic.Int32
	c := restoring(t, func(p *peer, q request) {
		if commits.Add(1) > 1 {
			p.refuse(q, protocol.CodeNotFound, "the restore has ended")
			return
		}
		_ = p.nc.Close()
	})
	if _, err := c.Restore(background(), strings.NewReader("archive"), true, nil); !errors.Is(err, protocol.ErrUnknownOutcome) {
		t.Errorf("%v, want %v", err, protocol.ErrUnknownOutcome)
	}
}

func TestRestoreThatIsRefusedHasAKnownOutcome(t *testing.T) {
	c := restoring(t, func(p *peer, q request) { p.refuse(q, protocol.CodeBadRequest, "the backup is damaged") })
	_, err := c.Restore(background(), strings.NewReader("archive"), true, nil)
	if !errors.Is(err, protocol.ErrBadRequest) || errors.Is(err, protocol.ErrUnknownOutcome) {
		t.Errorf("%v, want only %v", err, protocol.ErrBadRequest)
	}
}

func TestRemovingAMemberMayTakeLongerThanATry(t *testing.T) {
	var asked atomic.Int32
	c := ofThree(t, protocol.OpRemoveMember, func(_ uint64, p *peer, q request) {
		asked.Add(1)
		time.Sleep(10 * shortTry)
		p.reply(q, 7, protocol.Empty{})
	})
	if err := c.RemoveMember(background(), "node"); err != nil || asked.Load() != 1 {
		t.Errorf("asked %d times, %v", asked.Load(), err)
	}
}

func TestRemovalWhoseAnswerIsLostHasAnUnknownOutcome(t *testing.T) {
	c := ofThree(t, protocol.OpRemoveMember, func(_ uint64, p *peer, _ request) { _ = p.nc.Close() })
	if err := c.RemoveMember(background(), "node"); !errors.Is(err, protocol.ErrUnknownOutcome) {
		t.Errorf("%v, want %v", err, protocol.ErrUnknownOutcome)
	}
}

func TestRestoreStaysWithAMasterThatDiscoveryDoesNotList(t *testing.T) {
	master := node(t, func(p *peer, q request) { p.reply(q, 7, &protocol.RestoreState{Session: 1}) })
	slave := node(t, func(p *peer, q request) {
		p.send(replyFrame(q.ID, protocol.CodeNotMaster, 0, &protocol.Error{Detail: master.addr()}))
	})
	lists, o := make(notices, 1), optionsOf()
	lists <- []client.Member{{Addr: slave.addr()}}
	o.Discovery = lists
	c := whole(t, o, []*fakeNode{slave})
	applied, err := c.Restore(background(), strings.NewReader("archive"), true, func(uint64) {
		lists <- []client.Member{{Addr: slave.addr()}}
		for deadline := time.Now().Add(time.Minute); master.conns() > 0; time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("the client has not dropped the master")
			}
		}
	})
	if err != nil || applied != 7 {
		t.Errorf("index %d, %v", applied, err)
	}
}
