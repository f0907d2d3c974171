package backup

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/archive"
	"github.com/kamaitachi/kamaitachi/server/store"
)

const (
	// maxSessions bounds the backups that a node sends at the same time.
	maxSessions = 2
	// idleTimeout is the time after its newest part at which a session ends.
	idleTimeout = time.Minute
	// ScratchName is the directory for temporary files, below that of the node. It is emptied at
	// start.
	ScratchName = "backup"
)

// Source is the state that is backed up.
type Source interface {
	// Checkpoint copies the state into dir, which must not exist.
	Checkpoint(dir string) error
}

// Sender sends backups of a node in parts. It is safe for concurrent use.
type Sender struct {
	dir     string // for checkpoints
	source  Source
	program string
	log     *slog.Logger

	mu     sync.Mutex
	open   map[uint64]*sending
	held   []*held // oldest first
	closed bool
}

// sending is a backup that is being sent.
type sending struct {
	dir     string
	applied uint64
	total   int64
	timer   *time.Timer

	mu    sync.Mutex // of what follows
	in    *io.PipeReader
	ended chan struct{} // closed when nothing more is written to the pipe
	next  uint64        // offset of the next part
	part  []byte        // the newest part, for a client that lost the answer
}

// NewSender returns a sender of source, whose data are in dir. program is the version of this
// program.
func NewSender(dir, program string, source Source, log *slog.Logger) (*Sender, error) {
	scratch := filepath.Join(dir, ScratchName)
	if err := os.RemoveAll(scratch); err != nil {
		return nil, err
	}
	return &Sender{dir: scratch, source: source, program: program, log: log, open: map[uint64]*sending{}}, nil
}

// Part reads the requested part into part, and returns the applied index of the backup. A request
// with At needs an earlier Hold, or a state that is still at that index. Errors are *protocol.Error
// or faults of the node.
func (s *Sender) Part(q *protocol.Backup, part *protocol.BackupPart) (applied uint64, err error) {
	*part = protocol.BackupPart{Data: part.Data[:0]}
	session := q.Session
	if session == 0 {
		if session, err = s.begin(q.At); err != nil {
			return 0, err
		}
	}
	s.mu.Lock()
	b := s.open[session]
	s.mu.Unlock()
	if b == nil {
		return 0, protocol.Errorf(protocol.CodeNotFound, "there is no backup %d: it has ended, or no part was requested for "+
			"%s; start again",
			session, idleTimeout)
	}
	part.Session, part.Total = session, uint64(b.total)
	if q.End {
		s.end(session)
		return b.applied, nil
	}
	part.Data, err = b.read(q.Offset, part.Data)
	if err != nil {
		var e *protocol.Error
		if !errors.As(err, &e) {
			s.end(session)
		}
		return 0, err
	}
	b.timer.Reset(idleTimeout)
	return b.applied, nil
}

// begin makes a checkpoint of a held index, or of the state if that is 0, and starts a session.
func (s *Sender) begin(at uint64) (uint64, error) {
	session := newSession()
	s.mu.Lock()
	if s.closed || len(s.open) >= maxSessions {
		s.mu.Unlock()
		return 0, protocol.Errorf(protocol.CodeOverloaded, "this node is already sending %d backups; try again when one "+
			"has finished", maxSessions)
	}
	s.open[session] = nil // reserves a place
	s.mu.Unlock()
	b, err := s.checkpoint(session, at)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil && s.closed {
		b.end()
		err = protocol.Errorf(protocol.CodeUnavailable, "this node is shutting down")
	}
	if err != nil {
		delete(s.open, session)
		return 0, err
	}
	b.timer = time.AfterFunc(idleTimeout, func() { s.end(session) })
	s.open[session] = b
	s.log.Info("starting a backup", "applied", b.applied, "bytes", b.total)
	return session, nil
}

// checkpoint copies the state, by hard links, and starts to read it.
func (s *Sender) checkpoint(session, at uint64) (_ *sending, err error) {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return nil, err
	}
	b := &sending{dir: filepath.Join(s.dir, "send-"+strconv.FormatUint(session, 16)), ended: make(chan struct{})}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(b.dir))
		}
	}()
	source := s.sourceAt(at)
	if err := source.Checkpoint(b.dir); err != nil {
		return nil, err
	}
	if b.applied, err = describe(b.dir, s.program, s.log); err != nil {
		return nil, err
	}
	if at != 0 && b.applied != at {
		if _, ok := source.(*held); !ok {
			return nil, notHeld(at)
		}
		return nil, fmt.Errorf("the copy that was held for index %d is at index %d", at, b.applied)
	}
	if b.total, err = archive.DirSize(vfs.Default, b.dir); err != nil {
		return nil, err
	}
	in, out := io.Pipe()
	b.in = in
	go func() {
		defer close(b.ended)
		out.CloseWithError(archive.WriteDir(out, vfs.Default, b.dir))
	}()
	return b, nil
}

// describe writes BACKUP into a checkpoint and returns its index. The index is read from the
// checkpoint, since a node continues to apply writes.
func describe(dir, program string, log *slog.Logger) (applied uint64, err error) {
	st, err := store.Open(dir, store.Options{ReadOnly: true, Logger: log})
	if err != nil {
		return 0, err
	}
	m := Meta{Format: format, Program: program, Cluster: st.ClusterID(), Node: st.NodeID(), Applied: st.Applied(),
		Time: time.Now().UTC().Truncate(time.Second)}
	return m.Applied, errors.Join(st.Close(), writeMeta(dir, m))
}

// read appends the part at offset to dst.
func (s *sending) read(offset uint64, dst []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if before := s.next - uint64(len(s.part)); offset == before && len(s.part) > 0 {
		return append(dst, s.part...), nil
	}
	if offset != s.next {
		return dst, protocol.Errorf(protocol.CodeBadRequest, "a part at byte %d was requested, expected byte %d", offset, s.next)
	}
	if s.part == nil {
		s.part = make([]byte, protocol.MaxBackupPart)
	}
	n, err := io.ReadFull(s.in, s.part[:cap(s.part)])
	if err != nil && err != io.EOF && !errors.Is(err, io.ErrUnexpectedEOF) {
		return dst, fmt.Errorf("read the backup: %w", err)
	}
	s.part = s.part[:n]
	s.next += uint64(n)
	return append(dst, s.part...), nil
}

// end stops reading and removes the files.
func (s *sending) end() {
	if s.timer != nil {
		s.timer.Stop()
	}
	s.in.Close() // unblocks a reader
	<-s.ended
	_ = os.RemoveAll(s.dir) // what stays is removed at the next start
}

// end ends a session if it exists.
func (s *Sender) end(session uint64) {
	s.mu.Lock()
	b := s.open[session]
	if b != nil {
		delete(s.open, session)
	}
	s.mu.Unlock()
	if b != nil {
		b.end()
	}
}

// Close ends all sessions, and makes Part return errors.
func (s *Sender) Close() error {
	s.mu.Lock()
	s.closed = true
	var open []*sending
	for session, b := range s.open {
		if b != nil {
			open = append(open, b)
			delete(s.open, session)
		}
	}
	held := s.held
	s.held = nil
	s.mu.Unlock()
	for _, b := range open {
		b.end()
	}
	for _, h := range held {
		h.timer.Stop()
		h.remove()
	}
	return nil
}

// newSession returns the number of a session: not 0, and known to its client only.
func newSession() uint64 {
	var b [8]byte
	rand.Read(b[:]) // it never fails
	return binary.LittleEndian.Uint64(b[:]) | 1
}
