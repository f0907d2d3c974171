// Package archive writes the files of one directory into a stream with checksums, and reads them
// again. Snapshots are sent between nodes in this form, and a backup has it too.
//
//	"KAMASNAP" version:1
//	for each file: name length:1 (not 0), name, size:8, bytes, CRC-32C of all these:4
//	0 number of files:4, CRC-32C of this number:4
//
// All numbers are big-endian. A reader checks every length against a limit before it allocates
// memory, and the checksum of a file before it reports its end.
package archive

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
)

// ErrDamaged is wrapped by every error about the bytes of an archive, as opposed to errors of the
// file system or the network: the bytes are not those that were written, or exceed a limit.
var ErrDamaged = errors.New("the archive is damaged")

const (
	magic   = "KAMASNAP"
	version = 1
	// lastVersion is the highest version that a release may use. No checksum covers the version, so
	// any other value counts as damage.
	lastVersion = 15

	// Limits of an archive.
	maxFiles = 1 << 20
	maxFile  = 1 << 40 // bytes

	bufferBytes = 1 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Is reports whether head is the beginning of an archive, of any version.
func Is(head []byte) bool { return bytes.HasPrefix(head, []byte(magic)) }

// Writer writes an archive. Without Close the archive is incomplete.
type Writer struct {
	out   *bufio.Writer
	begun bool
	files uint32
}

// NewWriter returns a writer of an archive to w.
func NewWriter(w io.Writer) *Writer { return &Writer{out: bufio.NewWriterSize(w, bufferBytes)} }

// begin writes the head of the archive before the first file.
func (w *Writer) begin() error {
	if w.begun {
		return nil
	}
	w.begun = true
	_, err := w.out.WriteString(magic + string(rune(version)))
	return err
}

// Add adds a file with size bytes from r.
func (w *Writer) Add(name string, size int64, r io.Reader) error {
	if err := w.begin(); err != nil {
		return err
	}
	if !plainName(name) || size < 0 || size > maxFile {
		return fmt.Errorf("archive %q of %d bytes: invalid name or size for an archive entry", name, size)
	}
	sum := crc32.New(castagnoli)
	both := io.MultiWriter(w.out, sum)
	head := append([]byte{byte(len(name))}, name...)
	if _, err := both.Write(binary.BigEndian.AppendUint64(head, uint64(size))); err != nil {
		return err
	}
	if n, err := io.Copy(both, io.LimitReader(r, size)); err != nil || n != size {
		return fmt.Errorf("archive %s: %w", name, errors.Join(err, fmt.Errorf("found %d of %d bytes", n, size)))
	}
	w.files++
	_, err := w.out.Write(sum.Sum(nil))
	return err
}

// Close writes the end of the archive. It does not close the underlying writer.
func (w *Writer) Close() error {
	if err := w.begin(); err != nil {
		return err
	}
	count := binary.BigEndian.AppendUint32([]byte{0}, w.files)
	count = binary.BigEndian.AppendUint32(count, crc32.Checksum(count[1:], castagnoli))
	if _, err := w.out.Write(count); err != nil {
		return err
	}
	return w.out.Flush()
}

// FileSize returns the number of bytes that a file takes in an archive.
func FileSize(name string, size int64) int64 {
	const perFile = 1 + 8 + 4
	return perFile + int64(len(name)) + size
}

// DirSize returns the size of the archive that WriteDir writes for dir.
func DirSize(fsys vfs.FS, dir string) (int64, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return 0, err
	}
	const head, end = int64(len(magic) + 1), 1 + 4 + 4
	size := head + end
	for _, name := range names {
		info, err := fsys.Stat(fsys.PathJoin(dir, name))
		if err != nil {
			return 0, err
		}
		size += FileSize(name, info.Size())
	}
	return size, nil
}

// WriteDir writes an archive of the files in dir, except those named in without. dir must contain
// regular files only.
func WriteDir(w io.Writer, fsys vfs.FS, dir string, without ...string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	slices.Sort(names)
	out := NewWriter(w)
	for _, name := range names {
		if slices.Contains(without, name) {
			continue
		}
		if err := addFile(out, fsys, fsys.PathJoin(dir, name)); err != nil {
			return err
		}
	}
	return out.Close()
}

func addFile(out *Writer, fsys vfs.FS, path string) error {
	f, err := fsys.Open(path, vfs.SequentialReadsOption)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("archive %s: not a regular file", path)
	}
	return out.Add(fsys.PathBase(path), info.Size(), f)
}

// plainName reports whether a name is that of a file directly in a directory. Peers may send any
// name.
func plainName(name string) bool {
	return name != "" && len(name) <= 255 && name != "." && name != ".." && filepath.IsLocal(name) &&
		!bytes.ContainsAny([]byte(name), "/\\\x00")
}

