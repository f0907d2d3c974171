package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/state"
)

// Cluster makes a node one of a cluster.
type Cluster struct {
	// RaftOptions are those of the log. Listen is required. Dir, Machine, Log, Logger, Ports, TLS
	// and HoldRelease are the node's; so are ClusterID and Bootstrap, where Admit says them. Native
	// is by default the address of Options.Listen, with the port that was really taken; where it
	// has port 0, that is replaced by the port taken.
	replica.RaftOptions
	// Admit is asked on a node that has not joined a cluster yet, with the id that a cluster formed
	// by it would have and its own, which cluster it is of and whether it is to form that. It may
	// wait for what it needs to know. Default: ClusterID and Bootstrap of RaftOptions say it.
	Admit func(cluster, node string) (id string, bootstrap bool, err error)
	// AdmitSeed replaces Admit on a node that has restored or standalone data. Default: Admit.
	AdmitSeed func(cluster, node string) (id string, bootstrap bool, err error)

	// Token is that of a user with the role peer, if the nodes have users. With it a node gets the
	// pages of another member's cursors.
	Token string
	// NativeDial connects to the native ports of other members; nil = a net.Dialer.
	NativeDial func(ctx context.Context, network, address string) (net.Conn, error)
}

// LogDir is where in the node's directory the log of a node of a cluster lies.
const LogDir = "raft"

// validateCluster refuses a cluster that cannot be.
func (o Options) validateCluster() error {
	if o.Stream != nil {
		return o.validateStream()
	}
	if o.Cluster == nil {
		return nil
	}
	if o.Listen == "" {
		return fmt.Errorf("%w: a cluster node requires Listen, the address for clients and writes", ErrOptions)
	}
	if _, err := wire.Resolve(o.Cluster.Listen, o.Insecure || len(o.Cluster.Secret) > 0); err != nil {
		return fmt.Errorf("%w: Cluster: %w", ErrOptions, err)
	}
	return nil
}

// openLog opens the log that drives a state.
func (o *Options) openLog(st *state.State) (replica.Log, error) {
	if o.Stream != nil {
		return o.openStream(st)
	}
	if o.Cluster == nil {
		if st.Member() {
			return nil, fmt.Errorf("open the node in %s: %w, and cannot be used standalone: the other nodes would miss its writes. "+
				"kamaitachi backup -db DIR FILE saves them, and kamaitachi restore -db NEW FILE creates a standalone directory",
				o.Dir, ErrMember)
		}
		return replica.NewSingle(st, o.Log)
	}
	ro := o.Cluster.RaftOptions
	ro.Native = "" // until it is listened at
	dir := filepath.Join(o.Dir, LogDir)
	fsys, opened := o.Log.Disk.GuardLog(cmp.Or(ro.FS, vfs.Default), filepath.Join(dir, "snapshots"), filepath.Join(dir, "scratch"))
	defer opened()
	ro.FS, ro.HoldRelease = fsys, o.HoldRelease
	ro.Dir, ro.Machine, ro.Log, ro.Logger, ro.Ports, ro.TLS = dir, st, o.Log, o.Logger, o.Ports, o.TLS
	admit := o.Cluster.Admit
	if o.Cluster.AdmitSeed != nil && st.Applied() > 0 {
		admit = o.Cluster.AdmitSeed
	}
	if admit != nil && (!st.Member() || st.Applied() == 0 && replica.NeverJoined(fsys, dir)) {
		cluster, node := st.Identity()
		if st.Member() { // the id is that of an existing cluster, and must not be given to a new one
			cluster = newClusterID()
		}
		var err error
		if ro.ClusterID, ro.Bootstrap, err = admit(cluster, node); err != nil {
			return nil, fmt.Errorf("open the node in %s: %w", o.Dir, err)
		}
	}
	return replica.Open(ro)
}

// newClusterID returns a random id.
func newClusterID() string {
	var id [16]byte
	rand.Read(id[:]) // it never returns an error
	return hex.EncodeToString(id[:])
}

