package store

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/sys/durable"
)

// maxOptions bounds the size of Pebble's options file, in bytes.
const maxOptions = 1 << 20

// Open opens the current database of dir: the one in dir, or the one in the sub-directory that
// Activate chose. Unless o.ReadOnly is set it creates the store if nothing exists at dir.
//
// Errors name dir. They wrap ErrLocked, ErrNotStore, ErrFormat or ErrDamaged, or are those of the
// file system.
func Open(dir string, o Options) (*Store, error) {
	s, err := open(dir, o)
	if err != nil {
		return nil, fmt.Errorf("open the store %s: %w", dir, err)
	}
	return s, nil
}

// resolve sets the defaults of the options and returns the canonical path of the directory.
func resolve(dir string, o Options) (string, Options, error) {
	if err := o.Validate(); err != nil {
		return "", o, err
	}
	o = o.withDefaults()
	var err error
	if o.FS == vfs.Default {
		if dir, err = realPath(dir); err != nil {
			return "", o, err
		}
	}
	o.FS = markersLast{o.Disk.Guard(durable.RemovableCopies(o.FS))}
	return dir, o, nil
}

func open(dir string, o Options) (_ *Store, err error) {
	if dir, o, err = resolve(dir, o); err != nil {
		return nil, err
	}
	root := dir
	if dir, err = activeDir(o.FS, root); err != nil {
		return nil, err
	}
	found, err := inspect(o.FS, dir, o.ReadOnly)
	if err != nil {
		return nil, err
	}
	lock, err := lockDir(o.FS, dir)
	if err != nil {
		return nil, err
	}
	waits := found && !o.ReadOnly && o.ReadOnlyWhenFull && o.Disk.Room() != nil
	o.ReadOnly = o.ReadOnly || waits
	s := &Store{lock: lock, dir: dir, fs: o.FS, disk: o.Disk, log: o.Logger, lines: throttle.New(o.Logger),
		readOnly: o.ReadOnly, bulk: o.Bulk}
	s.idle.L = &s.mu
	s.flushed = make(chan struct{}, 1)
	defer func() {
		if err != nil {
			s.closeFiles()
		}
	}()
	if err := s.openFiles(o, found); err != nil {
		return nil, err
	}
	switch {
	case waits:
		s.awaitRoom(o)
	case !o.ReadOnly:
		if err := sumActive(o.FS, root); err != nil {
			return nil, err
		}
		s.warnOfNewer()
		s.startKeeper()
	}
	return s, nil
}

// openFiles opens or creates the database, and checks it against the marks.
func (s *Store) openFiles(o Options, found bool) (err error) {
	if s.lossAccepted, err = s.acceptsLoss(); err != nil {
		return err
	}
	if s.found, err = s.readMarks(); err != nil {
		return err
	}
	if found && !s.readOnly && s.marked == (mark{}) && s.found.applied == 0 {
		cut, err := discardCutCreation(s.fs, s.dir)
		if err != nil {
			return err
		}
		found = !cut
	}
	if found {
		if s.history, err = s.checkFiles(); err != nil {
			return err
		}
		if !s.readOnly && s.doubtful() {
			if err := s.probe(o); err != nil {
				return err
			}
		}
	}
	if s.db, err = s.openPebble(o, found); err != nil {
		return err
	}
	ok := false
	if s.meta, ok, err = readMeta(s.db); err != nil {
		return err
	}
	if !ok && s.marked == (mark{}) && s.found.applied == 0 {
		return s.create()
	}
	if err := s.checkMarks(ok); err != nil {
		return err
	}
	s.applied.Store(s.meta.applied)
	s.catalog.Store(s.meta.catalog)
	s.format.Store(s.meta.format)
	s.member.Store(s.meta.member)
	s.parts = s.meta.parts
	if s.readOnly {
		return nil
	}
	return s.openMarks()
}

// readMarks reads DURABLE and SYNCED.
func (s *Store) readMarks() (p promised, err error) {
	if s.lossAccepted {
		return p, nil
	}
	if s.marked, err = readMark(s.fs, s.dir); err != nil {
		return p, err
	}
	if p, err = readSynced(s.fs, s.dir, s.marked.synced); err != nil {
		return p, err
	}
	if p.broken != nil {
		s.log.Warn("one of the two records of the last acknowledged write is damaged; the other one is used", "error", p.broken)
	}
	s.synced.newest.Store(p.applied)
	return p, nil
}

// checkMarks checks the open database against the marks. ok reports whether it has meta records.
func (s *Store) checkMarks(ok bool) error {
	if !ok {
		return damagedFile(durableName, "it shows that the store held data, but no records exist")
	}
	if s.lossAccepted {
		return nil
	}
	if err := s.checkKept(); err != nil {
		return err
	}
	if s.marked != (mark{}) {
		if err := s.marked.checkMeta(s.meta); err != nil {
			return err
		}
	}
	if s.readOnly {
		return s.checkAcknowledgedIn(s.db, s.meta.applied)
	}
	// the data files have everything by now
	return s.checkAcknowledged(s.meta.applied, s.meta.applied)
}

// openMarks prepares the marks for new commits. The data files must have all earlier ones.
func (s *Store) openMarks() (err error) {
	durable := max(s.found.applied, s.meta.applied)
	whole := s.marked.synced != "" && s.found.broken == nil
	if s.nonce, err = s.synced.open(s.fs, s.dir, s.marked.synced, durable, whole); err != nil {
		return err
	}
	s.expect()
	if s.options, err = optionsSum(s.fs, s.dir); err != nil {
		return err
	}
	if err := s.advanceMark(); err != nil {
		return err
	}
	return errors.Join(s.noteKept(), s.endAcceptingLoss())
}

