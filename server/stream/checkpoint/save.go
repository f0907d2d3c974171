package checkpoint

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

// save uploads a copy of the store, under a lease.
func (s *saver) save(ctx context.Context, cluster string, held *tenure) error {
	began, sent := time.Now(), s.Status().Uploaded
	s.manifests = nil // one may have been replaced
	_, own, err := s.survey(ctx, cluster)
	if err != nil {
		return err
	}
	dir, err := s.temporary()
	if err != nil {
		return err
	}
	defer s.discard(dir)
	if err := s.state.Checkpoint(dir); err != nil {
		return err
	}
	m, err := s.describe(ctx, dir, true) // local damage must not replace intact checkpoints
	if err != nil {
		return err
	}
	folder := path.Join(cluster, s.shardName(s.shard))
	m.Format, m.ID = sharedFormat, rand.Text()
	if err := m.addFiles(ctx, dir); err != nil {
		return err
	}
	if err := s.uploadShared(ctx, dir, m, own, held); err != nil {
		return err
	}
	delete(s.manifests, m.Index)
	if ours, err := s.commit(ctx, folder, m, own); !ours {
		return err
	}
	s.update(func(status *stream.KeeperStatus) { status.Saved++ })
	s.o.Logger.Info("saved a checkpoint", "index", m.Index, "bytes", m.bytes(), "uploaded", s.Status().Uploaded-sent,
		"took", time.Since(began).Round(time.Millisecond))
	return nil
}

// commit publishes the manifest of an upload, in place of a damaged one. It returns neither ours
// nor an error if another node was first.
func (k *Keeper) commit(ctx context.Context, folder string, m *manifest, own entries) (ours bool, err error) {
	base := path.Join(folder, indexName(m.Index))
	if slices.ContainsFunc(own, func(e *entry) bool { return e.index == m.Index && e.damaged }) {
		// Its files are left to pruning, since some may be another node's replacement.
		err = k.deleteAll(ctx, []string{base + manifestSuffix, base + damagedSuffix})
	}
	if err == nil {
		err = k.publish(ctx, base+manifestSuffix, m)
	}
	if err == nil {
		return true, nil
	}
	ours, unknown := k.current(ctx, base+manifestSuffix, m) // the response to a successful attempt may be lost
	if unknown != nil {
		return false, err // the manifest may exist, so its files stay
	}
	if ours || errors.Is(err, ErrExists) {
		return ours, nil
	}
	return false, err
}

// publish writes a manifest unless it exists. Without conditional writes, two nodes may both write
// it. That is safe, since either manifest describes a verified store at the same index.
func (k *Keeper) publish(ctx context.Context, name string, m *manifest) error {
	m.Time = time.Now()
	text, err := json.MarshalIndent(m, "", "\t")
	if err != nil {
		return err
	}
	if err := k.o.Bucket.Create(ctx, name, text); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	if _, err := k.readSmall(ctx, name); err == nil {
		return ErrExists
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return k.o.Bucket.Put(ctx, name, bytes.NewReader(text), int64(len(text)))
}

// probe warns if the bucket lacks conditional writes, and reports whether it could tell.
func (k *Keeper) probe(ctx context.Context) bool {
	name, content := k.leaseName(".probe"), []byte("{}")
	err := k.o.Bucket.Create(ctx, name, content)
	if err == nil {
		err = k.o.Bucket.Create(ctx, name, content)
	}
	const effect = ", so checkpoints are saved without them; a download may have to restart when two nodes save at once"
	switch {
	case errors.Is(err, ErrExists):
	case err == nil:
		k.o.Logger.Warn("the bucket ignores conditional writes"+effect, "location", k.address(""))
	case errors.Is(err, errors.ErrUnsupported):
		k.o.Logger.Warn("the bucket rejects conditional writes"+effect, "error", err)
	default:
		if ctx.Err() == nil {
			k.lines.Warn("probe", "a conditional write to the bucket failed; checkpoints may fail too", "error", err)
		}
		return false
	}
	if err := k.o.Bucket.Delete(ctx, name); err != nil && ctx.Err() == nil {
		k.o.Logger.Warn("cannot delete from the bucket; old checkpoints may pile up", "error", err)
	}
	return true
}
