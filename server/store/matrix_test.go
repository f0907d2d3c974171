package store

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// picture has the files of a store and its content after each commit. All commits were
// acknowledged.
type picture struct {
	files
	states map[uint64]content
}

// pictures returns stores after kill -9 and after a clean stop, with commits under and over 32 KiB,
// with and without data files before the log.
func pictures(t *testing.T) map[string]picture {
	t.Helper()
	out := map[string]picture{}
	for size, quarters := range map[string]int{"small": 2, "over 32 KiB": 90, "mixed": 0} {
		for _, flushed := range []bool{false, true} {
			fs := vfs.NewMem()
			s := mustOpen(t, "db", memOptions(fs))
			p := picture{states: map[uint64]content{}}
			for i := range 5 {
				quarters := quarters
				if size == "mixed" {
					quarters = []int{2, 90, 1, 1, 60}[i]
				}
				commit(t, s, uint64(i+1), func(b *Batch) { market(b, i*8, 8, quarters) })
				if flushed && i == 1 {
					must(t, s.flush())
				}
			}
			var err error
			p.states[5], err = read(s, 1)
			must(t, err)
			s.stop()
			p.files = stillAndMarked(t, s, fs, "db")
			s.startKeeper()
			out[fmt.Sprintf("killed, %s, flushed %t", size, flushed)] = p
			must(t, s.Close())
			p.files = readFiles(t, fs, "db")
			out[fmt.Sprintf("closed, %s, flushed %t", size, flushed)] = p
		}
	}
	return out
}

// places returns the positions at which a file is damaged: its beginning and end, the boundaries of
// blocks, and in files with chunks the headers, and the beginning, middle and end of payloads.
func places(name string, data []byte) []int {
	size := len(data)
	set := map[int]struct{}{}
	add := func(at int) {
		if at >= 0 && at < size {
			set[at] = struct{}{}
		}
	}
	for i := range 8 {
		add(i)
		add(size - 1 - i)
		add(size * i / 8)
	}
	for at := chunkBlock; at < size+chunkBlock; at += chunkBlock {
		for d := -2; d <= 2; d++ {
			add(at + d)
		}
	}
	if kind := kindOf(name); kind == "log" || kind == "manifest" {
		for at, i := 0, 0; at < size; i++ {
			block := data[at:min(size, at/chunkBlock*chunkBlock+chunkBlock)]
			c, ok := parseChunk(block, func(chunk) bool { return true })
			if !ok {
				at += len(block)
				continue
			}
			for d := 0; d < c.header; d += 1 + i%3 {
				add(at + d)
			}
			add(at + c.header)
			add(at + (c.header+c.size)/2)
			add(at + c.size - 1)
			at += c.size
		}
	}
	var sorted []int
	for at := range set {
		sorted = append(sorted, at)
	}
	slices.Sort(sorted)
	return sorted
}

// Whichever byte of whichever file is flipped or cut, after kill -9 or a clean stop: either opening
// fails with one line that names the file or the record, or the store has everything that was
// acknowledged.
func TestDamageNeverLosesCommitsSilently(t *testing.T) {
	tried, turn := map[string]int{}, 0
	every := 4 // only every fourth position
	if testing.Short() {
		every = 12
	}
	for name, p := range pictures(t) {
		for file, data := range p.files {
			for _, at := range places(file, data) {
				if turn++; turn%every != 0 {
					continue
				}
				for how, damage := range damages {
					if how == "byte" || how == "cut" && turn%(3*every) != 0 {
						continue
					}
					err := checkDamaged(p.with(t, file, damage(bytes.Clone(data), at)), p.states)
					tried[kindOf(file)]++
					where := fmt.Sprintf("%s: %s, %s at byte %d of %d", name, file, how, at, len(data))
					switch {
					case err != nil && !errors.Is(err, ErrDamaged):
						t.Errorf("%s: error is not ErrDamaged: %v", where, err)
					case err != nil && (strings.Contains(err.Error(), "\n") || !namesPlace(err, file) && !namesOther(err, file)):
						t.Errorf("%s: error is not one line that names the place: %v", where, err)
					}
				}
			}
		}
	}
	for _, kind := range []string{"data", "manifest", "log", "options", durableName, syncedName} {
		if tried[kind] < 10 {
			t.Errorf("of kind %q only %d places were damaged", kind, tried[kind])
		}
	}
	t.Log(tried)
}

// namesOther reports whether an error names another file that reveals the damage: the next log, or
// a data file that a cut manifest does not name.
func namesOther(err error, name string) bool {
	return kindOf(name) == "log" && strings.Contains(err.Error(), ".log") || kindOf(name) == "manifest" && strings.Contains(err.Error(), "file 0")
}

// A log that is followed by others has a proper end. The records behind it reveal a flipped bit
// that Pebble takes for the end, and the loss of the whole log.
func TestDamageInOlderLogIsFound(t *testing.T) {
	p := severalLogs(t)
	logs, err := logsFrom(p.with(t, "", nil), "db", 0)
	must(t, err)
	needed := 0
	for _, l := range logs {
		data := p.files[l.name]
		if err := checkDamaged(p.with(t, l.name, nil), p.states); err == nil {
			continue // the log is not in use
		} else if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), ".log") {
			t.Errorf("without %s: %v", l.name, err)
		}
		needed++
		scanAt(data, func(at int, c chunk) {
			if c.header == shortHeader {
				return
			}
			flipped := bytes.Clone(data)
			flipped[at+7] ^= 1 // the number of the log
			if err := checkDamaged(p.with(t, l.name, flipped), p.states); !errors.Is(err, ErrDamaged) || !namesPlace(err, l.name) {
				t.Errorf("%s, number in the chunk at %d: error is %v, want ErrDamaged that names the file", l.name, at, err)
			}
		})
	}
	if needed < 2 {
		t.Fatalf("only %d logs of %d are needed", needed, len(logs))
	}
}

// scanAt calls fn for every valid chunk of a file, except the empty one at its end.
func scanAt(data []byte, fn func(at int, c chunk)) {
	for at := 0; at < len(data); {
		block := data[at:min(len(data), at/chunkBlock*chunkBlock+chunkBlock)]
		c, ok := parseChunk(block, func(chunk) bool { return true })
		if !ok {
			at += len(block)
			continue
		}
		if c.size > c.header {
			fn(at, c)
		}
		at += c.size
	}
}

// severalLogs returns the files of a store after kill -9 while data files could not be written, so
// that several logs are in use.
func severalLogs(t *testing.T) picture {
	t.Helper()
	mem := vfs.NewMem()
	held := &holdingFS{FS: mem, let: make(chan struct{})}
	s := mustOpen(t, "db", memOptions(held))
	held.hold.Store(true)
	p := picture{states: map[uint64]content{}}
	commit(t, s, 1, func(b *Batch) { market(b, 0, 1, 1) })
	// more than half a memtable, so that Pebble starts another log
	commit(t, s, 2, func(b *Batch) { market(b, 0, 12, 300) })
	commit(t, s, 3, func(b *Batch) { market(b, 1, 1, 1) })
	var err error
	p.states[3], err = read(s, 1)
	must(t, err)
	p.files = readFiles(t, mem, "db")
	close(held.let)
	must(t, s.Close())
	return p
}
