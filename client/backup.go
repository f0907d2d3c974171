package client

import (
	"context"
	"errors"
	"io"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Backup writes an archive of everything that one node holds at one index to w, and returns that
// index. Via names the node; without it any node sends the archive. progress, if it is not nil, is
// told how many bytes of how many have been written. A gateway refuses a backup, since its parts
// come from one node. So does a cluster with several shards: see HoldBackup.
func (c *Client) Backup(ctx context.Context, w io.Writer, progress func(done, total uint64), opts ...CallOption) (applied uint64, err error) {
	return c.backup(ctx, protocol.Backup{}, w, progress, opts)
}

// HoldBackup begins a backup of a cluster with several shards: every node keeps a copy of its share
// at the returned index, for 30 minutes. Gather, in package server/backup, makes a backup of the
// output of BackupShare for one node of each shard.
func (c *Client) HoldBackup(ctx context.Context, opts ...CallOption) (index uint64, err error) {
	return answered(c.t.Session(protocol.OpBackup, merge(opts)).Call(ctx, &protocol.Backup{Hold: true}, &protocol.BackupPart{}))
}

// BackupShare is Backup for one node's share at an index that HoldBackup has returned. Its archive
// cannot be restored by itself.
func (c *Client) BackupShare(ctx context.Context, index uint64, w io.Writer, progress func(done, total uint64), opts ...CallOption) error {
	_, err := c.backup(ctx, protocol.Backup{At: index}, w, progress, opts)
	return err
}

// ConfirmBackup tells one node that a backup of the cluster with this id has been stored and
// verified. The node keeps the time, as the statistic backup_time; Via names it.
func (c *Client) ConfirmBackup(ctx context.Context, cluster string, opts ...CallOption) error {
	if cluster == "" {
		return protocol.Errorf(protocol.CodeBadRequest, "the cluster id of the backup is empty")
	}
	_, err := answered(c.t.Session(protocol.OpBackup, merge(opts)).Call(ctx, &protocol.Backup{Verified: cluster}, &protocol.BackupPart{}))
	return err
}

func (c *Client) backup(ctx context.Context, q protocol.Backup, w io.Writer, progress func(done, total uint64), opts []CallOption) (applied uint64, err error) {
	var part protocol.BackupPart
	session := c.t.Session(protocol.OpBackup, merge(opts))
	ask := func() (uint64, error) { return answered(session.Call(ctx, &q, &part)) }
	for {
		if applied, err = ask(); err != nil {
			return 0, err
		}
		q.Session = part.Session
		if len(part.Data) == 0 {
			break
		}
		if _, err := w.Write(part.Data); err != nil {
			q.End = true
			_, ending := ask()
			return 0, errors.Join(err, ending)
		}
		q.Offset += uint64(len(part.Data))
		if progress != nil {
			progress(q.Offset, part.Total)
		}
	}
	if q.Offset != part.Total {
		return 0, protocol.Errorf(protocol.CodeInternal, "the node sent %d of %d bytes of a backup", q.Offset, part.Total)
	}
	q.End = true
	_, err = ask()
	return applied, err
}

// Restore replaces the data of the whole cluster by the archive that r has, and returns the index
// of the data. Without force the cluster must hold neither subjects nor reports. progress, if it is
// not nil, is told how many bytes have been sent. After an error that is not
// protocol.ErrUnknownOutcome nothing has changed. The last step lasts until a majority of the nodes
// has read the data: for a large archive, ctx needs a later deadline than Timeouts.Request.
func (c *Client) Restore(ctx context.Context, r io.Reader, force bool, progress func(done uint64), opts ...CallOption) (applied uint64, err error) {
	q, state := protocol.Restore{Force: force}, protocol.RestoreState{}
	session := c.t.Session(protocol.OpRestore, merge(opts))
	ask := func() (uint64, error) { return answered(session.Call(ctx, &q, &state)) }
	part := make([]byte, protocol.MaxBackupPart)
	for {
		n, err := io.ReadFull(r, part)
		if n > 0 {
			q.Data = part[:n]
			if _, asked := ask(); asked != nil {
				return 0, asked
			}
			q.Session, q.Offset = state.Session, q.Offset+uint64(n)
			if progress != nil {
				progress(q.Offset)
			}
		}
		if err == io.EOF || errors.Is(err, io.ErrUnexpectedEOF) {
			break
		}
		if err != nil {
			q.Step, q.Data = protocol.RestoreCancel, nil
			if q.Session == 0 {
				return 0, err
			}
			_, canceled := ask()
			return 0, errors.Join(err, canceled)
		}
	}
	q.Step, q.Data = protocol.RestoreCommit, nil
	return answered(session.Commit(ctx, &q, &state))
}
