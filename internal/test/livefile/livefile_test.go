package livefile_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/livefile"
)

func TestDamageKeepsWhatTheNodeDoesMeanwhile(t *testing.T) {
	const gone = "(no file)"
	flip := func(b []byte) []byte { b[1] ^= 1; return b }
	cut := func(b []byte) []byte { return b[:1] }
	remove := func([]byte) []byte { return nil }
	extend := func(path string) error { return os.WriteFile(path, []byte("abcd"), 0o600) }
	for name, c := range map[string]struct {
		file, was, want string
		change          func([]byte) []byte
		meanwhile       func(path string) error
		damaged         bool
	}{
		"a bit flips":                {"d/f", "abc", "acc", flip, nil, true},
		"it is cut":                  {"d/f", "abc", "a", cut, nil, true},
		"it is removed":              {"d/f", "abc", gone, remove, nil, true},
		"the node extends it":        {"d/f", "abc", "accd", flip, extend, true},
		"the node removes it":        {"d/f", "abc", gone, flip, os.Remove, true},
		"the node removes it first":  {"d/f", "abc", gone, remove, os.Remove, false},
		"it is gone before":          {"d/f", gone, gone, flip, nil, false},
		"it is still empty":          {"d/f", "", "", flip, nil, false},
		"it is temporary":            {"d/f.tmp", "abc", "abc", flip, nil, false},
		"its directory is temporary": {"d.tmp/f", "abc", "abc", flip, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), c.file)
			must(t, os.Mkdir(filepath.Dir(path), 0o700))
			if c.was != gone {
				must(t, os.WriteFile(path, []byte(c.was), 0o600))
			}
			damaged := livefile.Damage(t, path, func(b []byte) []byte {
				if c.meanwhile != nil {
					must(t, c.meanwhile(path))
				}
				return c.change(b)
			})
			got, err := os.ReadFile(path)
			if os.IsNotExist(err) {
				got, err = []byte(gone), nil
			}
			if err != nil || string(got) != c.want || damaged != c.damaged {
				t.Errorf("got %q, damaged %v, %v; want %q, damaged %v", got, damaged, err, c.want, c.damaged)
			}
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
