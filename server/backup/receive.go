package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/archive"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Target is the cluster into which a backup is restored.
type Target interface {
	// Replaceable returns why the data cannot be replaced now, or nil. Without force the cluster
	// must have no data.
	Replaceable(ctx context.Context, force bool) error
	// Identity returns the ids of the cluster and of this node.
	Identity() (cluster, node string)
	// Install replaces the data of the whole cluster by the store in dir, and returns its index.
	Install(ctx context.Context, dir string) (uint64, error)
}

// Receiver receives a backup in parts and restores it. It is safe for concurrent use.
type Receiver struct {
	dir    string // for unpacked files
	target Target
	log    *slog.Logger

	mu     sync.Mutex
	now    *receiving // nil = none
	closed bool
}

// receiving is a backup that is being received.
type receiving struct {
	session uint64
	force   bool
	dir     string
	out     *io.PipeWriter
	got     chan error // receives the error of unpacking, once
	next    uint64
	timer   *time.Timer
}

// NewReceiver returns a receiver for target, whose data are in dir.
func NewReceiver(dir string, target Target, log *slog.Logger) *Receiver {
	return &Receiver{dir: filepath.Join(dir, ScratchName), target: target, log: log}
}

// Take carries out a request and returns its session, and for a commit the index of the data. It
// receives one backup at a time. Errors are *protocol.Error or faults of the node.
func (r *Receiver) Take(ctx context.Context, q *protocol.Restore) (session, applied uint64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if q.Session == 0 {
		if q.Step != protocol.RestoreWrite {
			return 0, 0, protocol.Errorf(protocol.CodeBadRequest, "there is nothing to commit or cancel: no session is specified")
		}
		if err := r.begin(ctx, q.Force); err != nil {
			return 0, 0, err
		}
	} else if r.now == nil || r.now.session != q.Session {
		return 0, 0, protocol.Errorf(protocol.CodeNotFound, "there is no restore %d here: it has ended, or no data arrived for "+
			"%s; start again",
			q.Session, idleTimeout)
	}
	now := r.now
	switch q.Step {
	case protocol.RestoreWrite:
		err = now.write(q.Offset, q.Data)
		now.timer.Reset(idleTimeout)
	case protocol.RestoreCommit:
		now.timer.Stop()
		applied, err = r.commit(ctx, now)
		r.end()
	case protocol.RestoreCancel:
		r.end()
	default:
		err = protocol.Errorf(protocol.CodeBadRequest, "step %d: want 0 (write), 1 (commit) or 2 (cancel)", q.Step)
	}
	if errors.Is(err, archive.ErrDamaged) || errors.Is(err, ErrDamaged) || errors.Is(err, ErrFormat) || errors.Is(err, ErrShare) ||
		errors.Is(err, newer.Err) {
		err = protocol.Errorf(protocol.CodeBadRequest, "the backup is rejected, nothing has changed: %v", err)
	}
	return now.session, applied, err
}

// begin starts a session.
func (r *Receiver) begin(ctx context.Context, force bool) error {
	if r.closed {
		return protocol.Errorf(protocol.CodeUnavailable, "this node is shutting down")
	}
	if r.now != nil {
		return protocol.Errorf(protocol.CodeOverloaded, "another backup is being restored; it expires %s after its last part", idleTimeout)
	}
	if err := r.target.Replaceable(ctx, force); err != nil {
		return err
	}
	if err := os.MkdirAll(r.dir, 0o700); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(r.dir, "restore-")
	if err != nil {
		return err
	}
	in, out := io.Pipe()
	now := &receiving{session: newSession(), force: force, dir: dir, out: out, got: make(chan error, 1)}
	go func() {
		err := archive.ReadDir(in, vfs.Default, dir)
		in.CloseWithError(err) // unblocks a writer
		now.got <- err
	}()
	now.timer = time.AfterFunc(idleTimeout, func() { r.expire(now) })
	r.now = now
	return nil
}

// write adds a part. It accepts the previous part again, which a client repeats after a lost
// answer.
func (r *receiving) write(offset uint64, data []byte) error {
	switch end := offset + uint64(len(data)); {
	case end == r.next && offset < r.next:
		return nil
	case offset != r.next:
		return protocol.Errorf(protocol.CodeBadRequest, "got a part at byte %d, expected byte %d", offset, r.next)
	}
	n, err := r.out.Write(data)
	r.next += uint64(n)
	return err
}

// commit checks every block and record that was received, and installs them.
func (r *Receiver) commit(ctx context.Context, now *receiving) (uint64, error) {
	now.out.Close()
	err := <-now.got
	now.got <- err // for end
	if err != nil {
		return 0, err
	}
	m, report, err := check(now.dir)
	if err != nil {
		return 0, err
	}
	if err := r.target.Replaceable(ctx, now.force); err != nil {
		return 0, err
	}
	cluster, node := r.target.Identity()
	to := store.Origin{Cluster: cluster, Node: node, Applied: report.Applied, Epoch: store.NewEpoch()}
	if err := store.Renumber(now.dir, store.Options{Logger: r.log}, to); err != nil {
		return 0, err
	}
	applied, err := r.target.Install(ctx, now.dir)
	if err == nil {
		r.log.Warn("the data were replaced by a backup", "of_cluster", m.Cluster, "of_index", m.Applied, "applied", applied,
			"subjects", report.Subjects, "reports", report.Reports)
	}
	return applied, err
}

// check reads everything in an unpacked backup and removes BACKUP, so that the directory is a
// store.
func check(dir string) (Meta, store.Report, error) {
	m, err := readMeta(dir)
	if err != nil {
		return m, store.Report{}, err
	}
	if err := os.Remove(filepath.Join(dir, metaName)); err != nil {
		return m, store.Report{}, err
	}
	report, err := store.Verify(dir)
	switch {
	case errors.Is(err, store.ErrFormat):
		return m, report, fmt.Errorf("%w: made by version %s: %w", ErrFormat, m.Program, err)
	case err != nil:
		return m, report, fmt.Errorf("%w: %w", ErrDamaged, err)
	case report.Applied != m.Applied:
		return m, report, fmt.Errorf("%w: its data end at index %d, but it declares index %d", ErrDamaged, report.Applied, m.Applied)
	}
	return m, report, checkWhole(&report)
}

// expire ends a session that has received nothing for idleTimeout.
func (r *Receiver) expire(now *receiving) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.now == now {
		r.log.Warn("abandoned an idle restore", "bytes", now.next)
		r.end()
	}
}

// end removes the files of the session.
func (r *Receiver) end() {
	now := r.now
	r.now = nil
	now.timer.Stop()
	now.out.CloseWithError(io.ErrUnexpectedEOF)
	<-now.got
	_ = os.RemoveAll(now.dir) // the next start removes the rest
}

// Close ends the session, and makes Take return errors.
func (r *Receiver) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	if r.now != nil {
		r.end()
	}
	return nil
}
