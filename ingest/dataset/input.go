package dataset

import (
	"io"
	"sync/atomic"
)

// Input is the text of an open file: unpacked, in UTF-8, and without a byte order mark.
type Input interface {
	io.ReadCloser
	// Position returns how many compressed bytes of the file were read. It may be called at any
	// time.
	Position() int64
}

// stream is an Input over any reader.
type stream struct {
	r    io.Reader
	read atomic.Int64
}

// NewInput returns the text of r as an Input, which does not close r.
func NewInput(r io.Reader) Input { return &stream{r: r} }

func (s *stream) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	s.read.Add(int64(n))
	return n, err
}

func (s *stream) Position() int64 { return s.read.Load() }

func (s *stream) Close() error { return nil }

// Stdin is the path that stands for standard input.
const Stdin = "-"
