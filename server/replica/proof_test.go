package replica_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"math"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/replica"
)

var secret = []byte(strings.Repeat("the secret of the cluster ", 2))

func withSecret(o *replica.RaftOptions) { o.Secret = secret }

// stranger is somebody who knows how nodes greet, and which cluster it is, but not its secret.
type stranger struct {
	cluster string
	version byte
	closed  chan struct{}
}

// greeting returns the greeting of a node.
func (s *stranger) greeting(purpose byte) []byte {
	cluster, err := hex.DecodeString(s.cluster)
	if err != nil {
		panic(err)
	}
	g := append([]byte("KAMARAFT"), s.version, purpose)
	return append(append(append(g, cluster...), bytes.Repeat([]byte{7}, 16)...), 0)
}

// greet connects, greets and returns the connection with the status that is answered, 0 where the
// stranger is welcome.
func (s *stranger) greet(address string, purpose byte, more ...byte) (net.Conn, byte, error) {
	nc, err := net.Dial("tcp", address)
	if err != nil {
		return nil, 0, err
	}
	if err := nc.SetDeadline(time.Now().Add(10 * time.Second)); err != nil {
		return nil, 0, err
	}
	if _, err := nc.Write(append(s.greeting(purpose), more...)); err != nil {
		return nc, 0, err
	}
	head := make([]byte, 8+2+32+1)
	if _, err := io.ReadFull(nc, head); err != nil {
		return nc, 0, err
	}
	_, err = io.CopyN(io.Discard, nc, int64(head[len(head)-1]))
	return nc, head[9], err
}

// Dial implements raft.StreamLayer, as what follows does. It goes on where it was refused.
func (s *stranger) Dial(address raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	nc, _, err := s.greet(string(address), 1)
	return nc, err
}

func (s *stranger) Accept() (net.Conn, error) {
	<-s.closed
	return nil, net.ErrClosed
}

func (s *stranger) Close() error {
	close(s.closed)
	return nil
}

func (s *stranger) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }

// raiseTerm sends entries of the greatest term, and returns whether they were answered.
func (s *stranger) raiseTerm(to *node) error {
	layer := *s // its listener outlives this call
	layer.closed = make(chan struct{})
	transport := raft.NewNetworkTransport(&layer, 1, 3*time.Second, io.Discard)
	defer transport.Close()
	head := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: bytes.Repeat([]byte("07"), 16), Addr: []byte("127.0.0.1:1")}
	var answer raft.AppendEntriesResponse
	err := transport.AppendEntries("x", raft.ServerAddress(to.Addr()), &raft.AppendEntriesRequest{RPCHeader: head, Term: math.MaxUint64,
		PrevLogEntry: 1, PrevLogTerm: 1}, &answer)
	var vote raft.RequestVoteResponse
	return errors.Join(err, transport.RequestVote("x", raft.ServerAddress(to.Addr()), &raft.RequestVoteRequest{RPCHeader: head, Term: math.MaxUint64,
		LastLogIndex: math.MaxUint64, LastLogTerm: math.MaxUint64}, &vote))
}

// question is what nodes ask each other beside the library's protocol (control.go).
func question(word byte, payload string) []byte {
	return append([]byte{word, 0, byte(len(payload))}, payload...)
}

func TestWhoDoesNotKnowTheSecretReachesNothing(t *testing.T) {
	c := three(t, withSecret)
	target := c.slaves()[0]
	id, err := hex.DecodeString(target.NodeID())
	if err != nil {
		t.Fatal(err)
	}
	lure, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer lure.Close()
	dialled := make(chan struct{}, 100)
	go func() {
		for {
			nc, err := lure.Accept()
			if err != nil {
				return
			}
			dialled <- struct{}{}
			nc.Close()
		}
	}()
	for _, version := range []byte{1, 2} {
		s := &stranger{cluster: c.nodes[0].ClusterID(), version: version}
		var wg sync.WaitGroup // each waits for answers that never come
		for _, n := range c.nodes {
			wg.Go(func() {
				if err := s.raiseTerm(n); err == nil {
					t.Errorf("version %d: entries of the greatest term are answered", version)
				}
			})
		}
		wg.Wait()
		for what, q := range map[string][]byte{
			"removed": question(4, string(id)),
			"join":    question(3, strings.Repeat("\x07", 16)+"\x00"+lure.Addr().String()),
			"index":   question(1, ""),
		} {
			nc, status, err := s.greet(target.Addr(), 2, make([]byte, 32)...) // and the nonce of version 2
			if err != nil || version == 1 && status != 4 {
				t.Fatalf("version %d: status %d, %v", version, status, err)
			}
			_, _ = nc.Write(append(make([]byte, 32), q...)) // a proof that is none
			if answer, _ := io.ReadAll(nc); version == 2 && (len(answer) != 33 || answer[32] != 4) || version == 1 && len(answer) > 0 {
				t.Errorf("version %d: %s is answered %x", version, what, answer)
			}
			nc.Close()
		}
	}
	c.write(put("1:a", 1))
	c.same()
	if term := c.master().Status().Term; term > 1_000 {
		t.Errorf("the term is %d", term)
	}
	select {
	case <-dialled:
		t.Error("a node dials the address of a stranger")
	default:
	}
}

func TestNodesWithDifferentSecretsSaySo(t *testing.T) {
	o := options()
	o.Secret = secret
	c := lone(t, o)
	for what, other := range map[string][]byte{"another": append([]byte("x"), secret...), "none": nil} {
		o := options()
		o.Secret, o.ClusterID = other, c.nodes[0].ClusterID()
		n := mustNode(t, t.TempDir(), o)
		if err := n.JoinBy(t.Context(), c.nodes[0].Addr()); err == nil || !strings.Contains(err.Error(), "the nodes do not have the same secret") {
			t.Errorf("%s: %v", what, err)
		}
		n.stop()
	}
}

// TestHeldGreetingsKeepNoNodeOut has somebody connect much more often than there are places, and
// say nothing.
func TestHeldGreetingsKeepNoNodeOut(t *testing.T) {
	o := options()
	o.Secret, o.MaxPeers = secret, 32
	c := lone(t, o)
	address := c.nodes[0].Addr()
	stop := make(chan struct{})
	defer close(stop)
	held := make(chan struct{})
	go func() {
		var all []net.Conn
		defer func() {
			for _, nc := range all {
				nc.Close()
			}
		}()
		for len(all) < 400 {
			if nc, err := net.Dial("tcp", address); err == nil {
				all = append(all, nc)
			}
		}
		close(held)
		<-stop
	}()
	<-held
	began := time.Now()
	c.grow(o)
	if took := time.Since(began); took > 4*time.Second { // a greeting that is held ends after 5
		t.Errorf("a node joined after %v", took)
	}
}
