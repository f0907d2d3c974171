package files

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/jsonrows"
)

// The format, the header and the spellings of a file are detected in its first kilobytes, which a
// pipe may take hours to deliver. So the lines that have arrived are read on trial, and serve as
// the sample once they yield a report.
const (
	liveSampleBytes = 1 << 20                // a fast pipe delivers so much before the first trial
	trialAfter      = 250 * time.Millisecond // from new input to its trial
	// errorAfter is how long lines that yield only errors wait for others that explain them: a
	// header after a title, or a date that shows the order of day and month.
	errorAfter = 5 * time.Second
)

// errNeedsEnd is the result of a trial of input that cannot be read line by line.
var errNeedsEnd = errors.New("the input must be read to its end")

// OnWait sets a function that Next calls, between two rows, if rows that it has returned would
// otherwise wait too long for further input. An error of flush ends the source. OnWait has no
// effect unless the file is a stream that was opened with SourceOptions.Live.
func (f *File) OnWait(flush func() error) {
	if f.file.pipe != nil {
		f.file.pipe.flush = flush
	}
}

// isStream reports whether reading the file may wait for another program.
func (f *file) isStream(stdin io.Reader) bool {
	if redirected, ok := stdin.(*os.File); ok && f.name == dataset.Stdin {
		info, err := redirected.Stat()
		return err != nil || !info.Mode().IsRegular()
	}
	return f.at == nil
}

// follow reads the file through a pipe, and waits for a sample. A stream that ends before that is
// read like a file.
func (f *file) follow(ctx context.Context, o dataset.SourceOptions) {
	ctx, cancel := context.WithCancel(ctx)
	f.closers = append(f.closers, func() error {
		cancel()
		return nil
	})
	p := newPipe(ctx, f.r)
	f.pipe, f.r = p, bufio.NewReaderSize(p, headBytes)
	var due <-chan time.Time
	var failing time.Duration
	for p.err == nil {
		full := len(p.unread) >= liveSampleBytes
		if !full && p.gather(due) {
			if due == nil {
				due = time.After(trialAfter)
			}
			continue
		}
		lines := wholeLines(p.unread)
		decoded, err := try(ctx, f.name, lines, o)
		switch {
		case err == nil:
		case full || errors.Is(err, errNeedsEnd):
			return
		case err == io.EOF: // no more than a header
			due = nil
			continue
		case failing < errorAfter:
			failing += trialAfter
			due = time.After(trialAfter)
			continue
		}
		f.arrived, f.sample = len(lines), decoded
		return
	}
}

// wholeLines returns a text up to its last line end.
func wholeLines(text []byte) []byte {
	ends := []string{"\n", "\r"}
	if isUTF16(text) {
		ends = []string{"\x00\n", "\x00\r"}
		if text[0] == 0xff {
			ends = []string{"\n\x00", "\r\x00"}
		}
	}
	for _, end := range ends {
		if at := bytes.LastIndex(text, []byte(end)); at >= 0 {
			return text[:at+len(end)]
		}
	}
	return nil
}

// try reads the first lines of a stream, and returns their length in UTF-8. The error is nil if
// they have a good row, and io.EOF if they have no row.
func try(ctx context.Context, name string, lines []byte, o dataset.SourceOptions) (decoded int, err error) {
	if len(bytes.TrimSpace(lines)) == 0 {
		return 0, io.EOF
	}
	form := o.Mapping.Form()
	raw := bufio.NewReaderSize(bytes.NewReader(lines), headBytes)
	f := &file{name: name, r: raw, read: new(atomic.Int64)}
	defer f.close()
	kind, err := f.find(&form)
	if packed := f.r != raw; err != nil || packed || kind != dataset.FormatCSV && kind != dataset.FormatNDJSON {
		return 0, errNeedsEnd
	}
	if err := f.decode(form.Encoding); err != nil {
		return len(lines), err
	}
	text, err := io.ReadAll(f.r)
	if err != nil {
		return len(text) + 1, err // the reader of the stream must reach the error too
	}
	if kind == dataset.FormatNDJSON && !o.Mapping.Empty() && (form.Path != "" || jsonrows.IsDocument(text)) {
		return 0, errNeedsEnd
	}
	f.r, f.sample = bufio.NewReaderSize(bytes.NewReader(text), headBytes), len(text)
	o.OnRead = nil
	src, err := f.source(ctx, &o)
	if err != nil {
		return len(text), err
	}
	return len(text), findGoodRow(src)
}

// findGoodRow returns nil if a source has a good row, or else its last error.
func findGoodRow(src dataset.Source) error {
	if dataset.NeedsEnd(src) {
		return errNeedsEnd
	}
	var rec dataset.Record
	for last := io.EOF; ; {
		err := src.Next(&rec)
		if err == io.EOF {
			return last
		}
		row, bad := errors.AsType[*dataset.RowError](err)
		if !bad {
			return err
		}
		if !row.Skip {
			last = err
		}
	}
}

// SampleBytes implements dataset.Sampled.
func (f *file) SampleBytes() int { return f.sample }
