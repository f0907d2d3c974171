package replica

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// scratchName is the directory for temporary copies. It is deleted at start.
const scratchName = "scratch"

// snapshotStore is the library's snapshot store. A snapshot that it opens knows its metadata, which
// Restore needs, and a damaged one is reported.
type snapshotStore struct {
	*raftfiles.Snapshots
	damaged func(error)
	begins  func(index uint64) error // called before a snapshot is created
}

// Create begins a snapshot.
func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, servers raft.Configuration, serversIndex uint64,
	t raft.Transport) (raft.SnapshotSink, error) {
	if err := s.begins(index); err != nil {
		return nil, err
	}
	return s.Snapshots.Create(version, index, term, servers, serversIndex, t)
}

// openSnapshot is an open snapshot.
type openSnapshot struct {
	io.ReadCloser
	meta *raft.SnapshotMeta
}

// Open opens a snapshot.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, r, err := s.Snapshots.Open(id)
	if errors.Is(err, raftfiles.ErrDamaged) {
		s.damaged(err)
	}
	if err != nil {
		return nil, nil, err
	}
	return meta, &openSnapshot{r, meta}, nil
}

// newest returns the metadata of the newest snapshot, or nil.
func (s *snapshotStore) newest() (*raft.SnapshotMeta, error) {
	all, err := s.List()
	if err != nil || len(all) == 0 {
		return nil, err
	}
	return all[0], nil
}

// metaOf returns the metadata of the snapshot that r reads, looking through the library's wrappers;
// nil if r does not read one.
func metaOf(r io.ReadCloser) *raft.SnapshotMeta {
	for {
		switch w := r.(type) {
		case *openSnapshot:
			return w.meta
		case raft.ReadCloserWrapper:
			r = w.WrappedReadCloser()
		default:
			return nil
		}
	}
}

// firstSnapshot makes the machine's data the beginning of a new log: a snapshot at its applied
// index, with this node as the only member. The following entries continue that numbering, so that
// log index and applied index stay equal.
func (r *Raft) firstSnapshot(servers raft.Configuration) error {
	applied := r.o.Machine.Applied()
	sink, err := r.snaps.Create(raft.SnapshotVersionMax, applied, firstTerm, servers, applied, r.transport)
	if err != nil {
		return err
	}
	f := &fsm{r: r}
	copied, err := f.copyMachine()
	if err != nil {
		_ = sink.Cancel() // the first error is returned
		return err
	}
	defer copied.Release()
	if err := copied.Persist(sink); err != nil {
		_ = sink.Cancel()
		return err
	}
	return sink.Close()
}

// snapshotDamaged handles a snapshot that cannot be sent to others. Since the machine has its data,
// a new snapshot is taken.
func (r *Raft) snapshotDamaged(err error) {
	if r.retake.CompareAndSwap(false, true) {
		r.o.Logger.Error("the newest snapshot is damaged; taking a new one", "error", err)
	}
}
