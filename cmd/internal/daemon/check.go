package daemon

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/sys/oserr"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// Service is a kind of long-running program.
type Service struct {
	Serve Serve
	// Check returns the reasons why Serve would fail that show in the configuration and in the
	// files that it names. It calls the functions with which Serve derives its options, but
	// changes nothing, opens no port and contacts no server.
	Check func(c *conf.Config) Faults
}

// Fault is a reason why a program cannot start.
type Fault struct {
	About string // the area, as doctor names it
	Err   error
}

// Faults are the results of a check.
type Faults []Fault

// Add records err, unless it is nil.
func (f *Faults) Add(about string, err error) {
	if err != nil {
		*f = append(*f, Fault{about, err})
	}
}

// errNotWritable depends on the user and the machine of the check, which need not be those of the
// program.
var errNotWritable = errors.New("this user cannot write there")

// report prints the result of -check-config, or returns the faults.
func (f Faults) report(s command.Streams) error {
	var errs []error
	for _, fault := range f {
		if errors.Is(fault.Err, errNotWritable) {
			fmt.Fprintf(s.Err, "warning: %v\n", fault.Err)
		} else {
			errs = append(errs, fault.Err)
		}
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	_, err := io.WriteString(s.Out, "the configuration is valid\n")
	return err
}

// CheckShared checks what nodes and gateways have in common: it opens and closes the users, the
// secrets, the certificates and the exporter of traces.
func CheckShared(c *conf.Config) (f Faults) {
	r := &Running{programLog: &programLog{Logger: slog.New(slog.DiscardHandler)}, config: c}
	f.Add("log", checkLogFile(c.Log.File))
	_, err := OpenTLS(r)
	f.Add("certificates", err)
	guard, err := OpenGuard(r)
	guard.Close()
	f.Add("users", err)
	endUsers, err := OpenEndUsers(r)
	endUsers.Close()
	f.Add("users", err)
	_, err = Token(c)
	f.Add("users", err)
	stop, err := Observe(r, "", "", new(*reqtrace.Requests))
	if f.Add("configuration", err); err == nil {
		stop()
	}
	endpoints := JSONOptions(c, r.Logger)
	f.Add("configuration", endpoints.Validate())
	return f
}

// checkLogFile returns why openLogFile would fail, without creating the file.
func checkLogFile(path string) error {
	if path == "" {
		return nil
	}
	const key = "log.file"
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return CheckDir(key, filepath.Dir(path))
	case info.IsDir():
		return fmt.Errorf("%s: %s is a directory; name a file", key, path)
	case !info.Mode().IsRegular(): // opening a pipe would wait for its reader
		return nil
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return writeError(key, path, err)
	}
	return f.Close()
}

// CheckDir returns why the directory of a configuration key can neither be created nor written to.
// It tries to create a file in the nearest directory that exists, and removes that file again.
func CheckDir(key, dir string) error {
	nearest := dir
	info, err := os.Stat(nearest)
	for err != nil && nearest != filepath.Dir(nearest) {
		nearest = filepath.Dir(nearest)
		info, err = os.Stat(nearest)
	}
	if err == nil && !info.IsDir() {
		return fmt.Errorf("%s: %s is a file, not a directory; name another path", key, nearest)
	}
	f, err := os.CreateTemp(nearest, ".kamaitachi-check-*")
	if oserr.Is(err, syscall.ENOSPC) || oserr.Is(err, syscall.EDQUOT) {
		return nil // a node starts on a full disk, and waits for space
	} else if err != nil {
		return writeError(key, dir, err)
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}

func writeError(key, path string, err error) error {
	if errors.Is(err, fs.ErrPermission) || oserr.Is(err, syscall.EROFS) {
		return fmt.Errorf("%s: %s: %w (%w); run the check as the program's user; if you already do, give that user write access",
			key, path, errNotWritable, errors.Unwrap(err))
	}
	return fmt.Errorf("%s: cannot write to %s: %w; name another path", key, path, errors.Unwrap(err))
}
