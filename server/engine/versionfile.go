package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/versions"
)

// ErrVersions is returned by LoadVersions for what SaveVersions did not write, or wrote at another
// index.
var ErrVersions = errors.New("the saved versions do not match the current state")

const versionsMagic = "kamaitachi versions 1\n"

// SaveVersions writes the versions of one moment, whose applied index it returns. Apply waits while
// 2 MiB are copied.
func (e *Engine) SaveVersions(w io.Writer) (applied uint64, err error) {
	out := append(make([]byte, 0, len(versionsMagic)+8+versions.EncodedLen+4), versionsMagic...)
	e.applying.Lock()
	applied = e.Applied()
	out = binary.LittleEndian.AppendUint64(out, applied)
	out = e.versions.AppendTo(out)
	e.applying.Unlock()
	out = binary.LittleEndian.AppendUint32(out, crc32.ChecksumIEEE(out))
	_, err = w.Write(out)
	return applied, err
}

// LoadVersions reads what SaveVersions wrote of an engine that has since applied nothing. After an
// error, which is ErrVersions or the reader's, nothing has changed. The engine must not be in use
// yet.
func (e *Engine) LoadVersions(r io.Reader) error {
	in := make([]byte, len(versionsMagic)+8+versions.EncodedLen+4)
	if _, err := io.ReadFull(r, in); err != nil {
		return fmt.Errorf("%w: %w", ErrVersions, err)
	}
	body, sum := in[:len(in)-4], binary.LittleEndian.Uint32(in[len(in)-4:])
	if string(body[:len(versionsMagic)]) != versionsMagic || crc32.ChecksumIEEE(body) != sum {
		return fmt.Errorf("%w: invalid header or checksum", ErrVersions)
	}
	body = body[len(versionsMagic):]
	e.applying.Lock()
	defer e.applying.Unlock()
	if saved := binary.LittleEndian.Uint64(body); saved != e.Applied() {
		return fmt.Errorf("%w: they were saved at index %d, the store is at %d", ErrVersions, saved, e.Applied())
	}
	if rt := e.root.Load(); !rt.IsToday(e.writer.Time()) {
		return fmt.Errorf("%w: dated attributes of subjects have changed since", ErrVersions)
	}
	return e.versions.Decode(body[8:])
}
