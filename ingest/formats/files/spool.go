package files

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// Spool is a copy of a stream in a temporary file that only its owner can read. Passed to Open as
// stdin, it is read from its beginning in place of the path, any number of times.
type Spool struct {
	*io.SectionReader
	file  *os.File
	named bool // the file is still in its directory
}

// NewSpool copies the pipe at path, or stdin for dataset.Stdin, to its end. Where the system allows
// it, the file is deleted while it is open, so that not even a killed process leaves it behind.
func NewSpool(ctx context.Context, path string, stdin io.Reader) (*Spool, error) {
	file, err := os.CreateTemp("", "kamaitachi-import-*")
	if err != nil {
		return nil, fmt.Errorf("copy %s to a temporary file (TMPDIR): %w", path, err)
	}
	s := &Spool{file: file, named: os.Remove(file.Name()) != nil}
	var size int64
	copied := make(chan error, 1)
	go func() { // a read from a pipe cannot be canceled
		var err error
		size, err = copyStream(file, path, stdin)
		copied <- err
	}()
	select {
	case err = <-copied:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("copy %s to a temporary file (TMPDIR): %w", path, err), s.Close())
	}
	s.SectionReader = io.NewSectionReader(file, 0, size)
	return s, nil
}

// Spool returns a copy of a database that was opened from a stream, which cannot be opened again.
func (f *File) Spool(ctx context.Context) (*Spool, error) { return NewSpool(ctx, f.file.path, nil) }

func copyStream(to io.Writer, path string, stdin io.Reader) (int64, error) {
	if path == dataset.Stdin {
		return io.Copy(to, stdin)
	}
	pipe, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer pipe.Close()
	return io.Copy(to, pipe)
}

// Close deletes the copy.
func (s *Spool) Close() error {
	err := s.file.Close()
	if s.named {
		err = errors.Join(err, os.Remove(s.file.Name()))
	}
	return err
}

// open returns the copy as a file with the name of its origin.
func (s *Spool) open(name string) *file {
	f := &file{name: name, at: s.file, size: s.Size(), read: new(atomic.Int64)}
	f.r = bufio.NewReaderSize(&counter{io.NewSectionReader(s.file, 0, s.Size()), f.read}, headBytes)
	return f
}
