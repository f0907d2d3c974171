package raftfiles

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
)

func TestFilesOfALaterReleaseAreNotDamage(t *testing.T) {
	for name, change := range map[string]func(vfs.FS, *Log){
		"record": func(_ vfs.FS, l *Log) {
			must(t, l.begin())
			l.w.add(appendCut(nil, recordBegin+1, 1))
			must(t, errors.Join(l.commit(0, 0), l.Close()))
		},
		"header": func(fsys vfs.FS, l *Log) {
			must(t, l.Close())
			w := chunkWriter{segment: 1}
			w.add(sealed(append([]byte{recordHead}, "KAMALOG2"...)))
			f, err := fsys.OpenReadWrite(segmentPath(fsys, "raft/"+LogDir, 1), category)
			must(t, err)
			_, err = f.WriteAt(w.buf, 0)
			must(t, errors.Join(err, f.Close()))
		},
		"snapshot": func(fsys vfs.FS, l *Log) {
			const path = "raft/" + snapshotsDir + "/1-1-1"
			m := &meta{SnapshotMeta: raft.SnapshotMeta{Version: raft.SnapshotVersionMax + 1, ID: "1-1-1", Term: 1, Index: 1}}
			must(t, errors.Join(l.Close(), fsys.MkdirAll(path, 0o700), (&Snapshots{fs: fsys}).writeMeta(path, m)))
		},
	} {
		fsys := vfs.NewMem()
		must(t, fsys.MkdirAll("raft", 0o700))
		l := openLog(t, fsys, "raft/"+LogDir)
		must(t, l.StoreLog(entryOf(1, 1)))
		change(fsys, l)
		if _, err := Verify(fsys, "raft"); !errors.Is(err, newer.Err) || errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
