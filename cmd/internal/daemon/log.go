package daemon

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"

	"gopkg.in/natefinch/lumberjack.v2"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/logkeys"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
)

// programLog is the log of a long-running command: standard error, or a file that is rotated.
// Destination and level can change while the program runs.
type programLog struct {
	*slog.Logger
	level slog.LevelVar
	std   *lineQueue // standard error
	lines *repeats   // in front of it, and of the file

	mu   sync.Mutex
	c    conf.Log
	file *lumberjack.Logger // nil = standard error
	size int64              // bytes of the file
}

// openLog returns the configured log. The caller must close it.
func openLog(c *conf.Log, s command.Streams) (*programLog, error) {
	l := &programLog{}
	text := c.Format == conf.LogText || c.Format == conf.LogAuto && c.File == "" && progress.OnTerminal(s.Err)
	handler := func(w io.Writer) slog.Handler {
		o := &slog.HandlerOptions{Level: &l.level}
		if text {
			return slog.NewTextHandler(w, o)
		}
		o.ReplaceAttr = withUnits
		return slog.NewJSONHandler(w, o)
	}
	notice := func(message string, lines any) []byte {
		var line bytes.Buffer
		slog.New(handler(&line)).Warn(message, "lines", lines)
		return line.Bytes()
	}
	l.std = newLineQueue(s.Err, func(dropped uint64) []byte {
		return notice("dropped log lines because standard error is not being read", dropped)
	})
	l.lines = &repeats{w: l, notice: func(n int) []byte { return notice("the previous line was repeated", n) }}
	l.Logger = logkeys.NewLogger(handler(l.lines))
	if err := l.change(c); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// withUnits shows a duration as text, "1.5s", and not as a number of nanoseconds.
func withUnits(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() == slog.KindDuration {
		a.Value = slog.StringValue(a.Value.Duration().String())
	}
	return a
}

// change applies a new configuration and reopens the log file, which may have been moved away.
// After an error the log is unchanged. The format never changes.
func (p *programLog) change(c *conf.Log) error {
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.Level)); err != nil {
		return fmt.Errorf("log level %q: %w", c.Level, err)
	}
	size, err := openLogFile(c.File)
	if err != nil {
		return fmt.Errorf("log file %s: %w", c.File, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.size = size
	p.level.Set(level)
	same := p.file != nil && p.c.File == c.File && p.c.MaxSize == c.MaxSize && p.c.Keep == c.Keep
	if p.file != nil {
		p.file.Close() // the next line opens it again
	}
	p.c = *c
	switch {
	case c.File == "":
		p.file = nil
	case !same:
		p.file = &lumberjack.Logger{Filename: c.File, MaxSize: maxLogMiB(c), MaxBackups: c.Keep}
	}
	return nil
}

// maxLogMiB returns the size at which a log file is rotated, in MiB.
func maxLogMiB(c *conf.Log) int { return int(max(c.MaxSize>>20, 1)) }

// openLogFile creates the log file, readable by its owner only, and makes the Go runtime write the
// stack of a crash to it as well as to standard error. It returns the size of the file in bytes. It
// accepts "" for no file.
func openLogFile(path string) (size int64, err error) {
	if path == "" {
		return 0, debug.SetCrashOutput(nil, debug.CrashOptions{})
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return 0, err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}
	defer f.Close() // the runtime has duplicated the descriptor
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), debug.SetCrashOutput(f, debug.CrashOptions{})
}

// wrote counts written bytes. After a possible rotation it directs the stack of a crash to the new
// file.
func (p *programLog) wrote(bytes int) {
	if p.size += int64(bytes); p.size < int64(maxLogMiB(&p.c))<<20 {
		return
	}
	if size, err := openLogFile(p.c.File); err == nil { // otherwise the stack goes to the rotated file
		p.size = size
	}
}

// Write writes one line, to standard error if the file cannot be written.
func (p *programLog) Write(line []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file != nil {
		if n, err := p.file.Write(line); err == nil {
			p.wrote(n)
			return n, nil
		}
	}
	return p.std.Write(line)
}

// fatal logs the error that ends the program, if the log is a file. The caller prints it on
// standard error.
func (p *programLog) fatal(err error) {
	p.mu.Lock()
	file := p.file != nil
	p.mu.Unlock()
	if err != nil && file {
		p.Error("exiting with an error", "error", err)
	}
}

// close writes the queued lines and closes the file. Later lines may be lost.
func (p *programLog) close() {
	p.lines.flush()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file != nil {
		p.file.Close()
	}
	p.std.close()
}
