package raftfiles

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
)

// Found is the result of Scan. It holds no open files.
type Found struct {
	// Exists is true if there is a log.
	Exists bool
	// Damage is the first damage; nil: none.
	Damage *Damage
	// All has the damage of every file, including Damage.
	All []*Damage
	// Odd are places with unexpected bytes that do not matter, mostly the end of a write that a
	// crash interrupted.
	Odd []*Damage
	// Wrong are damaged files that are not needed. Open recreates them.
	Wrong []*Damage
	// MarkLost is true if neither mark is valid: the log may be complete, but nothing can prove it.
	MarkLost bool
	// Segments, Entries and Bytes count what was read successfully.
	Segments, Entries int
	Bytes             int64
	// Servers is the newest configuration in the log; nil: none.
	Servers []byte

	fs         vfs.FS
	dir        string
	mark       mark
	chain      []link
	unexpected []uint64 // numbers of segments that do not belong to the log
	highest    uint64   // highest number of a segment file
	prefix     stretch  // the log up to the first damage, or all of it
	suffix     stretch  // the log behind the last damage
	torn       bool     // bytes that were never synced follow the end of the newest segment
}

// stretch is a part of a log without damage.
type stretch struct {
	entries  entries
	segments []extent
	end      int64 // of the last segment
	term     uint64
}

// Readable returns the first and last entry before the damage, or of the whole log; 0, 0: none.
func (f *Found) Readable() (first, last uint64) { return f.prefix.range_() }

// Behind returns the first and last entry behind the damage; 0, 0: none.
func (f *Found) Behind() (first, last uint64) { return f.suffix.range_() }

// LastTerm returns the term of the last entry of Readable.
func (f *Found) LastTerm() uint64 { return f.prefix.term }

func (s *stretch) range_() (first, last uint64) {
	if s.entries.empty() {
		return 0, 0
	}
	return s.entries.first, s.entries.last
}

// link is a segment of the log.
type link struct {
	number uint64
	end    int64   // according to the next segment; -1: not known
	wrong  *Damage // the head cannot be read
}

// Scan reads the whole log in dir, checks it against its checksums and the marks, and changes
// nothing. Its error is that of the file system, or says that a later release wrote a record.
// Damage is in Found.
func Scan(fsys vfs.FS, dir string) (*Found, error) {
	f := &Found{fs: fsys, dir: dir}
	numbers, err := segmentNumbers(fsys, dir)
	if err != nil {
		return nil, err
	}
	marked, err := readMarks(fsys, dir)
	if err != nil {
		return nil, err
	}
	if len(numbers) > 0 {
		f.highest = numbers[len(numbers)-1]
	}
	if marked.sequence == 0 {
		fresh, err := f.unfinished(numbers)
		if err != nil || fresh {
			return f, err
		}
		f.MarkLost = true
		f.damaged(whole(marked.wrong[0].File, "it and %s are missing or damaged; they record how far the log must be intact",
			markNames[1]))
		f.damaged(marked.wrong[1])
		f.mark = mark{oldest: 1, newest: f.highest}
	} else {
		f.mark, f.Wrong = marked.mark, marked.wrong
	}
	f.Exists = true
	if err := f.link(numbers); err != nil {
		return nil, err
	}
	return f, f.replay()
}

// damaged records damage. The first one decides how the log is opened.
func (f *Found) damaged(d *Damage) {
	if f.Damage == nil {
		f.Damage = d
	}
	f.All = append(f.All, d)
}

// unfinished reports whether the creation of the log was interrupted, so that it never had an
// entry.
func (f *Found) unfinished(numbers []uint64) (bool, error) {
	switch {
	case len(numbers) == 0:
		return true, nil
	case len(numbers) > 1 || numbers[0] != 1:
		return false, nil
	}
	b, err := readFile(f.fs, segmentPath(f.fs, f.dir, 1), maxSegment)
	if err != nil {
		return false, ignoreDamage(err)
	}
	_, at, _ := readHead(b, 1)
	return !hasChunk(b[at:], at, 1), nil
}

