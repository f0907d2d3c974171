package store

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/livefile"
)

// free is a pace that does not wait.
func free(int) error { return nil }

// flip changes a byte in the middle of a file in place, and returns its path; "" if it is gone.
func flip(t *testing.T, dir, pattern string) string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	must(t, err)
	if len(paths) == 0 || !livefile.Damage(t, paths[len(paths)-1], func(b []byte) []byte { b[len(b)/2] ^= 4; return b }) {
		return ""
	}
	return paths[len(paths)-1]
}

// An open store finds a damaged byte in any file on which it depends: it names data files, the
// manifest and the options, and makes the marks anew.
func TestScrubFindsDamageInOpenStore(t *testing.T) {
	for pattern, mended := range map[string]bool{
		"*" + tableSuffix: false, "MANIFEST-*": false, optionsPrefix + "*": false, durableName: true, syncedName: true,
	} {
		t.Run(pattern, func(t *testing.T) {
			dir := t.TempDir()
			s := mustOpen(t, dir, Options{Logger: quiet()})
			defer func() { must(t, s.Close()) }()
			commit(t, s, 7, func(b *Batch) { market(b, 0, 300, 4) })
			if damaged, err := s.Scrub(free); err != nil || len(damaged) > 0 {
				t.Fatalf("before any damage: %v, %v", damaged, err)
			}
			path, damaged, err := "", []*Damage(nil), error(nil)
			for range 10 { // a data file may be merged into another one before it is read
				name := pattern
				if pattern == "*"+tableSuffix {
					used, err := s.dataFiles()
					must(t, err)
					name = used[0]
				}
				if path = flip(t, dir, name); path == "" {
					continue
				}
				if damaged, err = s.Scrub(free); mended || err != nil || len(damaged) > 0 {
					break
				}
			}
			if named := len(damaged) == 1 && damaged[0].File == path; path == "" || err != nil || named == mended {
				t.Errorf("%q is damaged: %v, %v", path, damaged, err)
			}
			if damaged, err := s.Scrub(free); mended && (err != nil || len(damaged) > 0) {
				t.Errorf("%s is made anew: %v, %v", path, damaged, err)
			}
		})
	}
}

// While a store is written to, what is half written is not taken for damage.
func TestScrubOfBusyStoreFindsNothing(t *testing.T) {
	s := mustOpen(t, t.TempDir(), Options{Logger: quiet(), MemTableBytes: minMemTableBytes})
	defer func() { must(t, s.Close()) }()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := range 150 {
			commit(t, s, uint64(i+1), func(b *Batch) { market(b, i*20, 20, 4) })
		}
	}()
	for running := true; running; {
		select {
		case <-done:
			running = false
		default:
		}
		if damaged, err := s.Scrub(free); err != nil || len(damaged) > 0 {
			t.Fatalf("%v, %v", damaged, err)
		}
	}
}

func TestScrubEndsWithItsPace(t *testing.T) {
	s := openTemp(t)
	commit(t, s, 7, func(b *Batch) { market(b, 0, 10, 4) })
	enough := errors.New("enough")
	if _, err := s.Scrub(func(int) error { return enough }); !errors.Is(err, enough) {
		t.Errorf("error is %v", err)
	}
}

// Equal rows have equal pieces whatever the history of their stores, and a piece with another row
// has another sum.
func TestPiecesOfEqualRowsAreEqual(t *testing.T) {
	pieces := func(s *Store) (sums []string) {
		v, err := s.ViewRows()
		must(t, err)
		defer func() { must(t, v.Close()) }()
		var next []byte
		for {
			sum, after, err := v.Hash(next)
			must(t, err)
			sums = append(sums, string(sum[:])+string(after))
			if next = after; next == nil {
				return sums
			}
		}
	}
	const subjects = 30_000 // more than one piece
	one, two := openTemp(t), openTemp(t)
	commit(t, one, 1, func(b *Batch) { market(b, 0, subjects, 3) })
	commit(t, two, 1, func(b *Batch) { market(b, subjects/2, subjects/2, 3) })
	commit(t, two, 2, func(b *Batch) { market(b, 0, subjects, 3) })
	a, b := pieces(one), pieces(two)
	if len(a) < 2 || strings.Join(a, "") != strings.Join(b, "") {
		t.Errorf("%d and %d pieces, which differ", len(a), len(b))
	}
	commit(t, two, 3, func(b *Batch) { b.DeleteRows(1, marketKey(subjects-1)) })
	c := pieces(two)
	if a[0] != c[0] || strings.Join(a, "") == strings.Join(c, "") {
		t.Error("a row less in the last piece changes another, or none")
	}
	v, err := one.ViewRows()
	must(t, err)
	if _, _, err := v.Hash([]byte("mformat")); !errors.Is(err, ErrInvalid) {
		t.Errorf("a key that no row has: %v", err)
	}
	must(t, v.Close())
}

// A store that is closed while its files are read ends that.
func TestScrubOfClosedStoreEnds(t *testing.T) {
	s := mustOpen(t, t.TempDir(), Options{Logger: quiet()})
	commit(t, s, 7, func(b *Batch) { market(b, 0, 10, 4) })
	reading := make(chan struct{}, 1)
	ended := make(chan error, 1)
	go func() {
		_, err := s.Scrub(func(int) error {
			select {
			case reading <- struct{}{}:
			default:
			}
			time.Sleep(time.Millisecond)
			return nil
		})
		for err == nil {
			_, err = s.Scrub(free)
		}
		ended <- err
	}()
	<-reading
	must(t, s.Close())
	if err := <-ended; !errors.Is(err, ErrClosed) {
		t.Errorf("error is %v, want ErrClosed", err)
	}
}
