package doctor

import (
	"cmp"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/noded"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/disk"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// maxRead is the size of a data directory, in bytes, up to which all of it is read.
const maxRead = 1 << 30

// data looks at the data directory. That of a node that does not run is read as `kamaitachi verify`
// does, unless it is large.
func (p *program) data() {
	dir := p.conf.Server.DataDir
	if err := noded.CheckDataDir(p.conf); err != nil {
		p.fault("data", err, "")
		return
	}
	bytes, foreign, err := sizeOf(dir)
	switch {
	case p.isNew():
		p.ok("data", "%s has no data yet: the first start creates the database", dir)
		return
	case err != nil:
		p.problem("data", "run doctor as the node's user, or as root", "%s cannot be read: %v", dir, err)
		return
	case foreign != "":
		p.problem("data", "change its owner to the node's user: chown -R USER "+shellword.Quote(dir), "%s has a different owner than %s, so the node may be unable to write to it", foreign, dir)
	}
	switch {
	case p.runs:
		p.ok("data", "%s, %s, in use by %s", dir, size(bytes), process(p.pid))
	case bytes > maxRead:
		if err := checkFormats(dir); errors.Is(err, newer.Err) {
			p.fault("data", err, newer.Advice)
			return
		}
		p.ok("data", "%s, %s, was not verified because of its size: run `kamaitachi verify -db %s`", dir, size(bytes), shellword.Quote(dir))
	default:
		p.verify(dir, bytes)
	}
}

// isNew reports whether the program is a node that has no data yet. On a file system of its own a
// directory has lost+found from the beginning, and a node takes it for that of somebody else.
func (p *program) isNew() bool {
	if p.conf.Server.Mode == conf.Gateway {
		return false
	}
	entries, err := os.ReadDir(p.conf.Server.DataDir)
	return errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0
}

// verify reads a data directory.
func (p *program) verify(dir string, bytes int64) {
	v, err := server.Verify(dir, p.conf.Cache.SnapshotPath)
	switch {
	case errors.Is(err, store.ErrDamaged):
		cure := " restore it from a backup with kamaitachi restore -force -db, which keeps the damaged directory"
		if p.conf.OnJetStream() {
			cure = " move the directory away and start the node, which loads a checkpoint and the log"
		} else if p.conf.Server.Mode != conf.Standalone {
			cure = ", if the other nodes have a majority, move the directory away and start the node, which copies its data from them"
		}
		found := err.Error()
		if len(v.Problems) > 0 {
			found = v.Problems[0]
		}
		p.problem("data", "`kamaitachi verify -db "+shellword.Quote(dir)+"` lists all damage; first save what is readable with "+
			"`kamaitachi backup -db "+shellword.Quote(dir)+" FILE`; then"+cure, "%s is damaged: %s", dir, found)
	case err != nil:
		p.fault("data", err, "set [server] data_dir to the node's directory")
	default:
		p.intact = true
		p.ok("data", "%s, %s, is intact: %d reports of %d subjects", dir, size(bytes), v.Store.Reports, v.Store.Subjects)
	}
	for _, note := range v.Notes {
		if found, later := strings.CutSuffix(note, "; "+newer.Advice); later {
			p.warn("data", newer.Advice, "%s", found)
		}
	}
}

// checkFormats reads the formats and the catalog of a data directory, which may have any size.
func checkFormats(dir string) error {
	st, err := store.Open(dir, store.Options{ReadOnly: true, Logger: slog.New(slog.DiscardHandler)})
	if err == nil {
		_, err = st.Tables()
		err = errors.Join(err, st.Close())
	}
	return cmp.Or(err, replica.CheckFormat(filepath.Join(dir, server.LogDir)))
}

// sizeOf returns how many bytes the files in a directory have, and one that belongs to another user
// than the directory.
func sizeOf(dir string) (bytes int64, foreign string, err error) {
	root, err := os.Stat(dir)
	if err != nil {
		return 0, "", err
	}
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			if errors.Is(err, fs.ErrNotExist) {
				return nil // a running node deletes files
			}
			return err
		}
		info, err := e.Info()
		if err != nil {
			return nil // as above
		}
		if !e.IsDir() {
			bytes += info.Size()
		}
		if foreign == "" && !sameOwner(root, info) {
			foreign = path
		}
		return nil
	})
	return bytes, foreign, err
}

const (
	// probes is how many small writes are synced to see how fast a disk is.
	probes     = 7
	probeBytes = 4 << 10
)

// disk looks at the file system of the data directory: space, and how long it takes to sync.
func (p *program) disk() {
	dir := existing(p.conf.Server.DataDir)
	d, err := disk.Open(disk.Options{Dir: dir, Reserve: p.conf.Disk.Reserve, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		p.fault("disk", err, "")
		return
	}
	defer d.Close()
	if err := d.Room(); err != nil {
		p.fault("disk", err, "free up space on the file system of "+dir)
		return
	}
	took, err := syncTime(dir)
	s := d.State()
	switch slow := p.conf.Disk.SlowSync; {
	case err != nil && p.runs:
		p.warn("disk", "run doctor as the node's user", "%s free; cannot measure the sync time: %v", size(s.Free), err)
	case err != nil:
		p.problem("disk", "run doctor as the node's user; if you already do, make that user the owner of the directory", "the node cannot write to its data directory: %v", err)
	case inMemory(dir):
		p.warn("disk", "set [server] data_dir to a directory on a disk", "%s is on a memory file system: all data is lost when the machine restarts", dir)
	case slow > 0 && took >= slow:
		p.warn("disk", "check what else writes to the disk, or use a faster disk", "a sync takes %s, and every write waits for one", took.Round(time.Millisecond))
	default:
		p.ok("disk", "%s of %s free, a sync takes %s", size(s.Free), size(s.Total), took.Round(10*time.Microsecond))
	}
}

// existing returns a directory, or the nearest above it that exists.
func existing(dir string) string {
	for {
		if info, err := os.Stat(dir); err == nil && info.IsDir() || dir == filepath.Dir(dir) {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}

// syncTime returns the median time of a small write with its sync, in a file that has no name.
func syncTime(dir string) (time.Duration, error) {
	f, err := os.CreateTemp(dir, "kamaitachi-doctor-*")
	if err != nil {
		return 0, err
	}
	defer f.Close()
	if err := os.Remove(f.Name()); err != nil {
		defer os.Remove(f.Name()) // some systems remove no open file
	}
	took := make([]time.Duration, probes)
	for i := range took {
		began := time.Now()
		if _, err := f.Write(make([]byte, probeBytes)); err != nil {
			return 0, err
		}
		if err := f.Sync(); err != nil {
			return 0, err
		}
		took[i] = time.Since(began)
	}
	slices.Sort(took)
	return took[probes/2], nil
}
