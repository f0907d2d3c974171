package checkpoint

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

// saver is the state of Run.
type saver struct {
	*Keeper
	trim func(ctx context.Context, before uint64) error

	// What the latest survey found of this shard.
	manifests   map[uint64]*manifest // by index; later surveys reuse them
	leases      map[string]sighting  // by name
	newest      uint64               // index of the newest intact checkpoint; 0 = none
	spare       uint64               // index of the one before it; 0 = none
	since       time.Time            // when the newest was saved, or when Run began
	newestBytes int64                // the log's AppliedBytes at about that time
	unfinished  int                  // number of objects in newer uploads of the whole format
	progressed  time.Time            // when that number last changed

	wanted   time.Time            // since when a checkpoint is needed; zero = none is
	hurry    time.Duration        // between cycles under pressure
	uploaded map[string]bool      // the objects that a failed upload has verified
	audited  time.Time            // when an audit last read files
	checked  map[string]time.Time // when each object was last read
	trimmed  uint64               // this node has removed the records before it
}

// Run implements stream.Keeper.
func (k *Keeper) Run(ctx context.Context, trim func(ctx context.Context, before uint64) error) {
	s := &saver{Keeper: k, trim: trim, since: time.Now(), audited: time.Now()}
	for probed := false; ; {
		probed = probed || k.probe(ctx)
		log := k.logStatus()
		felt := s.pressure(log)
		err := s.cycle(ctx)
		if ctx.Err() != nil {
			return
		}
		k.update(func(status *stream.KeeperStatus) {
			if status.Err = err; err != nil {
				status.Failed++
			}
		})
		if err != nil {
			k.lines.Warn("cycle", "checkpoints are failing, so the log is not trimmed", "error", err)
		}
		if s.rest(ctx, log, felt) != nil {
			return
		}
	}
}

// cycle checks the checkpoints, saves one if it is due, and removes what is no longer needed. A
// failed step does not stop those that can do without it.
func (s *saver) cycle(ctx context.Context) error {
	cluster, _ := s.state.Identity()
	log := s.logStatus()
	p := s.pressure(log)
	read := p != full && time.Since(s.audited) >= s.o.Every
	if read {
		s.manifests = nil
	}
	names, own, err := s.survey(ctx, cluster)
	if err != nil {
		return err
	}
	if p == filling {
		p = s.pressure(log) // another node may have saved meanwhile
	}
	var held *tenure
	var saving error
	if s.due(own, p) { // the lease comes first, or another node would take over during a long audit
		held, saving = s.acquire(ctx, uploadSuffix, s.leases[s.leaseName(uploadSuffix)].Hashes)
	}
	damaged, auditing := s.audit(ctx, names, own, read || held != nil && p == calm)
	if held != nil {
		saving = s.save(ctx, cluster, held)
		held.end(ctx, saving != nil)
	}
	failed := cmp.Or(during("save a checkpoint", saving), during("check the checkpoints", auditing))
	if held != nil || damaged {
		if names, own, err = s.survey(ctx, cluster); err != nil {
			return cmp.Or(failed, err)
		}
	}
	if held != nil && saving == nil {
		s.newestBytes = log.AppliedBytes
	}
	if auditing == nil {
		failed = cmp.Or(failed, during("trim the log", s.trimLog(ctx, cluster, names)))
	}
	return cmp.Or(failed, during("delete old checkpoints", s.prune(ctx, own)), s.collect(ctx, cluster, names),
		s.pruneStaged(ctx, cluster, names, s.trimmed))
}

func during(step string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", step, err)
}

// survey lists the objects of the cluster, and notes what changed for this shard. It reads the
// leases first, since an upload writes its manifest before it deletes its lease.
func (s *saver) survey(ctx context.Context, cluster string) (names []string, own entries, err error) {
	if err := s.readLeases(ctx); err != nil {
		return nil, nil, err
	}
	if names, err = s.o.Bucket.List(ctx, cluster+"/"); err != nil {
		return nil, nil, err
	}
	own = entriesOf(names, path.Join(cluster, s.shardName(s.shard)))
	manifests := map[uint64]*manifest{}
	for _, e := range own {
		if m, err := s.manifestOf(ctx, cluster, e); err != nil {
			return nil, nil, err
		} else if m != nil {
			m.Index, manifests[e.index] = e.index, m
		}
	}
	s.manifests, s.spare = manifests, 0
	if e := own.intact(1); e != nil {
		s.note(manifests[e.index])
	} else {
		s.note(&manifest{})
	}
	if e := own.intact(minKeep); e != nil {
		s.spare = e.index
	}
	if n := own.unfinished(s.newest); n != s.unfinished {
		s.unfinished, s.progressed = n, time.Now()
	}
	for _, e := range own {
		if e.damaged {
			names = append(names, e.base+damagedSuffix) // it may be newer than the listing
		}
	}
	return names, own, nil
}

// manifestOf returns the manifest of an entry. If it returns none, the entry is no longer intact.
func (s *saver) manifestOf(ctx context.Context, cluster string, e *entry) (*manifest, error) {
	if !e.complete {
		return nil, nil
	}
	if m := s.manifests[e.index]; m != nil {
		return m, nil
	}
	m, err := s.readManifest(ctx, cluster, e.base+manifestSuffix)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		e.complete, err = false, nil
	case errors.Is(err, stream.ErrNewer): // an upgraded node saves them
		return &manifest{Format: sharedFormat + 1, Time: time.Now()}, nil
	case errors.Is(err, stream.ErrDamaged), errors.Is(err, stream.ErrForeign):
		if e.damaged {
			return nil, nil
		}
		err = s.reportDamage(ctx, e, err)
	}
	return m, err
}

// note records the newest checkpoint. Its time is from another node's clock, so its age is clamped.
func (s *saver) note(m *manifest) {
	if m.Index != s.newest {
		s.newest, s.since = m.Index, time.Now().Add(-min(max(time.Since(m.Time), 0), s.o.Every))
		s.newestBytes, s.wanted = s.logStatus().AppliedBytes, time.Time{}
	}
	s.update(func(status *stream.KeeperStatus) {
		status.Index, status.Time, status.Bytes = m.Index, m.Time, m.bytes()
	})
}

// prune deletes everything in this shard's folder that is older than the checkpoints to keep.
func (s *saver) prune(ctx context.Context, own entries) error {
	oldest := own.intact(s.o.Keep)
	for _, e := range own {
		if oldest != nil && e.index < oldest.index {
			if err := s.deleteAll(ctx, e.objects); err != nil {
				return err
			}
			delete(s.manifests, e.index)
		}
	}
	return nil
}
