package files

import (
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"compress/bzip2"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/xlsx"
)

// Limits of packed files.
const (
	maxPackings  = 3         // within each other
	fairRatio    = 250       // bytes of content for each packed one, beyond
	fairContent  = 256 << 20 // this much content
	maxWindow    = 512 << 20 // memory of a zstd decoder
	headBytes    = 64 << 10  // by which content is known
	mostListed   = 8
	encryptedBit = 1
)

// file is a file on its way to its reader.
type file struct {
	r       *bufio.Reader // the content, unpacked as far as known
	path    string        // of the content on disk; "" = it is packed, or a stream
	at      *os.File      // likewise
	name    string        // of the content: the member of an archive, without extensions of packers
	size    int64         // of the file on disk; 0 = unknown
	read    *atomic.Int64 // bytes of the file on disk that were read
	note    string        // see File.Note
	isXLSX  bool          // the directory of the zip archive showed it to be a workbook
	last    byte          // that Read has returned
	closers []func() error

	pipe    *pipe // nil unless the file is followed (live.go)
	arrived int   // bytes of the pipe that serve as its sample; 0 = it is read like a file
	sample  int   // their length in UTF-8
}

// open opens a path.
func open(path string, stdin io.Reader) (*file, error) {
	if s, ok := stdin.(*Spool); ok {
		return s.open(path), nil
	}
	f := &file{name: path, read: new(atomic.Int64)}
	in := stdin
	if path != dataset.Stdin {
		disk, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		f.closers = append(f.closers, disk.Close)
		info, err := disk.Stat()
		if err == nil && info.IsDir() {
			err = fmt.Errorf("%w: it is a directory", ErrForm)
		}
		if err != nil {
			disk.Close()
			return nil, err
		}
		if in = disk; info.Mode().IsRegular() {
			f.path, f.at, f.size = path, disk, info.Size()
		}
	}
	f.r = bufio.NewReaderSize(&counter{in, f.read}, headBytes)
	return f, nil
}

// counter counts what is read through it.
type counter struct {
	r    io.Reader
	read *atomic.Int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.read.Add(int64(n))
	return n, err
}

// Read reads the content.
func (f *file) Read(p []byte) (int, error) {
	n, err := f.r.Read(p)
	if n > 0 {
		f.last = p[n-1]
	}
	return n, err
}

// Position returns how many bytes of the file on disk were read.
func (f *file) Position() int64 { return f.read.Load() }

// Close does nothing: whoever opened the file closes it.
func (f *file) Close() error { return nil }

func (f *file) close() (err error) {
	for _, closer := range slices.Backward(f.closers) {
		if e := closer(); err == nil {
			err = e
		}
	}
	f.closers = nil
	return err
}

// head returns the first bytes of the content.
func (f *file) head() ([]byte, error) {
	head, err := f.r.Peek(min(headBytes, cmp.Or(f.arrived, headBytes)))
	if len(head) > 0 || err == io.EOF {
		return head, nil
	}
	return nil, err
}

