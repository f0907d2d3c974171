package checkpoint

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	wholeFormat  = 1 // each checkpoint has a folder with all its files
	sharedFormat = 2 // the checkpoints of a shard share files, which are named by their hashes

	// maxManifest bounds the size of a manifest, which takes about 130 bytes for each file.
	maxManifest = 64 << 20

	manifestSuffix = ".json"
	damagedSuffix  = ".damaged"
	verifiedSuffix = ".verified"
)

// manifest describes the files of one store.
type manifest struct {
	Format  int       `json:"format"`
	Cluster string    `json:"cluster"`
	Shard   int       `json:"shard"`
	Shards  int       `json:"shards"`
	Index   uint64    `json:"index"`
	Time    time.Time `json:"time"`
	Node    string    `json:"node"`             // that saved it
	Folder  string    `json:"folder,omitempty"` // whole format: of the files, beside the manifest
	ID      string    `json:"id,omitempty"`     // shared format: random
	Files   []file    `json:"files"`
}

type file struct {
	Name string `json:"name"`
	content
	Parts []content `json:"parts,omitempty"` // shared format: its objects, if there are several
}

type content struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

func (m *manifest) bytes() (sum int64) {
	for _, f := range m.Files {
		sum += f.Size
	}
	return sum
}

// wellFormed reports whether there are files, and each has a distinct name within its folder.
func (m *manifest) wellFormed() bool {
	plain := func(name string) bool {
		return name != "." && filepath.IsLocal(name) && !strings.ContainsAny(name, "/\\\x00")
	}
	named := m.Format == wholeFormat && plain(m.Folder) || m.Format == sharedFormat && m.ID != ""
	seen := map[string]bool{}
	return named && len(m.Files) > 0 && !slices.ContainsFunc(m.Files, func(f file) bool {
		repeated := seen[f.Name]
		seen[f.Name] = true
		return repeated || !plain(f.Name) || f.Size < 0 || m.Format == sharedFormat && !f.validObjects()
	})
}

// validObjects reports whether a file of the shared format consists of objects named by hashes.
func (f *file) validObjects() bool {
	left := f.Size
	for _, p := range f.Parts {
		if !isHash(p.SHA256) || p.Size <= 0 || p.Size > left {
			return false
		}
		left -= p.Size
	}
	return isHash(f.SHA256) && (len(f.Parts) == 0 || left == 0)
}

// upload returns what distinguishes manifests of the same index.
func (m *manifest) upload() string { return m.Folder + m.ID }

// readSmall returns up to maxManifest bytes of an object.
func (k *Keeper) readSmall(ctx context.Context, name string) ([]byte, error) {
	r, err := k.o.Bucket.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxManifest))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", k.address(name), err)
	}
	return text, nil
}

// readManifest returns a manifest, which must be of this node's cluster and shard.
func (k *Keeper) readManifest(ctx context.Context, cluster, name string) (*manifest, error) {
	return k.readManifestOf(ctx, cluster, k.shard, name)
}

func (k *Keeper) readManifestOf(ctx context.Context, cluster string, shard int, name string) (*manifest, error) {
	text, err := k.readSmall(ctx, name)
	if err != nil {
		return nil, err
	}
	m := &manifest{}
	switch err := json.Unmarshal(text, m); {
	case m.Format > sharedFormat:
		return nil, fmt.Errorf("%w: %s has format %d, and this program reads %d; upgrade this node", stream.ErrNewer, k.address(name),
			m.Format, sharedFormat)
	case err != nil:
		return nil, fmt.Errorf("%w: %s is not a manifest: %w", stream.ErrDamaged, k.address(name), err)
	case !m.wellFormed():
		return nil, fmt.Errorf("%w: %s has no valid format or list of files", stream.ErrDamaged, k.address(name))
	case m.Cluster != cluster || m.Shard != shard || m.Shards != k.shards:
		return nil, fmt.Errorf("%w: %s describes shard %d of %d of cluster %.40q", stream.ErrForeign, k.address(name), m.Shard, m.Shards,
			m.Cluster)
	}
	return m, nil
}

// current reports whether a manifest is still in the bucket.
func (k *Keeper) current(ctx context.Context, name string, m *manifest) (bool, error) {
	stored, err := k.readManifestOf(ctx, m.Cluster, m.Shard, name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && stored.upload() == m.upload(), err
}
