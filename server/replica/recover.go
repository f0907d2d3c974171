package replica

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// The library (1.8.0, issue 697) has a fault when a snapshot is installed on a node whose log
// reaches beyond it with entries that were never committed. It keeps these entries, finds that they
// do not fit what the master sends next, and is sent the same snapshot for ever. According to the
// Raft paper the whole log is void if it does not contain the snapshot's last entry. The node
// therefore deletes the log itself and restarts the library.

// restored is called when the machine has restored a snapshot.
func (r *Raft) restored(snapshot io.ReadCloser) {
	meta := metaOf(snapshot)
	if meta != nil {
		r.taken.Store(&entryID{meta.Index, meta.Term})
		r.o.Logger.Info("installed a snapshot", "index", meta.Index)
	}
	if meta == nil || r.lib() == nil {
		return // at start: the library has not read its log yet
	}
	if past, err := r.logIsPast(meta); err != nil || past {
		r.o.Logger.Warn("discarding the log, which does not match the installed snapshot", "index", meta.Index, "error", err)
		select {
		case r.reset <- struct{}{}:
		default: // a restart is due already
		}
	}
}

// logIsPast reports whether the log reaches beyond a snapshot without containing its last entry.
func (r *Raft) logIsPast(meta *raft.SnapshotMeta) (bool, error) {
	last, err := r.logs.LastIndex()
	if err != nil || last <= meta.Index {
		return false, err
	}
	var l raft.Log
	err = r.logs.GetLog(meta.Index, &l)
	if errors.Is(err, raft.ErrLogNotFound) {
		return true, nil
	}
	return l.Term != meta.Term, err
}

// startAnew stops the library, deletes the log if it does not fit the snapshot, and starts the
// library again.
func (r *Raft) startAnew() error {
	if err := r.lib().Shutdown().Error(); err != nil {
		return err
	}
	r.transport.settle()
	meta, err := r.snaps.newest()
	if err != nil || meta == nil {
		return errors.Join(err, r.startLibrary())
	}
	past, err := r.logIsPast(meta)
	if err != nil {
		return err
	}
	if past {
		first, err := r.logs.FirstIndex()
		if err != nil {
			return err
		}
		last, err := r.logs.LastIndex()
		if err != nil {
			return err
		}
		if err := r.logs.DeleteRange(first, last); err != nil {
			return err
		}
	}
	return r.startLibrary()
}