func ignoreDamage(err error) error {
	if errors.Is(err, ErrDamaged) {
		return nil
	}
	return err
}

// readHead decodes the head of a segment. at is the position of the next record.
func readHead(b []byte, number uint64) (h head, at int, ok bool) {
	payload, at, ok := readRecord(b, 0, uint32(number))
	if !ok {
		return h, 0, false
	}
	text, ok := unsealed(payload)
	if !ok {
		return h, 0, false
	}
	h, ok = parseHead(text)
	return h, at, ok && h.number == number
}

// link finds the segments of the log, from the newest backwards: each one names its predecessor.
func (f *Found) link(numbers []uint64) error {
	end := int64(-1)
	for number := f.mark.newest; number >= f.mark.oldest && number > 0; {
		l := link{number: number, end: end}
		path := segmentPath(f.fs, f.dir, number)
		b, err := readFile(f.fs, path, maxSegment)
		h, _, ok := readHead(b[:min(len(b), blockBytes)], number)
		if err := ignoreDamage(err); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		switch {
		case !ok && isLaterRecord(b, 0, number):
			return fmt.Errorf("file %s: %w", path, newer.Errorf("its header has an unknown form"))
		case f.MarkLost && errors.Is(err, fs.ErrNotExist):
			number = 0 // removed when the beginning of the log was deleted
			continue
		case errors.Is(err, fs.ErrNotExist):
			l.wrong = whole(path, "it is missing")
		case !ok:
			l.wrong = &Damage{File: path, Reason: "the segment header is damaged"}
		}
		f.chain = append(f.chain, l)
		if l.wrong == nil {
			number, end = h.previous, h.end
			continue
		}
		at, _ := slices.BinarySearch(numbers, number)
		end, number = -1, 0
		if at > 0 {
			number = numbers[at-1]
		}
	}
	slices.Reverse(f.chain)
	for _, n := range numbers {
		if !slices.ContainsFunc(f.chain, func(l link) bool { return l.number == n }) {
			f.unexpected = append(f.unexpected, n)
			f.Odd = append(f.Odd, whole(segmentPath(f.fs, f.dir, n), "it belongs to no log; the next start removes it"))
		}
	}
	if len(f.chain) > 0 && f.chain[0].number > f.mark.oldest {
		f.damaged(whole(segmentPath(f.fs, f.dir, f.mark.oldest), "the segments from this one on are missing"))
	}
	return f.checkUnexpected()
}

// checkUnexpected checks whether a segment newer than the mark has entries. The mark is then too
// old.
func (f *Found) checkUnexpected() error {
	for _, n := range f.unexpected {
		if n < f.mark.newest {
			continue
		}
		b, err := readFile(f.fs, segmentPath(f.fs, f.dir, n), maxSegment)
		if err != nil {
			return ignoreDamage(err)
		}
		_, at, ok := readHead(b, n)
		if !ok {
			continue
		}
		if _, _, more := readRecord(b[at:], int64(at), uint32(n)); more {
			f.damaged(whole(f.fs.PathJoin(f.dir, markNames[0]), "it names segment %d as the newest, and %d has entries",
				f.mark.newest, n))
		}
	}
	return nil
}

// replay reads the segments in order.
func (f *Found) replay() error {
	var now stretch
	wrong := false
	for i, l := range f.chain {
		damage := l.wrong
		if damage == nil {
			var err error
			if damage, err = f.replaySegment(&now, l, i == len(f.chain)-1); err != nil {
				return err
			}
		}
		if damage != nil {
			f.damaged(damage)
			if !wrong {
				f.prefix = now
			}
			wrong, now = true, stretch{}
		}
	}
	if wrong {
		f.suffix = now
	} else {
		f.prefix = now
	}
	return nil
}

