package files

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/jsonrows"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// The format, the header and the spellings of a file are detected in its first kilobytes, which a
// pipe may take hours to deliver. So the lines that have arrived are read on trial, and serve as
// the sample once they yield a report.
const (
	liveSampleBytes = 1 << 20                // a fast pipe delivers so much before the first trial
	trialAfter      = 250 * time.Millisecond // from new input to its trial
)

// errNeedsEnd is the result of a trial of input that cannot be read line by line.
var errNeedsEnd = errors.New("the input must be read to its end")

// OnWait sets a function that Next calls, between two rows, if rows that it has returned would
// otherwise wait too long for further input. An error of flush ends the source. OnWait has no
// effect, and returns false, unless the file is a stream that was opened with SourceOptions.Live.
func (f *File) OnWait(flush func() error) bool {
	if f.file.pipe != nil {
		f.file.pipe.flush = flush
	}
	return f.file.pipe != nil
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
	if o.OnWarning != nil {
		p.onWarning = o.OnWarning
	}
	byLine := o.Mapping.Form().Format == dataset.FormatNDJSON // so a long first line is no document
	var due <-chan time.Time
	for p.err == nil {
		full := len(p.unread) >= liveSampleBytes && (!byLine || bytes.ContainsAny(p.unread, "\r\n"))
		if !full && p.gather(due) {
			if due == nil {
				due = time.After(trialAfter)
			}
			continue
		}
		if f.settle(ctx, o, full) {
			return
		}
		due = nil
	}
}

// settle tries the lines that have arrived, and reports whether to open the source now. It does if
// the buffer is full. The stream is read like a file unless settle sets its sample.
func (f *file) settle(ctx context.Context, o dataset.SourceOptions, full bool) bool {
	lines := wholeLines(f.pipe.unread)
	kind, decoded, err := try(ctx, f.name, lines, o)
	isJSON := kind == dataset.FormatNDJSON
	row, badRows := errors.AsType[*dataset.RowError](err)
	f.AwaitQuote(0, false)
	switch {
	case errors.Is(err, errNeedsEnd):
		return true
	case err == nil, isJSON && (badRows || err == io.EOF): // the columns are known
	case errors.Is(err, textfile.ErrEncoding): // No later line can repair it.
	case err == io.EOF: // no more than a header
		return full
	case !isJSON && len(f.pipe.unread) >= headBytes: // a file is judged by no more
		return true
	case isJSON && dataset.Incomplete(err):
		f.warnOnce(fmt.Errorf("%w; check the names in -subject, -date and -map, or send all keys in the first line", err))
		return full // any line may have the key
	case badRows && errors.Is(err, dataset.ErrQuote) && bytes.Count(lines, []byte{'"'})%2 == 1:
		f.AwaitQuote(row.Line, false)
		return false
	case !full:
		f.warnOnce(err)
		return false
	}
	f.arrived, f.sample = len(lines), decoded
	return true
}

// warnOnce reports the first reason to wait for a sample.
func (f *file) warnOnce(reason error) {
	if f.pipe.warned == nil {
		f.Hold(reason)
		f.pipe.warn()
		f.Hold(nil)
	}
}

// wholeLines returns a text up to its last line end.
func wholeLines(text []byte) []byte {
	ends := []string{"\n", "\r"}
	if textfile.IsUTF16(text) {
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

// try reads the first lines of a stream, and returns their format and length in UTF-8. The error is
// nil if they have a good row, and io.EOF if they have no row.
func try(ctx context.Context, name string, lines []byte, o dataset.SourceOptions) (kind dataset.Format, decoded int, err error) {
	if len(bytes.TrimSpace(lines)) == 0 {
		return kind, 0, io.EOF
	}
	form := o.Mapping.Form()
	raw := bufio.NewReaderSize(bytes.NewReader(lines), headBytes)
	f := &file{name: name, r: raw, read: new(atomic.Int64)}
	defer f.close()
	kind, err = f.find(&form)
	if packed := f.r != raw; err != nil || packed || kind != dataset.FormatCSV && kind != dataset.FormatNDJSON {
		return kind, 0, errNeedsEnd
	}
	if err := f.decode(form.Encoding); err != nil {
		return kind, len(lines), err
	}
	text, err := io.ReadAll(f.r)
	if err != nil {
		return kind, len(text) + 1, err // the reader of the stream must reach the error too
	}
	if kind == dataset.FormatNDJSON && !o.Mapping.Empty() &&
		(form.Path != "" || jsonrows.IsDocument(text) || jsonrows.IsKeyed(bytes.NewReader(text), o.Mapping)) {
		return kind, 0, errNeedsEnd
	}
	f.r, f.sample = bufio.NewReaderSize(bytes.NewReader(lines), headBytes), len(text)
	o.OnRead, o.OnWarning = nil, nil
	src, err := f.source(ctx, &o)
	if err != nil {
		return kind, len(text), err
	}
	return kind, len(text), findGoodRow(src)
}

// findGoodRow returns nil if a source has a good row, or else its first error.
func findGoodRow(src dataset.Source) error {
	if dataset.NeedsEnd(src) {
		return errNeedsEnd
	}
	var rec dataset.Record
	for first := io.EOF; ; {
		err := src.Next(&rec)
		if err == io.EOF {
			return first
		}
		row, bad := errors.AsType[*dataset.RowError](err)
		if !bad {
			return err
		}
		if !row.Skip && first == io.EOF {
			first = err
		}
	}
}

// SampleBytes implements dataset.Sampled.
func (f *file) SampleBytes() int { return f.sample }

// Hold implements dataset.Sampled.
func (f *file) Hold(reason error) {
	if f.pipe != nil {
		f.pipe.holding = reason
	}
}