// Reader reads an archive.
type Reader struct {
	in    *bufio.Reader
	files uint32
	ended bool

	// Of the current file.
	name string
	left int64
	sum  hash.Hash32
}

// NewReader reads the head of an archive.
func NewReader(r io.Reader) (*Reader, error) {
	in := bufio.NewReaderSize(r, bufferBytes)
	head := make([]byte, len(magic)+1)
	if err := full(in, head); err != nil {
		return nil, err
	}
	switch got := head[len(magic)]; {
	case Is(head) && got > version && got <= lastVersion:
		return nil, newer.Errorf("the archive has version %d, and this program reads %d", got, version)
	case !Is(head) || got != version:
		return nil, fmt.Errorf("%w: it begins with %q: it was changed, or written by another program", ErrDamaged, head)
	}
	return &Reader{in: in}, nil
}

// Next advances to the next file, whose bytes Read then returns. It first reads the previous file
// to its end and compares the checksum. It returns io.EOF at the end of a complete archive.
func (r *Reader) Next() (name string, size int64, err error) {
	if r.ended {
		return "", 0, io.EOF
	}
	if r.sum != nil {
		if _, err := io.Copy(io.Discard, r); err != nil {
			return "", 0, err
		}
	}
	length, err := r.in.ReadByte()
	if err != nil {
		return "", 0, cut(err)
	}
	if length == 0 {
		if err := r.readEnd(); err != nil {
			return "", 0, err
		}
		r.ended = true
		return "", 0, io.EOF
	}
	if r.files == maxFiles {
		return "", 0, fmt.Errorf("%w: more than %d files", ErrDamaged, maxFiles)
	}
	r.files++
	head := make([]byte, 1+int(length)+8)
	head[0] = length
	if err := full(r.in, head[1:]); err != nil {
		return "", 0, err
	}
	bytes := binary.BigEndian.Uint64(head[1+length:])
	r.name = string(head[1 : 1+length])
	if !plainName(r.name) || bytes > maxFile {
		return "", 0, fmt.Errorf("%w: invalid entry %q of %d bytes", ErrDamaged, r.name, bytes)
	}
	r.left, r.sum = int64(bytes), crc32.New(castagnoli)
	r.sum.Write(head)
	return r.name, r.left, nil
}

// Read reads from the current file. It returns io.EOF once all bytes were read and their checksum
// is right.
func (r *Reader) Read(b []byte) (int, error) {
	if r.sum == nil {
		return 0, io.EOF
	}
	if r.left == 0 {
		want := make([]byte, 4)
		if err := full(r.in, want); err != nil {
			return 0, err
		}
		got := r.sum.Sum32()
		r.sum = nil
		if binary.BigEndian.Uint32(want) != got {
			return 0, fmt.Errorf("%w: checksum mismatch in file %s", ErrDamaged, r.name)
		}
		return 0, io.EOF
	}
	n, err := r.in.Read(b[:min(int64(len(b)), r.left)])
	r.sum.Write(b[:n])
	r.left -= int64(n)
	return n, cut(err)
}

// readEnd checks the end of the archive.
func (r *Reader) readEnd() error {
	end := make([]byte, 8)
	if err := full(r.in, end); err != nil {
		return err
	}
	if crc32.Checksum(end[:4], castagnoli) != binary.BigEndian.Uint32(end[4:]) || binary.BigEndian.Uint32(end) != r.files {
		return fmt.Errorf("%w: invalid trailer after %d files", ErrDamaged, r.files)
	}
	if _, err := r.in.ReadByte(); err != io.EOF {
		return fmt.Errorf("%w: it has trailing data", ErrDamaged)
	}
	return nil
}

// ReadDir writes the files of an archive into dir, which must be empty, and syncs them. After an
// error the caller must discard the contents of dir.
func ReadDir(from io.Reader, fsys vfs.FS, dir string) error {
	r, err := NewReader(from)
	if err != nil {
		return err
	}
	for {
		name, _, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if err := r.WriteFile(fsys, fsys.PathJoin(dir, name)); err != nil {
			return err
		}
	}
}

// WriteFile writes the current file to path, which must not exist, and syncs it.
func (r *Reader) WriteFile(fsys vfs.FS, path string) error {
	if _, err := fsys.Stat(path); err == nil {
		return fmt.Errorf("%w: file %q appears twice", ErrDamaged, fsys.PathBase(path))
	}
	f, err := fsys.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, struct{ io.Reader }{r})
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// full fills b.
func full(in io.Reader, b []byte) error {
	_, err := io.ReadFull(in, b)
	return cut(err)
}

// cut replaces the end of the input by an error that the archive is truncated.
func cut(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: it is truncated", ErrDamaged)
	}
	return err
}