// create turns an empty database into a store, also one whose creation was interrupted.
func (s *Store) create() error {
	if err := s.checkEmpty(); err != nil {
		return err
	}
	if s.readOnly {
		return fmt.Errorf("%w: its creation did not finish; open it for writing once", ErrNotStore)
	}
	// The interrupted creation may have stopped before the newest format was set.
	err := s.db.RatchetFormatMajorVersion(pebble.FormatNewest)
	if err != nil {
		return err
	}
	if s.meta, err = s.createMeta(); err != nil {
		return err
	}
	if err := s.flush(); err != nil {
		return err
	}
	return s.openMarks()
}

// checkEmpty returns an error if the database has records, which are then not ours.
func (s *Store) checkEmpty() error {
	it, err := s.db.NewIter(nil)
	if err != nil {
		return readError("look for records", err)
	}
	defer it.Close()
	if it.First() {
		return fmt.Errorf("%w: a Pebble database without a Kamaitachi format record: it belongs to another program", ErrFormat)
	}
	return readError("look for records", it.Error())
}

// openPebble opens the database. Pebble panics on some kinds of damage; that becomes ErrDamaged.
func (s *Store) openPebble(o Options, exists bool) (db *pebble.DB, err error) {
	defer func() {
		if p := recover(); p != nil {
			db, err = nil, fmt.Errorf("%w: pebble panicked: %v", ErrDamaged, p)
		}
	}()
	options := s.pebbleOptions(o)
	if exists {
		if err := s.adopt(options); err != nil {
			return nil, err
		}
	}
	if exists && !o.Bulk {
		// pebble.Open would wait for a compaction that starts meanwhile.
		s.merger.pause()
		defer s.merger.resume(scanFollows)
	}
	s.listed.Store(false)
	s.cache = pebble.NewCache(o.MemoryBytes())
	defer s.cache.Unref() // the database holds it until it is closed
	options.Cache = s.cache
	db, err = pebble.Open(s.dir, options)
	if err != nil && s.history.unclosed != "" {
		err = fmt.Errorf("%s: %w", s.history.unclosed, err) // Pebble does not name the file
	}
	if err != nil {
		return nil, s.listedIn(openError(err))
	}
	return db, nil
}

// listedIn adds the name of the manifest to an error about damage: it says which files there should
// be, and may itself lack its end.
func (s *Store) listedIn(err error) error {
	if !errors.Is(err, ErrDamaged) {
		return err
	}
	m, scanErr := scanManifest(s.fs, s.dir)
	if scanErr != nil {
		return errors.Join(err, scanErr)
	}
	return fmt.Errorf("%w (files as listed in %s)", err, m.name)
}

// adopt adjusts the options to the existing database.
func (s *Store) adopt(options *pebble.Options) error {
	desc, err := pebble.Peek(s.dir, s.fs)
	if err != nil {
		return openError(err)
	}
	// Opening must not upgrade Pebble's format, since that cannot be undone.
	if desc.FormatMajorVersion != pebble.FormatDefault {
		options.FormatMajorVersion = desc.FormatMajorVersion
	}
	if desc.OptionsFilename == "" {
		return nil
	}
	return s.compatible(options, desc.OptionsFilename)
}

// compatible returns an error if the options do not fit the options file of the database. Pebble
// checks this too, but does not name the file.
func (s *Store) compatible(options *pebble.Options, path string) error {
	text, err := readAll(s.fs, path, maxOptions)
	if err != nil {
		return openError(err)
	}
	full := options.Clone()
	full.EnsureDefaults()
	if err := full.CheckCompatibility(s.dir, string(text)); err != nil {
		return damagedFile(path, "%w", oneLine{err})
	}
	return nil
}

// noteDamage is called by Pebble when it finds damage, also in the background. Reads return errors
// by themselves. Writes stop at once, so that a damaged store acknowledges nothing more.
func (s *Store) noteDamage(info pebble.DataCorruptionInfo) {
	var err error = damagedFile(info.Path, "%w", info.Details)
	if s.damage.CompareAndSwap(nil, &err) {
		s.log.Error("the store is damaged; writes have stopped", "file", info.Path, "error", info.Details)
	}
}

// Damaged returns the damage that was found while the store was used, after which it writes nothing
// more; nil: none.
func (s *Store) Damaged() error {
	if damage := s.damage.Load(); damage != nil {
		return *damage
	}
	return nil
}

// realPath returns the canonical path of a directory, since Pebble's locks within a process are
// kept by path.
func realPath(dir string) (string, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	if real, err := filepath.EvalSymlinks(abs); err == nil || !errors.Is(err, fs.ErrNotExist) {
		return real, err
	}
	return abs, nil
}

// Close waits for running calls and closes the database. Later calls return ErrClosed; further
// calls of Close do nothing.
func (s *Store) Close() error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return nil
	}
	s.closed = true
	s.idle.Broadcast() // wakes callers that wait for the store to become writable
	for s.users > 0 {
		s.idle.Wait()
	}
	s.mu.Unlock()
	if s.endWait != nil {
		s.endWait()
	}
	s.awaitBehind()
	s.releaseSnapshots()
	s.settle()
	var err error
	if s.db != nil {
		err, s.db = s.db.Close(), nil
		s.finalMark()
		s.saveLongest()
	}
	if err = errors.Join(err, s.closeFiles()); err != nil {
		return fmt.Errorf("close the store %s: %w", s.dir, err)
	}
	return nil
}

// closeFiles closes the database if it is open, and unlocks the directory.
func (s *Store) closeFiles() error {
	s.unexpect()
	var err error
	if s.db != nil {
		err = s.db.Close()
	}
	return errors.Join(err, s.synced.close(), s.lock.Close())
}
