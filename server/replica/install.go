package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/archive"
)

// installTimeout bounds the replacement of all data if the context does not.
const installTimeout = 10 * time.Minute

// Replaceable is a state machine whose state can be replaced by files.
type Replaceable interface {
	// Replace replaces the state with the files in dir, which it moves away, as the state of the
	// log entry index. After an error the old state stays.
	Replace(dir string, index uint64) error
}

// Install replaces the state of a standalone node with the files in dir, which it moves away, as
// the next entry of the log. It returns the index of the entry. After an error the old state stays.
func (s *Single) Install(_ context.Context, dir string) (uint64, error) {
	m, ok := s.machine.(Replaceable)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	s.applying.Lock()
	defer s.applying.Unlock()
	index := s.machine.Applied() + 1
	if err := m.Replace(dir, index); err != nil {
		return 0, err
	}
	return index, nil
}

// Install replaces the state of the whole cluster with the files in dir, which must have this
// cluster's id. It returns the index of the state once a majority has it. Only the master can do
// it. An error that wraps ErrLeadershipLost means that the replacement may still happen; after
// every other error the old state stays.
func (r *Raft) Install(ctx context.Context, dir string) (uint64, error) {
	if err := r.Lead(ctx); err != nil {
		return 0, err
	}
	if err := r.packRemoved(dir); err != nil {
		return 0, err
	}
	size, err := archive.DirSize(r.o.FS, dir)
	if err != nil {
		return 0, err
	}
	// the library ends the process if it runs out of space halfway
	if err := r.o.Log.Disk.RoomFor(2 * size); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrDiskFull, err)
	}
	timeout := installTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	}
	in, out := io.Pipe()
	go func() { out.CloseWithError(archive.WriteDir(out, r.o.FS, dir)) }()
	defer in.Close()
	r.installing.Store(true)
	err = r.endInstall(r.lib().Restore(&raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Size: size}, in, timeout))
	switch {
	case err == nil:
		index := r.o.Machine.Applied()
		r.markAgain()
		return index, nil
	case errors.Is(err, ErrLeadershipLost):
		return 0, err
	case errors.Is(err, raft.ErrNotLeader):
		return 0, r.notMaster()
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrEnqueueTimeout):
		return 0, fmt.Errorf("%w: %w", ErrLeadershipLost, err)
	}
	return 0, fmt.Errorf("replace the data of the cluster: %w", err)
}
