package server

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/state"
)

// openBackups lets clients take backups of the node, and restore it from one.
func (n *Node) openBackups(st *state.State) {
	n.sender, n.receiver = n.o.sender, backup.NewReceiver(n.o.Dir, restoring{n, st}, n.o.Logger)
	n.closers = append(n.closers, n.receiver.Close)
	n.loadBackupTime()
}

// restoring is the node as what is replaced by a backup.
type restoring struct {
	n  *Node
	st *state.State
}

// Replaceable implements backup.Target.
func (r restoring) Replaceable(ctx context.Context, force bool) error {
	if err := r.n.open(ctx); err != nil {
		return err
	}
	if err := r.n.member.installable(ctx); err != nil {
		return err
	}
	if err := r.n.disk.Room(); err != nil {
		return err
	}
	if s := r.n.engine.Stats(); !force && r.holdsData() {
		return protocol.Errorf(protocol.CodeBadRequest, "the cluster holds %d subjects and %d reports, which a restore would replace: "+
			"restore into an empty one, or save the data (kamaitachi backup) and then force it", s.Subjects, s.Reports)
	}
	return nil
}

// Identity implements backup.Target.
func (r restoring) Identity() (cluster, node string) { return r.st.Identity() }

// Install implements backup.Target.
func (r restoring) Install(ctx context.Context, dir string) (uint64, error) {
	if err := r.n.held.allowRestore(dir, &r.n.o); err != nil {
		return 0, err
	}
	if err := r.n.backdateImports(ctx, dir); err != nil {
		return 0, err
	}
	forced := r.holdsData()
	return r.n.member.install(ctx, dir, func() error {
		if forced {
			return nil
		}
		return r.Replaceable(ctx, false) // nobody has agreed to replace what was written meanwhile
	})
}

func (r restoring) holdsData() bool {
	s := r.n.engine.Stats()
	return s.Subjects > 0 || s.Reports > 0
}

// Backup answers a request for a part of a backup, into part, and returns the backup's index.
func (n *Node) Backup(ctx context.Context, q *protocol.Backup, part *protocol.BackupPart) (uint64, error) {
	if err := n.readable(ctx); err != nil {
		return 0, err
	}
	if n.sender == nil {
		return 0, errors.ErrUnsupported
	}
	if err := n.checkBackup(q); err != nil {
		return 0, err
	}
	*part = protocol.BackupPart{Data: part.Data[:0]}
	if q.Verified != "" {
		return n.engine.Applied(), n.recordBackupTime(q.Verified)
	}
	if q.Hold || q.At != 0 {
		if index, err := n.member.hold(ctx, q); err != nil || q.Hold {
			return index, err
		}
	}
	return n.sender.Part(q, part)
}

// checkBackup rejects a request that does not fit the node's share.
func (n *Node) checkBackup(q *protocol.Backup) error {
	switch {
	case q.Verified != "":
		if *q != (protocol.Backup{Verified: q.Verified}) {
			return protocol.Errorf(protocol.CodeBadRequest, "verified excludes the other fields")
		}
	case q.Hold && (q.At != 0 || q.Session != 0):
		return protocol.Errorf(protocol.CodeBadRequest, "hold excludes at and session")
	case n.share.Split() && !q.Hold && q.At == 0 && q.Session == 0:
		return protocol.Errorf(protocol.CodeBadRequest, "this node holds only shard %d of %d; use kamaitachi backup, "+
			"which merges all shards", n.share.Shard, n.share.Shards)
	}
	return nil
}

// Restore does what a request of a restore says, and returns its session and the index of the data.
func (n *Node) Restore(ctx context.Context, q *protocol.Restore) (session, applied uint64, err error) {
	if err := n.open(ctx); err != nil {
		return 0, 0, err
	}
	if n.receiver == nil {
		return 0, 0, errors.ErrUnsupported
	}
	session, applied, err = n.receiver.Take(ctx, q)
	return session, max(applied, n.engine.Applied()), err
}

func answerBackup(ctx context.Context, n *Node, _ *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	part := &protocol.BackupPart{}
	applied, err := n.Backup(ctx, m.(*protocol.Backup), part)
	return part, applied, err
}

func answerRestore(ctx context.Context, n *Node, _ *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	session, applied, err := n.Restore(ctx, m.(*protocol.Restore))
	return &protocol.RestoreState{Session: session}, applied, err
}
