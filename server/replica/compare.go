package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// The master compares the rows of all nodes, one piece after the other: each node hashes the same
// piece at the same applied index. A node whose piece differs from that of a majority of the
// voters, twice in a row, is told so. It answers no queries any more and copies the data of another
// node (mend.go). If no majority has the same, nobody can say which rows are right: all go on, and
// the difference is reported until it is gone.
//
//	rows     version:1 index:8 from     -> 0 sum:32 next     the sum of the piece that begins at the key from
//	                                       1                 the node is past that index
//	differs  node:16 reason             -> ""                the node is told that its rows differ

const (
	// rowsVersion is the version of what is hashed. Nodes of another version are not compared.
	rowsVersion = 1
	rowsSum     = 0
	rowsPassed  = 1
	sumBytes    = 32
	// viewWait bounds the wait of a node until it has applied an index.
	viewWait = time.Second
)

// comparison is the state of the comparison.
type comparison struct {
	busy     atomic.Bool
	last     time.Time              // owned by leaderLoop
	from     []byte                 // where the next piece begins; guarded by busy
	pieces   atomic.Uint64          // that were compared
	disagree atomic.Pointer[string] // the nodes differ, and no majority agrees; nil: they do not
	control  control                // connections of its own, since an answer may take a while
}

// pieceSum is the sum of a piece of a node's rows.
type pieceSum struct {
	node  raft.Server
	known bool
	sum   [sumBytes]byte
	next  []byte
}

// Compared returns how many pieces of the rows this node has compared, as master, with those of the
// others.
func (r *Raft) Compared() uint64 { return r.compare.pieces.Load() }

// Disagree returns how the rows of the nodes differ if no majority of them has the same; "": they
// do not, or this node is not the master.
func (r *Raft) Disagree() string { return textOf(&r.compare.disagree) }

// compareWhenDue begins to compare the next piece.
func (r *Raft) compareWhenDue(servers raft.Configuration) {
	c := &r.compare
	if _, ok := r.o.Machine.(Hashing); !ok || r.o.CompareEvery == 0 || len(servers.Servers) < 2 || time.Since(c.last) < r.o.CompareEvery ||
		r.Mending() != "" || !c.busy.CompareAndSwap(false, true) {
		return
	}
	c.last = time.Now()
	started := r.workers.spawn(func() {
		defer c.busy.Store(false)
		if err := r.compareNext(servers); err != nil {
			r.o.Logger.Debug("the rows of the nodes were not compared", "error", err)
		}
	})
	if !started {
		c.busy.Store(false)
	}
}

// compareNext compares the next piece of the rows.
func (r *Raft) compareNext(servers raft.Configuration) error {
	c := &r.compare
	sums, index, err := r.sums(servers, c.from)
	if err != nil {
		return err
	}
	found := judge(sums, servers)
	if len(found.odd) > 0 || found.split {
		if sums, index, err = r.sums(servers, c.from); err != nil {
			return err
		}
		found = found.and(judge(sums, servers))
	}
	c.pieces.Add(1)
	switch {
	case found.split:
		r.noteSplit(sums, index)
		return nil // the same piece again
	case len(found.odd) == 0:
		if c.disagree.Swap(nil) != nil {
			r.o.Logger.Info("the rows of the nodes are equal again", "index", index)
		}
	}
	for _, s := range found.odd {
		r.accuse(s, index)
	}
	c.from = found.next
	return nil
}

// noteSplit reports a difference that no majority decides.
func (r *Raft) noteSplit(sums []pieceSum, index uint64) {
	var parts []string
	for _, s := range sums {
		if s.known {
			parts = append(parts, fmt.Sprintf("%s has %x", s.node.Address, s.sum[:4]))
		}
	}
	text := fmt.Sprintf("at index %d %s", index, strings.Join(parts, ", "))
	if r.compare.disagree.Swap(&text) == nil {
		r.o.Logger.Error("the rows of the nodes differ, and no majority agrees: find out which node is right", "sums", text)
	}
}

// accuse tells a node that its rows differ from those of a majority.
func (r *Raft) accuse(s pieceSum, index uint64) {
	why := fmt.Sprintf("at index %d a range of its rows has the hash %x, and a majority has another", index, s.sum[:4])
	node := string(s.node.ID)
	if node == r.node.String() {
		r.differ(why)
		return
	}
	r.o.Logger.Error("the rows of a node differ from those of the majority; it stops serving queries and copies them",
		"node", node, "address", s.node.Address, "index", index)
	id, err := parseID(node)
	if err == nil {
		_, err = r.compare.control.ask(r.ctx, string(s.node.Address), askDiffers, append(id[:], why...))
	}
	if err != nil {
		r.o.Logger.Warn("cannot notify the node that its rows differ; retrying after the next comparison", "node", node, "error", err)
	}
}

