package store

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
)

// reusedLogs returns the files of a store after kill -9. Some logs are not in use any more, and the
// log in use was written into the file of an older one. Commits are synced, as on a standalone
// node, or not, as on a node of a cluster.
func reusedLogs(t *testing.T, sync bool) picture {
	t.Helper()
	fs := vfs.NewMem()
	s := mustOpen(t, "db", memOptions(fs))
	p := picture{states: map[uint64]content{}}
	for i := uint64(1); i <= 9; i++ {
		b := s.NewBatch()
		market(b, int(i)*2, 2, 20)
		must(t, b.Commit(i, sync))
		must(t, b.Close())
		var err error
		p.states[i], err = read(s, 1)
		must(t, err)
		if i%2 == 0 {
			must(t, s.flush())
			settle(t, s) // Pebble reuses a log once it has found that the log is not in use
		}
	}
	s.stop()
	p.files = stillAndMarked(t, s, fs, "db")
	s.startKeeper()
	must(t, s.Close())
	return p
}

// logEnd returns the end of the records of a log, and whether the log is in use.
func logEnd(t *testing.T, p picture, name string) (end int, counts bool) {
	t.Helper()
	fs := p.with(t, "", nil)
	m, err := scanManifest(fs, "db")
	must(t, err)
	number, _ := logNumber(name)
	scan, err := scanFile(fs, fs.PathJoin("db", name), func(c chunk) bool { return c.kind > 4 && c.number == uint32(number) }, nil)
	must(t, err)
	return int(scan.whole), number >= m.firstLog
}

// If Verify does not report a flipped bit in a log, the bit does not matter: the log is not in use,
// the bit is behind its last record, or it is in a commit that was not synced because the
// replicated log has it. All acknowledged commits are there.
func TestVerifySilentFlipsInLogsAreHarmless(t *testing.T) {
	places := 15
	if testing.Short() {
		places = 6
	}
	silent := map[string]int{}
	for _, sync := range []bool{true, false} {
		p := reusedLogs(t, sync)
		promised := max(slotOf(t, p.files, 0), slotOf(t, p.files, 1))
		for name, data := range p.files {
			if kindOf(name) != "log" {
				continue
			}
			end, counts := logEnd(t, p, name)
			for _, part := range []struct {
				name     string
				from, to int
			}{{"records", 0, end}, {"behind the records", end, len(data)}} {
				for at := part.from; at < part.to; at += max(1, (part.to-part.from)/places) {
					flipped := bytes.Clone(data)
					flipped[at] ^= 1 << (at % 8)
					where := fmt.Sprintf("synced %t, %s, %s, byte %d of %d", sync, name, part.name, at, len(data))
					r, err := verify("db", memOptions(p.with(t, name, flipped)))
					if err != nil || strings.Contains(strings.Join(r.Notes, "\n"), name) {
						if !counts {
							t.Errorf("%s: it counts no more, and Verify says %v, %q", where, err, r.Notes)
						}
						continue
					}
					if counts && sync && part.name == "records" {
						t.Errorf("%s: nothing tells of it", where)
					}
					silent[fmt.Sprintf("synced %t, counts %t, %s", sync, counts, part.name)]++
					checkHolds(t, where, p.with(t, name, flipped), p.states, promised)
				}
			}
		}
	}
	t.Log(silent)
	for _, kind := range []string{"synced true, counts false, records", "synced true, counts true, behind the records"} {
		if silent[kind] == 0 {
			t.Errorf("nothing was flipped of the kind %q", kind)
		}
	}
}

// checkHolds opens a store. It must have exactly the content after one of its commits, which must
// not be older than the promised one.
func checkHolds(t *testing.T, where string, fs vfs.FS, states map[uint64]content, promised uint64) {
	t.Helper()
	s, err := Open("db", memOptions(fs))
	if err != nil {
		t.Errorf("%s: Verify was silent, and it does not open: %v", where, err)
		return
	}
	got, err := read(s, 1)
	must(t, err)
	must(t, s.Close())
	if got.Applied < promised {
		t.Errorf("%s: it ends at commit %d, and %d was promised", where, got.Applied, promised)
	}
	if d := cmp.Diff(states[got.Applied], got, sameBits); d != "" {
		t.Errorf("%s: it differs from what it held after commit %d (-want +got):\n%s", where, got.Applied, d)
	}
}
