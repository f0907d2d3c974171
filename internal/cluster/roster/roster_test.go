package roster

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

var (
	peers   = []string{"a:1", "b:1", "c:1"}
	secret  = []byte(strings.Repeat("s", 32))
	errDown = errors.New("down")
)

func waiting(id string, state State) Description {
	return Description{Record: registry.Record{ID: id}, State: state, Cluster: "main", Peers: peers, Voter: true}
}

func TestWhatTheFirstPeerDecides(t *testing.T) {
	member := func(r *Response, cluster string) { r.State, r.ClusterID = Member, cluster }
	for _, c := range []struct {
		want   string
		change func(a, b, c *Response)
	}{
		{"forms", func(_, _, _ *Response) {}},
		{"forms", func(a, b, _ *Response) { a.State, b.Prefers = Seed, true }},
		{"joins x", func(_, b, c *Response) { member(b, "x"); c.Err = errDown }},
		{"needs all peers: down", func(_, _, c *Response) { c.Err = errDown }},
		{"c:1 is opening", func(_, _, c *Response) { c.Description = Description{State: Opening} }},
		{"c:1 is newer", func(_, _, c *Response) { c.State = "newer" }},
		{"restart the peer", func(_, _, c *Response) { c.State = Joining }},
		{"c:1 is to form", func(_, _, c *Response) { c.State = Seed }},
		{"c:1 is to form", func(_, _, c *Response) { c.Prefers = true }},
		{"c:1 is to form", func(_, _, c *Response) { c.Claims = true }},
		{"b:1 is to form", func(a, _, _ *Response) { a.Voter = false }},
		{"both have data", func(a, b, _ *Response) { a.State, b.State = Seed, Seed }},
		{"voter = false", func(_, b, _ *Response) { b.State, b.Voter = Seed, false }},
		{"only 1 of the peers", func(_, b, c *Response) { b.Voter, c.Voter = false, false }},
		{ErrHasData.Error(), func(a, b, _ *Response) { a.State = Seed; member(b, "x") }},
		{"different clusters", func(_, b, c *Response) { member(b, "x"); member(c, "y") }},
		{"cluster.name", func(_, b, _ *Response) { member(b, "x"); b.Cluster = "test" }},
		{"different cluster.peers", func(_, b, _ *Response) { b.Peers = peers[1:] }},
		{"are one node", func(_, b, c *Response) { b.ID = c.ID }},
		{"does not list this node", func(a, _, _ *Response) { a.ID = "another" }},
	} {
		var all []Response
		for _, peer := range peers {
			all = append(all, Response{Description: waiting(peer[:1], Empty), Peer: peer})
		}
		c.change(&all[0], &all[1], &all[2])
		own := waiting("a", all[0].State)
		own.Claims = true
		got := "forms"
		if cluster, err := own.decide(all, 2); err != nil {
			got = err.Error()
		} else if cluster != "" {
			got = "joins " + cluster
		}
		if !strings.Contains(got, c.want) || own.Claims != (got == "forms") {
			t.Errorf("got %q with claim %v, want %q", got, own.Claims, c.want)
		}
	}
}

// The requests of all nodes interleave at random. Meanwhile some fail, and nodes restart with an
// empty or a restored directory; only the founder keeps its data.
func TestNoInterleavingFormsTwoClusters(t *testing.T) {
	for seed := range uint64(5000) {
		rng := rand.New(rand.NewPCG(seed, 0))
		nodes := []Description{waiting("a", Empty), waiting("b", Empty), waiting("c", Empty)}
		rounds, founder := make([][]Response, len(nodes)), -1
		const faulty, steps = 60, 400
		for step := range steps {
			i := rng.IntN(len(nodes))
			switch n, next := &nodes[i], len(rounds[i]); {
			case i != founder && step < faulty && rng.IntN(15) == 0:
				*n, rounds[i] = waiting(fmt.Sprint(step), []State{Empty, Seed}[rng.IntN(2)]), nil
			case step >= faulty && n.State == Seed:
				*n, rounds[i] = waiting(fmt.Sprint(step), Empty), nil
			case n.State == Member:
			case next < len(peers) && step < faulty && rng.IntN(30) == 0:
				rounds[i] = append(rounds[i], Response{Peer: peers[next], Err: errDown})
			case next < len(peers):
				rounds[i] = append(rounds[i], Response{Peer: peers[next], Description: nodes[next]})
			default:
				cluster, err := n.decide(rounds[i], len(peers))
				if rounds[i] = nil; err != nil {
					continue
				}
				if cluster == "" && founder >= 0 {
					t.Fatalf("seed %d: nodes %d and %d have each formed a cluster", seed, founder, i)
				} else if cluster == "" {
					founder, cluster = i, n.ID
				}
				n.State, n.ClusterID = Member, cluster
			}
		}
		for _, n := range nodes {
			if n.State != Member {
				t.Fatalf("seed %d: a node still waits: %+v", seed, nodes)
			}
		}
	}
}

func TestNodesTrustOnlyPeersWithTheirSecret(t *testing.T) {
	address, n := testport.Address(t), &Node{Roster: Roster{Secret: secret}}
	n.Publish(waiting("a", Seed))
	stop, err := n.Listen(address, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	for own, want := range map[string]error{string(secret): nil, "": nil, "other": errSecret} {
		r := Roster{Secret: []byte(own)}
		if d, err := r.ask(t.Context(), address); !errors.Is(err, want) || (d.State == Seed) != (want == nil) {
			t.Errorf("with the secret %q: %+v, %v", own, d, err)
		}
	}
	challenge := newChallenge(secret)
	for name, response := range map[string][]byte{
		"replayed": n.Describe(newChallenge(secret)), "changed": bytes.Replace(n.Describe(challenge), []byte(Seed), []byte(Empty), 1),
	} {
		if _, err := readResponse(bytes.NewReader(response), secret, challenge); !errors.Is(err, errSecret) {
			t.Errorf("a %s response: %v", name, err)
		}
	}
	for _, challenge := range []string{"", newChallenge(nil)} {
		if !bytes.HasPrefix(n.Describe(challenge), append([]byte(responseMagic), make([]byte, 32)...)) {
			t.Error("a stranger gets an HMAC")
		}
	}
}

func FuzzResponse(f *testing.F) {
	f.Add(encodeResponse(waiting("a", Empty), nil, ""))
	f.Add([]byte(greetingMagic))
	f.Fuzz(func(t *testing.T, response []byte) {
		if d, err := readResponse(bytes.NewReader(response), nil, ""); err == nil && d.State != Opening && d.Validate() != nil {
			t.Errorf("accepted %+v", d)
		}
		if _, err := readResponse(bytes.NewReader(response), secret, newChallenge(secret)); err == nil {
			t.Error("accepted without the secret")
		}
	})
}
