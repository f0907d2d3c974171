package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

// collectorPoll is how often an upload checks whether a collector has finished.
const collectorPoll = 250 * time.Millisecond

// uploadShared ensures that the bucket has every object of a manifest of the shared format, intact.
// Their files are in dir. After a failure, the next call skips what this one has verified.
func (s *saver) uploadShared(ctx context.Context, dir string, m *manifest, own entries, held *tenure) error {
	objects := m.objects("")
	stored, err := s.reserve(ctx, m, held)
	if err != nil {
		return err
	}
	trusted, resumed := s.trusted(own), s.uploaded
	var mu sync.Mutex
	s.uploaded = map[string]bool{}
	for _, o := range objects {
		s.uploaded[o.name] = resumed[o.name] && stored[o.name]
	}
	err = each(ctx, objects, func(ctx context.Context, o *object) error {
		if stored[o.name] && (trusted[o.name] || resumed[o.name]) {
			return nil
		}
		err := s.ensure(ctx, dir, o, stored[o.name])
		mu.Lock()
		defer mu.Unlock()
		s.uploaded[o.name] = err == nil
		return err
	})
	if err != nil {
		return err
	}
	s.uploaded = nil
	if stored, err = s.reserve(ctx, m, held); err != nil { // the lease may have lapsed meanwhile
		return err
	}
	return each(ctx, objects, func(ctx context.Context, o *object) error {
		if stored[o.name] {
			return nil
		}
		return s.put(ctx, dir, o)
	})
}

// reserve protects the objects of a manifest from collectors, and then lists the shared files.
func (s *saver) reserve(ctx context.Context, m *manifest, held *tenure) (stored map[string]bool, err error) {
	if err := held.write(ctx, func(l *lease) { l.Hashes = m.sharedHashes() }); err != nil {
		return nil, err
	}
	for {
		if err := s.readLeases(ctx); err != nil {
			return nil, err
		}
		if !s.othersHold(collectSuffix) {
			names, err := s.o.Bucket.List(ctx, sharedFolder(m.Cluster, m.Shard, m.Shards)+"/")
			return setOf(names), err
		}
		if err := pause.For(ctx, collectorPoll); err != nil {
			return nil, err
		}
	}
}

// trusted returns the objects that may be reused unread: those of an intact checkpoint that no
// damaged one shares.
func (s *saver) trusted(own entries) map[string]bool {
	trusted := map[string]bool{}
	for _, e := range own {
		for _, o := range s.objectsOf(e) {
			before, seen := trusted[o.name]
			trusted[o.name] = !e.damaged && (before || !seen)
		}
	}
	return trusted
}

// ensure uploads an object, unless it is stored and proves intact.
func (k *Keeper) ensure(ctx context.Context, dir string, o *object, stored bool) error {
	if stored {
		err := k.check(ctx, o)
		if !errors.Is(err, stream.ErrDamaged) {
			return err
		}
		k.o.Logger.Warn("uploading a damaged checkpoint file again", "error", err)
	}
	return k.put(ctx, dir, o)
}

// collect deletes expired leases, and the shared files that no manifest and no upload needs. names
// is a recent listing of the cluster.
func (s *saver) collect(ctx context.Context, cluster string, names []string) error {
	if len(s.garbage(cluster, names)) == 0 {
		return nil
	}
	held, err := s.acquire(ctx, collectSuffix, nil)
	if err != nil {
		return err
	}
	defer held.end(ctx, false)
	s.manifests = nil // one may have been replaced
	if names, _, err = s.survey(ctx, cluster); err != nil {
		return err
	}
	for _, name := range s.garbage(cluster, names) {
		ctx, cancel := context.WithDeadline(ctx, held.valid())
		err := s.o.Bucket.Delete(ctx, name)
		cancel()
		if err != nil {
			return fmt.Errorf("delete an unused checkpoint file: %w", err)
		}
	}
	return nil
}

// garbage returns what collect deletes, judging by the latest survey.
func (s *saver) garbage(cluster string, names []string) (unused []string) {
	needed := map[string]bool{}
	need := func(hashes []string) {
		for _, hash := range hashes {
			needed[hash] = true
		}
	}
	for _, m := range s.manifests {
		if m.Format > sharedFormat {
			return nil // it may need any file
		}
		need(m.sharedHashes())
	}
	for name, l := range s.leases {
		if l.within(resumeTerms) {
			need(l.Hashes)
		} else {
			unused = append(unused, name)
		}
	}
	folder := sharedFolder(cluster, s.shard, s.shards)
	for _, name := range names {
		// The temporary files of a directory also begin with their hash.
		base := path.Base(name)
		if hash := base[:min(len(base), hashDigits)]; path.Dir(name) == folder && isHash(hash) && !needed[hash] {
			unused = append(unused, name)
		}
	}
	return unused
}
