package checkpoint

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

// oneObject is a bucket in which every name has the same content.
type oneObject struct {
	Bucket
	content []byte
}

func (o oneObject) Get(context.Context, string) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(o.content)), nil
}

// A manifest is rejected with its cause, or names distinct files directly inside its folder.
func FuzzManifest(f *testing.F) {
	const cluster = "00112233445566778899aabbccddeeff"
	fixtures, _ := filepath.Glob("testdata/format-*/" + cluster + "/shard-1-of-2/*.json")
	for _, name := range fixtures {
		fixture, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(fixture)
		f.Add(bytes.Replace(fixture, []byte("DURABLE"), []byte("../DURABLE"), 1))
		f.Add(bytes.Replace(fixture, []byte(`"sha256": "`), []byte(`"sha256": "../`), 1))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		k := &Keeper{o: Options{Bucket: oneObject{content: text}}, shard: 1, shards: 2}
		m, err := k.readManifest(t.Context(), cluster, "manifest")
		if err != nil {
			if !errors.Is(err, stream.ErrForeign) && !errors.Is(err, stream.ErrDamaged) && !errors.Is(err, stream.ErrNewer) {
				t.Fatalf("an error without a cause: %v", err)
			}
			return
		}
		for _, o := range m.objects("shard") {
			if folder := path.Dir(o.name); path.Dir(folder) != "shard" && folder != sharedFolder(cluster, 1, 2) || o.Size < 0 {
				t.Fatalf("accepted %+v", o)
			}
		}
		seen := map[string]bool{}
		for _, file := range m.Files {
			name := path.Join("store", file.Name)
			if path.Dir(name) != "store" || seen[name] || file.Size < 0 {
				t.Fatalf("accepted %q with %d bytes", name, file.Size)
			}
			seen[name] = true
		}
	})
}

// Pruning deletes the objects of an entry, so none may belong to another index or folder.
func FuzzListing(f *testing.F) {
	f.Add("s/00000000000000000003.json\ns/00000000000000000003-A/1.sst\ns/00000000000000000009.damaged\nother/00000000000000000003.json")
	f.Fuzz(func(t *testing.T, names string) {
		all := entriesOf(strings.Split(names, "\n"), "s")
		for i, e := range all {
			if i > 0 && all[i-1].index <= e.index || e.complete != (e.objects[0] == e.base+manifestSuffix) {
				t.Fatalf("entry %d is %+v", i, e)
			}
			for _, name := range e.objects {
				if !strings.HasPrefix(name, "s/"+indexName(e.index)) {
					t.Fatalf("%q belongs to index %d", name, e.index)
				}
			}
		}
	})
}
