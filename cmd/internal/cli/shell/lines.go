package shell

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// maxLine bounds a line of a pipe, in bytes.
const maxLine = 1 << 20

// lines reads commands from a pipe or file.
type lines struct {
	scanner *bufio.Scanner
	number  int // of the last line that was read, from 1
}

func newLines(r io.Reader) *lines {
	s := bufio.NewScanner(textfile.NewReader(r, textfile.Encoding{}))
	s.Buffer(nil, maxLine)
	afterCR := false // A line ends at its CR, so that it never waits for an LF that may not come.
	s.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		start := 0
		if afterCR && bytes.HasPrefix(data, []byte("\n")) {
			start = 1
		}
		if i := bytes.IndexAny(data[start:], "\r\n"); i >= 0 {
			afterCR = data[start+i] == '\r'
			return start + i + 1, data[start : start+i], nil
		}
		// After an error, the start of a line remains. It must not be run.
		if atEOF && s.Err() == nil && len(data) > start {
			return len(data), data[start:], nil
		}
		return 0, nil, nil
	})
	return &lines{scanner: s}
}

// command returns the next command, which may go over several lines, and the number of its first
// line. The error at the end is io.EOF.
func (l *lines) command(ctx context.Context) (text string, first int, err error) {
	for {
		line, err := await(ctx, l.line)
		if err != nil {
			if errors.Is(err, io.EOF) && text != "" {
				err = fmt.Errorf("line %d: %w", first, errOpen)
			}
			return "", first, err
		}
		if text += line; first == 0 {
			first = l.number
		}
		if len(text) > maxLine {
			return "", first, fmt.Errorf("line %d: %w", first, bufio.ErrTooLong)
		}
		if _, quote := split(text); quote != 0 {
			text += "\n"
			continue
		}
		if strings.TrimSpace(text) != "" {
			return text, first, nil
		}
		text, first = "", 0
	}
}

func (l *lines) line() (string, error) {
	if !l.scanner.Scan() {
		switch err := l.scanner.Err(); {
		case err == nil:
			return "", io.EOF
		case errors.Is(err, textfile.ErrEncoding):
			return "", err // It names the line.
		default:
			return "", fmt.Errorf("line %d: %w", l.number+1, err)
		}
	}
	l.number++
	return l.scanner.Text(), nil
}

// await returns what read returns, or the cause for which ctx ends before. read then goes on until
// the process ends.
func await(ctx context.Context, read func() (string, error)) (string, error) {
	type result struct {
		text string
		err  error
	}
	done := make(chan result, 1)
	go func() {
		text, err := read()
		done <- result{text, err}
	}()
	select {
	case r := <-done:
		return r.text, r.err
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
}
