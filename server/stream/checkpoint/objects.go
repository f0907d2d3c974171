package checkpoint

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
)

const (
	hashDigits = 2 * sha256.Size
	// partBytes is the size of the parts of a file that the store appends to. All but the last stay
	// the same. Flushing the write-ahead log instead would cause compactions, and since new rows
	// are spread over all subjects, those rewrite a whole level.
	partBytes = 1 << 20
)

// object is a file of a checkpoint, or a part of one, in the bucket.
type object struct {
	content
	name   string
	file   string // its name in the store
	offset int64
}

func isHash(text string) bool {
	return len(text) == hashDigits && strings.Trim(text, "0123456789abcdef") == ""
}

// sharedFolder returns where a shard's shared files are. Release 0.2.0 deletes nothing there.
func sharedFolder(cluster string, shard, shards int) string {
	return path.Join(cluster, "files", shardName(shard, shards))
}

// pieces returns the objects of a file in order. parent is the folder of the manifest.
func (m *manifest) pieces(parent string, f *file) (all []object) {
	if m.Format == wholeFormat {
		return []object{{f.content, path.Join(parent, m.Folder, f.Name), f.Name, 0}}
	}
	parts, offset := f.Parts, int64(0)
	if len(parts) == 0 {
		parts = []content{f.content}
	}
	for _, p := range parts {
		all = append(all, object{p, path.Join(sharedFolder(m.Cluster, m.Shard, m.Shards), p.SHA256), f.Name, offset})
		offset += p.Size
	}
	return all
}

// objects returns the distinct objects of all files.
func (m *manifest) objects(parent string) (all []object) {
	seen := map[string]bool{}
	for i := range m.Files {
		for _, o := range m.pieces(parent, &m.Files[i]) {
			if !seen[o.name] {
				seen[o.name], all = true, append(all, o)
			}
		}
	}
	return all
}

// sharedHashes returns the hashes of the shared files that the checkpoint needs.
func (m *manifest) sharedHashes() (all []string) {
	if m.Format == sharedFormat {
		for _, o := range m.objects("") {
			all = append(all, o.SHA256)
		}
	}
	return all
}

// addFiles lists and hashes the files of the store in dir.
func (m *manifest) addFiles(ctx context.Context, dir string) error {
	found, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, f := range found {
		if f.Name() != "LOCK" {
			m.Files = append(m.Files, file{Name: f.Name()})
		}
	}
	return each(ctx, m.Files, func(_ context.Context, f *file) error {
		in, err := os.Open(filepath.Join(dir, f.Name))
		if err != nil {
			return err
		}
		defer in.Close()
		grows := strings.HasSuffix(f.Name, ".log") || strings.HasPrefix(f.Name, "MANIFEST-")
		if f.content, err = contentOf(in); err != nil || m.Format == wholeFormat || !grows || f.Size <= partBytes {
			return err
		}
		for offset := int64(0); offset < f.Size; offset += partBytes {
			part, err := contentOf(io.NewSectionReader(in, offset, partBytes))
			if err != nil {
				return err
			}
			f.Parts = append(f.Parts, part)
		}
		return nil
	})
}

func contentOf(r io.Reader) (content, error) {
	hash := sha256.New()
	size, err := io.Copy(hash, r)
	return content{size, hex.EncodeToString(hash.Sum(nil))}, err
}
