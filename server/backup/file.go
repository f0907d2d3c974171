package backup

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/sys/durable"
	"github.com/kamaitachi/kamaitachi/server/archive"
	"github.com/kamaitachi/kamaitachi/server/store"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// isDir reports whether path means a backup in a directory.
func isDir(path string) bool {
	if strings.HasSuffix(filepath.ToSlash(path), "/") {
		return true
	}
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// Is reports whether path is a backup, possibly a damaged one: a file, or a directory with one of
// the files that only a backup has.
func Is(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		return err == nil
	}
	for _, name := range []string{metaName, sumsName} {
		// Windows and macOS ignore case, so metaName also matches a node's scratch directory.
		if info, err := os.Stat(filepath.Join(path, name)); err == nil && !info.IsDir() {
			return true
		}
	}
	return false
}

// vacant returns an error that wraps ErrNotEmpty unless path does not exist or is an empty
// directory.
func vacant(path string) error {
	// On Windows, ReadDir reports a file as a directory that does not exist.
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		return fmt.Errorf("%s: %w", path, ErrNotEmpty)
	}
	entries, err := os.ReadDir(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err == nil && len(entries) == 0:
		return nil
	case err == nil || !errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s: %w", path, ErrNotEmpty)
	}
	return err
}

// Write writes the archive that it reads from r to path: to a file, or to the files of a directory
// if path is one or ends with a separator. path must not exist, or be an empty directory. Write
// checks the archive, and renames it to path only when it is complete and durable.
func Write(path string, r io.Reader) (Meta, error) {
	dir := isDir(path)
	path = filepath.Clean(path)
	if err := vacant(path); err != nil {
		return Meta{}, err
	}
	part := path + ".part"
	if err := os.RemoveAll(part); err != nil {
		return Meta{}, err
	}
	write := writeFile
	if dir {
		write = writeDir
	}
	m, err := write(part, r)
	if err != nil {
		return m, errors.Join(damaged(err), os.RemoveAll(part))
	}
	if dir {
		_ = os.Remove(path) // an empty directory; if this fails, so does renaming
	}
	return m, durable.Rename(vfs.Default, part, path)
}

// damaged makes an error about the archive wrap ErrDamaged, or ErrFormat if it is of a later
// release.
func damaged(err error) error {
	if errors.Is(err, newer.Err) && !errors.Is(err, ErrFormat) {
		return fmt.Errorf("%w: %w", ErrFormat, err)
	}
	if errors.Is(err, archive.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// writeFile writes an archive to a file, reads it again and checks it.
func writeFile(path string, r io.Reader) (m Meta, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return m, err
	}
	_, err = io.Copy(f, r)
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err == nil {
		m, err = scan(f)
	}
	return m, errors.Join(err, f.Close())
}

// scan compares all checksums of an archive and returns its description.
func scan(r io.Reader) (m Meta, err error) {
	dir, err := os.MkdirTemp("", "kamaitachi-backup-")
	if err != nil {
		return m, err
	}
	defer os.RemoveAll(dir)
	a, err := archive.NewReader(r)
	if err != nil {
		return m, err
	}
	for {
		name, _, err := a.Next() // which compares the checksum of the previous file
		if err == io.EOF {
			return readMeta(dir)
		}
		if err == nil && name == metaName {
			err = a.WriteFile(vfs.Default, filepath.Join(dir, name))
		}
		if err != nil {
			return m, err
		}
	}
}

// writeDir writes the files of an archive into a directory, with their checksums.
func writeDir(path string, r io.Reader) (m Meta, err error) {
	if err := os.Mkdir(path, 0o700); err != nil {
		return m, err
	}
	if err := archive.ReadDir(r, vfs.Default, path); err != nil {
		return m, err
	}
	if m, err = readMeta(path); err != nil {
		return m, err
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return m, err
	}
	var sums bytes.Buffer
	for _, e := range entries {
		sum, size, err := sumOf(filepath.Join(path, e.Name()))
		if err != nil {
			return m, err
		}
		fmt.Fprintf(&sums, "%08x %d %s\n", sum, size, e.Name())
	}
	fmt.Fprintf(&sums, "%08x all\n", crc32.Checksum(sums.Bytes(), castagnoli))
	f, err := os.OpenFile(filepath.Join(path, sumsName), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return m, err
	}
	_, err = f.Write(sums.Bytes())
	if err == nil {
		err = f.Sync()
	}
	return m, errors.Join(err, f.Close(), durable.SyncDir(vfs.Default, path))
}

func sumOf(path string) (sum uint32, size int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, 0, err
	}
	defer f.Close()
	h := crc32.New(castagnoli)
	size, err = io.Copy(h, f)
	return h.Sum32(), size, err
}

// checkSums compares the files of a backup in a directory with their checksums.
func checkSums(path string) error {
	f, err := os.Open(filepath.Join(path, sumsName))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: it has no file %s: it is not a Kamaitachi backup, or it is incomplete", ErrDamaged, sumsName)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxSums))
	if err != nil {
		return err
	}
	end := bytes.LastIndexByte(bytes.TrimSuffix(text, []byte("\n")), '\n') + 1
	if string(text[end:]) != fmt.Sprintf("%08x all\n", crc32.Checksum(text[:end], castagnoli)) {
		return fmt.Errorf("%w: file %s has a checksum mismatch", ErrDamaged, sumsName)
	}
	known := map[string]bool{sumsName: true}
	for lines := bufio.NewScanner(bytes.NewReader(text[:end])); lines.Scan(); {
		var want uint32
		var bytes int64
		var name string
		if _, err := fmt.Sscanf(lines.Text(), "%x %d %s", &want, &bytes, &name); err != nil {
			return fmt.Errorf("%w: file %s: line %q: %w", ErrDamaged, sumsName, lines.Text(), err)
		}
		known[name] = true
		sum, size, err := sumOf(filepath.Join(path, name))
		if errors.Is(err, fs.ErrNotExist) || err == nil && (sum != want || size != bytes) {
			return fmt.Errorf("%w: file %s is missing or has a checksum mismatch", ErrDamaged, name)
		}
		if err != nil {
			return err
		}
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !known[e.Name()] {
			return fmt.Errorf("%w: file %s does not belong to it", ErrDamaged, e.Name())
		}
	}
	return nil
}