// packers are the programs that pack one file, by the first bytes of what they write.
var packers = []struct {
	mark       string
	extensions []string
	open       func(r io.Reader) (io.Reader, error)
}{
	{"\x1f\x8b", []string{".gz"}, func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
	{"BZh", []string{".bz2"}, func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
	{"\xfd7zXZ\x00", []string{".xz"}, func(r io.Reader) (io.Reader, error) { return xz.NewReader(r) }},
	{"\x28\xb5\x2f\xfd", []string{".zst", ".zstd"}, func(r io.Reader) (io.Reader, error) {
		return zstd.NewReader(r, zstd.WithDecoderMaxMemory(maxWindow), zstd.WithDecoderConcurrency(1))
	}},
}

// isPacked reports whether a packer has written what begins so. The mark of bzip2 may begin a text,
// so more is looked at.
func isPacked(head []byte, mark string) bool {
	return bytes.HasPrefix(head, []byte(mark)) && (mark != "BZh" || len(head) > 9 && string(head[4:10]) == "1AY&SY" || len(head) == 14)
}

// unpack replaces the content by what is packed in it, and reports whether something was.
func (f *file) unpack(sheet string) (bool, error) {
	head, err := f.head()
	if err != nil {
		return false, err
	}
	for _, p := range packers {
		if !isPacked(head, p.mark) {
			continue
		}
		r, err := p.open(f.r)
		if err != nil {
			return false, fmt.Errorf("unpack: %w", err)
		}
		if z, ok := r.(*zstd.Decoder); ok {
			f.closers = append(f.closers, func() error { z.Close(); return nil })
		}
		for _, extension := range p.extensions {
			f.name = strings.TrimSuffix(f.name, extension)
		}
		f.content(r, f.read.Load)
		return true, nil
	}
	if err := checkSupported(head); err != nil {
		return false, err
	}
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) && !isWorkbook(head) {
		return f.member(sheet)
	}
	return false, nil
}

// content makes r the content, of which so many packed bytes were read.
func (f *file) content(r io.Reader, packed func() int64) {
	f.path, f.at = "", nil
	f.r = bufio.NewReaderSize(&bounded{r: r, packed: packed}, headBytes)
}

// bounded refuses content that grows beyond reason.
type bounded struct {
	r      io.Reader
	packed func() int64
	read   int64
}

func (b *bounded) Read(p []byte) (int, error) {
	n, err := b.r.Read(p)
	if b.read += int64(n); b.read > fairContent && b.read > fairRatio*b.packed() {
		return n, fmt.Errorf("%w: it expands more than %d-fold, to over %d MiB; if that is intended, "+
			"unpack it first", ErrBomb, fairRatio, b.read>>20)
	}
	return n, err
}

// openPart opens a file in an archive, within the bounds of its packed size.
func openPart(part *zip.File) (io.ReadCloser, error) {
	if part.Flags&encryptedBit != 0 {
		return nil, fmt.Errorf("%w: %s is encrypted; unpack it first, with its password: 7z x FILE", ErrForm, part.Name)
	}
	r, err := part.Open()
	if err != nil {
		return nil, err
	}
	packed := int64(part.CompressedSize64)
	return struct {
		io.Reader
		io.Closer
	}{&bounded{r: r, packed: func() int64 { return packed }}, r}, nil
}

// member makes a file in a zip archive the content: the only one, or that of a name.
func (f *file) member(name string) (bool, error) {
	at, size, err := f.random()
	if err != nil {
		return false, err
	}
	z, err := zip.NewReader(at, size)
	if err != nil {
		return false, fmt.Errorf("%w: the zip archive is damaged or truncated: %w", ErrForm, err)
	}
	if f.isXLSX = xlsx.IsWorkbook(z); f.isXLSX { // its parts may be in any order
		return false, nil
	}
	var members []*zip.File
	var names []string
	for _, m := range z.File {
		base := path.Base(m.Name)
		if m.FileInfo().IsDir() || strings.HasPrefix(m.Name, "__MACOSX/") || strings.HasPrefix(base, ".") || name != "" && m.Name != name && base != name {
			continue
		}
		members = append(members, m)
		names = append(names, m.Name)
	}
	switch {
	case len(members) == 0 && name != "":
		return false, fmt.Errorf("%w: the zip archive has no file %q", ErrForm, name)
	case len(members) == 0:
		return false, fmt.Errorf("%w: the zip archive is empty", ErrForm)
	case len(members) > 1:
		more := ""
		if len(names) > mostListed {
			names, more = names[:mostListed], ", ..."
		}
		return false, fmt.Errorf("%w: the zip archive has %d files; select one with "+
			"-sheet: %s%s", ErrForm, len(members), strings.Join(names, ", "), more)
	}
	m := members[0]
	r, err := openPart(m)
	if err != nil {
		return false, err
	}
	f.closers = append(f.closers, r.Close)
	f.name, f.path, f.at = m.Name, "", nil
	f.size, f.read = int64(m.UncompressedSize64), new(atomic.Int64)
	f.r = bufio.NewReaderSize(&counter{r, f.read}, headBytes)
	return true, nil
}

// random returns the content for reading in any order. What is packed or a stream is written to a
// temporary file first.
func (f *file) random() (io.ReaderAt, int64, error) {
	if f.at == nil {
		if err := f.spool(); err != nil {
			return nil, 0, err
		}
	}
	info, err := f.at.Stat()
	if err != nil {
		return nil, 0, err
	}
	return f.at, info.Size(), nil
}

// onDisk returns the path of the content.
func (f *file) onDisk() (string, error) {
	if f.path == "" {
		f.at = nil // a Spool has no path
	}
	_, _, err := f.random()
	return f.path, err
}

// spool writes the content to a temporary file, which close deletes.
func (f *file) spool() error {
	temporary, err := os.CreateTemp("", "kamaitachi-import-*")
	if err != nil {
		return err
	}
	f.closers = append(f.closers, func() error {
		temporary.Close()
		return os.Remove(temporary.Name())
	})
	if _, err := io.Copy(temporary, f.r); err != nil {
		return fmt.Errorf("unpack: %w", err)
	}
	f.at, f.path = temporary, temporary.Name()
	return nil
}