// replaySegment reads the records of a segment into now, up to damage or the end.
func (f *Found) replaySegment(now *stretch, l link, newest bool) (*Damage, error) {
	path := segmentPath(f.fs, f.dir, l.number)
	b, err := readFile(f.fs, path, maxSegment)
	var damage *Damage
	if errors.As(err, &damage) || err != nil {
		return damage, ignoreDamage(err)
	}
	_, at, _ := readHead(b, l.number)
	must := l.end // up to this byte every record must be valid
	if newest {
		must = f.mark.offset
		if l.number != f.mark.newest {
			must = 0
		}
	}
	now.segments = append(now.segments, extent{number: l.number})
	now.end = int64(at)
	f.Segments++
	for newest || must < 0 || now.end < must {
		size, reason := f.replayRecord(now, b[now.end:])
		if reason != "" && isLaterRecord(b, now.end, l.number) {
			return nil, fmt.Errorf("file %s: byte %d: %w", path, now.end, newer.Errorf("%s", reason))
		}
		if reason != "" && now.end < must {
			return &Damage{File: path, Offset: now.end, Reason: reason}, nil
		}
		if reason != "" {
			break
		}
		now.end += int64(size)
		f.Bytes += int64(size)
	}
	if !newest && must >= 0 && now.end != must {
		return &Damage{File: path, Offset: now.end, Reason: fmt.Sprintf("a record extends beyond byte %d, where it ends", must)}, nil
	}
	f.rest(path, b, now.end)
	f.torn = newest && !allZero(b[now.end:])
	if f.torn && promised(b, now.end, uint32(l.number)) > uint64(now.end) {
		return &Damage{File: path, Offset: now.end, Reason: "it does not read back as it was written, and was synced"}, nil
	}
	return nil, nil
}

// isLaterRecord reports whether the record at an offset of a segment has valid checksums, but a
// kind or a header that only a later release writes.
func isLaterRecord(segment []byte, offset int64, number uint64) bool {
	payload, _, ok := readRecord(segment[offset:], offset, uint32(number))
	if !ok {
		return false
	}
	text, ok := unsealed(payload)
	return ok && (text[0] > recordBegin || text[0] == recordHead && !bytes.HasPrefix(text[1:], []byte(headMagic)))
}

// rest records unexpected bytes behind the end of a segment, where there should be zeros.
func (f *Found) rest(path string, b []byte, end int64) {
	if n := int64(len(bytes.TrimRight(b, "\x00"))); n > end {
		f.Odd = append(f.Odd, &Damage{File: path, Offset: end,
			Reason: fmt.Sprintf("the log ends here; the remaining bytes up to %d were never synced and are ignored", n)})
	} else if len(b)%growBytes != 0 {
		f.Odd = append(f.Odd, whole(path, "it has %d bytes, which is not a multiple of %d: its trailing zeros are truncated; no "+
			"entry is missing",
			len(b), growBytes))
	}
}

// replayRecord reads the record at the beginning of b, whose position is now.end of the last
// segment of now.
func (f *Found) replayRecord(now *stretch, b []byte) (size int, wrong string) {
	x := &now.segments[len(now.segments)-1]
	payload, size, ok := readRecord(b, now.end, uint32(x.number))
	if !ok {
		return 0, "it does not read back as it was written"
	}
	text, ok := unsealed(payload)
	if !ok {
		return 0, "the record has a checksum mismatch"
	}
	switch {
	case text[0] == recordEntry:
		e, ok := parseEntry(text)
		if !ok {
			return 0, "the record of an entry is malformed"
		}
		now.entries.add(e.Index, place{segment: x.number, offset: now.end, size: int64(size)})
		now.term = e.Term
		x.greatest = max(x.greatest, e.Index)
		f.Entries++
		if e.Type == raft.LogConfiguration {
			f.Servers = append([]byte(nil), e.Data...)
		}
	case text[0] == recordTail && len(text) == cutBytes:
		now.entries.cutTail(cutIndex(text))
	case text[0] == recordBegin && len(text) == cutBytes:
		now.entries.cutHead(cutIndex(text))
	default:
		return 0, fmt.Sprintf("a record of unknown kind %d", text[0])
	}
	return size, ""
}