// Open checks the backup at path and returns its archive, with the size in bytes.
func Open(path string) (r io.ReadCloser, size int64, err error) {
	if isDir(path) {
		return openDir(path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	defer func() {
		if err != nil {
			f.Close()
		}
	}()
	if _, err := scan(f); err != nil {
		return nil, 0, fmt.Errorf("%s: %w", path, damaged(err))
	}
	if size, err = f.Seek(0, io.SeekEnd); err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	return f, size, err
}

// openDir returns an archive of the files of a backup in a directory.
func openDir(path string) (io.ReadCloser, int64, error) {
	if err := checkSums(path); err != nil {
		return nil, 0, fmt.Errorf("%s: %w", path, err)
	}
	// Without CHECKSUMS, which an archive does not have.
	size, err := archive.DirSize(vfs.Default, path)
	if err != nil {
		return nil, 0, err
	}
	info, err := os.Stat(filepath.Join(path, sumsName))
	if err != nil {
		return nil, 0, err
	}
	size -= archive.FileSize(sumsName, info.Size())
	in, out := io.Pipe()
	go func() { out.CloseWithError(archive.WriteDir(out, vfs.Default, path, sumsName)) }()
	return in, size, nil
}

// unpack writes the files of the backup at path into dir, which must be empty.
func unpack(path, dir string) error {
	r, _, err := Open(path)
	if err != nil {
		return err
	}
	defer r.Close()
	if err := archive.ReadDir(r, vfs.Default, dir); err != nil {
		return fmt.Errorf("%s: %w", path, damaged(err))
	}
	return nil
}

// Verify reads every byte, block and record of the backup at path. It temporarily needs as much
// space again beside the backup. If the backup is damaged, the error wraps ErrDamaged or ErrFormat.
func Verify(path string) (Meta, store.Report, error) {
	path = filepath.Clean(path)
	dir, err := os.MkdirTemp(filepath.Dir(path), ".kamaitachi-verify-")
	if err != nil {
		return Meta{}, store.Report{}, err
	}
	defer os.RemoveAll(dir)
	if err := unpack(path, dir); err != nil {
		return Meta{}, store.Report{}, err
	}
	m, report, err := check(dir)
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return m, report, err
}

// RestoreDir makes dir the data directory of a node with the data of the backup at path, under a
// new cluster id and node id. It fails with ErrNotEmpty if dir has files, unless force is set; then
// it renames the old directory and returns its new name in kept. It fails with ErrInUse if a
// running node uses dir.
func RestoreDir(path, dir string, force bool) (report store.Report, kept string, err error) {
	dir = filepath.Clean(dir)
	occupied := vacant(dir)
	if occupied != nil && (!force || !errors.Is(occupied, ErrNotEmpty)) {
		return report, "", occupied
	}
	if occupied != nil {
		if err := unused(dir); err != nil {
			return report, "", err
		}
	}
	part := dir + ".restoring"
	if err := errors.Join(os.RemoveAll(part), os.MkdirAll(part, 0o700)); err != nil {
		return report, "", err
	}
	if report, err = restoreInto(path, part); err != nil {
		return report, "", errors.Join(err, os.RemoveAll(part))
	}
	if occupied != nil {
		kept = nameForOldDir(dir)
		if err := os.Rename(dir, kept); err != nil {
			return report, "", errors.Join(err, os.RemoveAll(part))
		}
	} else if err := os.Remove(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return report, "", errors.Join(err, os.RemoveAll(part))
	}
	return report, kept, durable.Rename(vfs.Default, part, dir)
}

// nameForOldDir returns an unused name for a directory that a restore replaces. Several restores
// can fall into one second.
func nameForOldDir(dir string) string {
	stamped := dir + time.Now().UTC().Format(".before-restore-20060102150405")
	for name, n := stamped, 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprintf("%s-%d", stamped, n)
	}
}

// restoreInto unpacks and checks a backup and gives it new ids.
func restoreInto(path, dir string) (store.Report, error) {
	if err := unpack(path, dir); err != nil {
		return store.Report{}, err
	}
	_, report, err := check(dir)
	if err != nil {
		return report, fmt.Errorf("%s: %w", path, err)
	}
	to := store.Origin{Cluster: newID(), Node: newID(), Applied: report.Applied, Epoch: store.NewEpoch()}
	report.ClusterID, report.NodeID = to.Cluster, to.Node
	return report, store.Renumber(dir, store.Options{}, to)
}

// unused returns ErrInUse if a running node uses the directory.
func unused(dir string) error {
	st, err := store.Open(dir, store.Options{ReadOnly: true})
	if errors.Is(err, store.ErrLocked) {
		return fmt.Errorf("%s: %w: stop it first", dir, ErrInUse)
	}
	if err != nil {
		return nil // it is no store, or a damaged one, which may be the reason for restoring
	}
	return st.Close()
}

func newID() string {
	var id [16]byte
	rand.Read(id[:]) // never fails: it ends the process instead
	return hex.EncodeToString(id[:])
}