// verdict is what a comparison has shown.
type verdict struct {
	odd   []pieceSum // nodes that differ from a majority of the voters
	split bool       // they differ, and no majority has the same
	next  []byte     // where the next piece begins
}

// and returns what two comparisons of the same piece have in common.
func (v verdict) and(w verdict) verdict {
	both := verdict{split: v.split && w.split, next: w.next}
	for _, s := range w.odd {
		for _, other := range v.odd {
			if s.node.ID == other.node.ID {
				both.odd = append(both.odd, s)
			}
		}
	}
	return both
}

// judge compares the sums of the nodes.
func judge(sums []pieceSum, servers raft.Configuration) verdict {
	voters, _ := count(servers)
	equal := func(a, b *pieceSum) bool { return a.sum == b.sum && bytes.Equal(a.next, b.next) }
	var right *pieceSum
	known, alike := 0, 0
	for i := range sums {
		votes, all := 0, 0
		for j := range sums {
			if sums[i].known && sums[j].known && equal(&sums[i], &sums[j]) {
				if all++; sums[j].node.Suffrage == raft.Voter {
					votes++
				}
			}
		}
		if sums[i].known {
			known++
		}
		alike = max(alike, all)
		if votes > voters/2 {
			right = &sums[i]
		}
	}
	v := verdict{split: right == nil && alike < known}
	for i := range sums {
		switch {
		case !sums[i].known:
		case right == nil:
			v.next = sums[i].next
		case !equal(&sums[i], right):
			v.odd = append(v.odd, sums[i])
		}
	}
	if right != nil {
		v.next = right.next
	}
	return v
}

// aheads are how many entries ahead of its own the master asks for, one after the other. Under load
// the others are past an index before they are asked for it.
var aheads = []uint64{0, 0, 8, 64, 512}

// sums returns the sums of a piece on all nodes at the same index.
func (r *Raft) sums(servers raft.Configuration, from []byte) (sums []pieceSum, index uint64, err error) {
	for _, ahead := range aheads {
		index = r.o.Machine.Applied() + ahead
		if sums, err = r.sumsAt(servers, from, index); !errors.Is(err, errPassed) && !errors.Is(err, context.DeadlineExceeded) {
			return sums, index, err
		}
	}
	return nil, 0, err
}

// sumsAt asks all nodes for the sum of a piece at an index. The error is errPassed if a node is
// past it; nodes that do not answer are not known.
func (r *Raft) sumsAt(servers raft.Configuration, from []byte, index uint64) ([]pieceSum, error) {
	sums, errs := make([]pieceSum, len(servers.Servers)), make([]error, len(servers.Servers))
	var asked sync.WaitGroup
	for i, s := range servers.Servers {
		sums[i].node = s
		asked.Go(func() { errs[i] = r.sumOf(&sums[i], from, index) })
	}
	asked.Wait()
	for i, err := range errs {
		if errors.Is(err, errPassed) || err != nil && string(sums[i].node.ID) == r.node.String() {
			return nil, err
		}
		sums[i].known = err == nil
	}
	return sums, nil
}

// sumOf fills in the sum of one node.
func (r *Raft) sumOf(s *pieceSum, from []byte, index uint64) error {
	var answer []byte
	var err error
	if string(s.node.ID) == r.node.String() {
		answer, err = r.sumHere(r.ctx, from, index)
	} else {
		question := append(binary.BigEndian.AppendUint64([]byte{rowsVersion}, index), from...)
		answer, err = r.compare.control.ask(r.ctx, string(s.node.Address), askRows, question)
	}
	switch {
	case err != nil:
		return err
	case len(answer) == 1 && answer[0] == rowsPassed:
		return errPassed
	case len(answer) < 1+sumBytes || answer[0] != rowsSum:
		return fmt.Errorf("invalid row hash of %d bytes", len(answer))
	}
	s.sum = [sumBytes]byte(answer[1:])
	if next := answer[1+sumBytes:]; len(next) > 0 {
		s.next = next
	}
	return nil
}

// answerRows answers the question for the sum of a piece.
func (r *Raft) answerRows(ctx context.Context, question []byte) ([]byte, error) {
	if len(question) < 9 || question[0] != rowsVersion {
		return nil, errors.New("rows of another version cannot be compared")
	}
	if r.Mending() != "" || !r.Ready() {
		return nil, errMending
	}
	return r.sumHere(ctx, question[9:], binary.BigEndian.Uint64(question[1:]))
}

// sumHere returns the sum of a piece of this node's rows at an index, in the form of an answer.
func (r *Raft) sumHere(ctx context.Context, from []byte, index uint64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, viewWait)
	defer cancel()
	view, err := r.views.at(ctx, r.o.Machine, index)
	if errors.Is(err, errPassed) {
		return []byte{rowsPassed}, nil
	}
	if err != nil {
		return nil, err
	}
	defer view.end()
	sum, next, err := view.hash(from)
	return append(append([]byte{rowsSum}, sum[:]...), next...), err
}
