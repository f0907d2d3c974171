package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
)

// problem records a problem. If the error is about a file, the file is recorded once.
func (v *verifier) problem(format string, args ...any) {
	err := fmt.Errorf(format, args...)
	var damage *Damage
	if errors.As(err, &damage) {
		v.file("", damage)
		return
	}
	if errors.Is(err, newer.Err) {
		v.later = cmp.Or(v.later, err)
		return
	}
	v.report.ProblemCount++
	if v.records++; v.records <= MaxProblems {
		v.report.Problems = append(v.report.Problems, oneLine{err}.Error())
	}
}

// mismatch records that records do not fit each other, unless some records cannot be read.
func (v *verifier) mismatch(format string, args ...any) {
	if !v.holes {
		v.problem(format, args...)
	}
}

// file records a problem with a file, once for each file. name is used if the error does not name
// the file.
func (v *verifier) file(name string, err error) {
	var damage *Damage
	reason := oneLine{err}.Error()
	if errors.As(err, &damage) {
		name, reason = damage.File, oneLine{errors.New(damage.Reason)}.Error()
	}
	if name = v.name(name); v.named[name] {
		return
	}
	if v.named == nil {
		v.named = map[string]bool{}
	}
	v.named[name] = true
	v.report.ProblemCount++
	v.report.Problems = append(v.report.Problems, name+": "+reason)
	v.ofFiles = append(v.ofFiles, name+": "+reason)
}

// enterDir makes dir the directory of names without a path.
func (v *verifier) enterDir(dir string) {
	v.below = ""
	if below, ok := strings.CutPrefix(filepath.ToSlash(dir), filepath.ToSlash(v.root)+"/"); ok {
		v.below = below + "/"
	}
}

// name returns the path of a file relative to the verified directory.
func (v *verifier) name(path string) string {
	if below, ok := strings.CutPrefix(filepath.ToSlash(path), filepath.ToSlash(v.root)+"/"); ok {
		return below
	}
	return v.below + path
}

// dataFile checks all blocks of a data file.
func (v *verifier) dataFile(s *Store, name string) {
	if err := checkDataFile(s.fs, s.fs.PathJoin(s.dir, name)); err != nil {
		v.file(s.fs.PathJoin(s.dir, name), err)
		v.holes = true
	}
	v.report.Files++
}

// checkDataFile checks all blocks of a data file. Pebble panics on some kinds of damage.
func checkDataFile(fsys vfs.FS, path string) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = damagedFile(path, "pebble panicked: %v", p)
		}
	}()
	f, err := fsys.Open(path)
	if err != nil {
		return err
	}
	readable, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	options := &pebble.Options{}
	options.EnsureDefaults()
	reading := options.MakeReaderOptions()
	setNumber(&reading.CacheOpts.FileNum, fsys.PathBase(path))
	r, err := sstable.NewReader(context.Background(), readable, reading)
	if err != nil {
		return errors.Join(err, readable.Close())
	}
	return errors.Join(r.ValidateBlockChecksums(), r.Close())
}

// setNumber sets a file number, whose type is internal to Pebble, so that Pebble's errors name the
// file.
func setNumber[T ~uint64](to *T, name string) {
	if number, err := strconv.ParseUint(strings.TrimSuffix(name, tableSuffix), 10, 64); err == nil {
		*to = T(number)
	}
}

// notes records files that do not belong to the store, or are not in use. others are the names of
// other files of a node.
func (v *verifier) notes(fsys vfs.FS, others []string) error {
	counts, err := active(fsys, v.root)
	if err != nil {
		return nil // recorded as a problem already
	}
	if err := v.unexpected(fsys, v.root, others, counts); err != nil || counts == "" {
		return err
	}
	return v.unexpected(fsys, fsys.PathJoin(v.root, counts), nil, "")
}

// unexpected records the unexpected files of one directory. counts is the sub-directory with the
// current database; "": the database is in dir.
func (v *verifier) unexpected(fsys vfs.FS, dir string, others []string, counts string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		_, sub := subNumber(name)
		reason := ""
		switch {
		case name == acceptName:
			reason = "the next start discards unreadable data and removes this file"
		case name == activeName, name == activeTemp, name == "LOCK", name == counts, slices.Contains(others, name):
		case sub, databaseFile(name) && counts != "":
			reason = "part of an obsolete database; the next start removes it"
		case !databaseFile(name):
			reason = "not a file of a node; it is ignored"
		}
		if reason != "" {
			v.note(fsys.PathJoin(dir, name), "%s", reason)
		}
	}
	return nil
}

// note records a note about a file.
func (v *verifier) note(path, format string, args ...any) {
	v.report.Notes = append(v.report.Notes, v.name(path)+": "+fmt.Sprintf(format, args...))
}

// marks checks that DURABLE exists and that the options file matches it.
func (v *verifier) marks(s *Store) {
	if s.keepsMarks() && s.marked == (mark{}) && s.found.usable {
		v.file(durableName, errors.New("it is missing; "+syncedName+" exists, and the next start recreates it"))
	}
	name, _, _ := strings.Cut(s.marked.options, " ")
	if name == "" {
		return
	}
	text, err := readAll(s.fs, s.fs.PathJoin(s.dir, name), maxOptions)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		// An interrupted start may have replaced the options file.
		if names, err := s.fs.List(s.dir); err == nil && optionsFile(names) == optionsPrefix+"*" {
			v.file(name, errors.New("it is missing; the next start recreates it"))
		}
	case err != nil:
		v.file(name, err)
	case sumOfOptions(name, text) != s.marked.options:
		v.file(name, errors.New("checksum mismatch; the next start recreates it if it is readable"))
	}
}

// tails records where the manifest and the logs become unreadable. If the store opens, the rest
// cannot contain anything acknowledged.
func (v *verifier) tails(s *Store, opens bool) {
	unread := "byte %d: unreadable from here on: usually a write interrupted by a crash; no required data is missing"
	if !opens {
		unread = "byte %d: unreadable from here on: a crash interrupted a write, or the file is damaged and causes other problems"
	}
	if m, err := scanManifest(s.fs, s.dir); err == nil && m.bad >= 0 {
		v.note(m.name, unread, m.bad)
	}
	for _, p := range s.history.odd {
		if !v.named[v.name(p.path)] {
			v.note(p.path, unread, p.at)
		}
	}
}