// fillAlone fills the catalog of a node that stands alone.
func (n *Node) fillAlone() error {
	if n.Clustered() {
		return nil // by the master, when there is one
	}
	err := n.fillCatalog(context.Background())
	if err == nil {
		n.numberSubjects(context.Background())
	}
	return err
}

// numberSubjects gives the subjects numbers where they have none, since the data are of a program
// that knew none. Where that fails clients go on naming them.
func (n *Node) numberSubjects(ctx context.Context) {
	if n.engine.Epoch() != 0 || n.disk.Room() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fillTimeout)
	defer cancel()
	if _, err := n.log.Append(ctx, &protocol.Write{Subjects: protocol.Renumbering()}); err != nil {
		n.o.Logger.Warn("cannot assign subject numbers yet; queries use subject keys", "error", err)
	}
}

const (
	settleEvery = 20 * time.Millisecond
	// fillTimeout bounds one attempt to fill the catalog: a cluster may wait for its voters.
	fillTimeout = 2 * time.Second
	// numberEvery is the pause between two looks of a master at whether subjects have numbers.
	numberEvery = time.Second
)

// startSettling runs membership.settle until the node closes.
func (n *Node) startSettling() {
	ctx, cancel := context.WithCancel(context.Background())
	n.settled = cancel
	n.settling.Go(func() { n.member.settle(ctx) })
	n.settling.Go(func() { n.judgeCalendars(ctx) })
	if n.freshness != nil {
		n.settling.Go(func() { n.freshness.Run(ctx, n.log.Barrier, n.o.Logger) })
	}
}

// unsettle ends settle.
func (n *Node) unsettle() {
	if n.settled != nil {
		n.settled()
		n.settling.Wait()
	}
}

// What a node that is not ready lacks.
var (
	errBehind    = errors.New("it has not caught up with its cluster")
	errRepairing = errors.New("its log is damaged and is being repaired from the other nodes; it does not vote until then")
	errDiffers   = errors.New("its rows differ from those of the other nodes; it copies theirs and serves no queries until then")
	errBare      = errors.New("its cluster has no tables yet")
	errGone      = errors.New("it was removed from its cluster; restart it to join as a new member")
)

// Readiness returns which parts of the node are not ready: its data (loaded, with a catalog) and
// its replication (caught up).
func (n *Node) Readiness() (data, replication error) {
	switch {
	case n.closed.Load():
		return ErrClosed, nil
	case n.listener != nil && !n.listener.Serving():
		return ErrDraining, nil
	case !n.unready.Load():
		return nil, nil
	}
	return n.member.readiness()
}

// Clustered reports whether the node belongs to a cluster.
func (n *Node) Clustered() bool { return n.o.replicated() }

// Replication returns the address of the built-in log's port; "" = the node has none.
func (n *Node) Replication() string {
	_, address := n.member.addresses()
	return address
}

// Native returns the address that clients and other nodes are told of this one; "" = there is none.
func (n *Node) Native() string {
	address, _ := n.member.addresses()
	return address
}

// Status returns how the node sees its cluster. It must be one of a cluster.
func (n *Node) Status() replica.Status { return n.member.status() }

// Join asks the nodes at the addresses, those for other nodes, to take this one in. See
// replica.Raft.JoinBy.
func (n *Node) Join(ctx context.Context, addresses ...string) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	return n.member.join(ctx, addresses)
}

// HandOver gives leadership to another node, if this one leads and another can: before it is shut
// down. It does so once.
func (n *Node) HandOver() { n.member.handOver() }

// RemoveMember takes a node out of the cluster; only the master does it.
func (n *Node) RemoveMember(ctx context.Context, node string) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	return n.member.expel(ctx, node)
}

func answerRemoveMember(ctx context.Context, n *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	err := n.RemoveMember(ctx, strings.Clone(m.(*protocol.RemoveMember).Node))
	return &sc.empty, n.engine.Applied(), err
}
