package dataset

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync/atomic"
)

// Input is an open file. Gzip is decompressed.
type Input interface {
	io.ReadCloser
	// Position returns how many compressed bytes of the file were read. It may be called at any
	// time.
	Position() int64
}

// stream is an Input over any reader.
type stream struct {
	io.Reader
	under io.Closer // nil = nothing to close
	count *counter
}

func (s *stream) Position() int64 { return s.count.read.Load() }

func (s *stream) Close() error {
	if s.under == nil {
		return nil
	}
	return s.under.Close()
}

// counter counts what is read through it.
type counter struct {
	r    io.Reader
	read atomic.Int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.read.Add(int64(n))
	return n, err
}

// gzipMagic begins every gzip file.
var gzipMagic = []byte{0x1f, 0x8b}

// NewInput returns r as an Input. Close closes r only if it is an io.Closer and owned.
func NewInput(r io.Reader, owned bool) (Input, error) {
	s := &stream{count: &counter{r: r}}
	if c, ok := r.(io.Closer); ok && owned {
		s.under = c
	}
	buffered := bufio.NewReaderSize(s.count, 64<<10)
	s.Reader = buffered
	head, err := buffered.Peek(len(gzipMagic))
	if err != nil && err != io.EOF {
		return nil, err
	}
	if bytes.Equal(head, gzipMagic) {
		if s.Reader, err = gzip.NewReader(buffered); err != nil {
			return nil, fmt.Errorf("decompress gzip: %w", err)
		}
	}
	return s, nil
}

// FormatOf returns the form that a file name stands for, without regard to .gz.
func FormatOf(path string) Format {
	switch strings.ToLower(filepath.Ext(strings.TrimSuffix(path, ".gz"))) {
	case ".ndjson", ".jsonl", ".json":
		return FormatNDJSON
	}
	return FormatCSV
}

// Stdin is the path that stands for standard input.
const Stdin = "-"
