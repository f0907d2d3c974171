package replica

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// CheckFormat returns an error that wraps ErrFormat if the log in dir requires a newer program. It
// reads only the votes, and accepts a directory that is missing or damaged.
func CheckFormat(dir string) error {
	state, err := raftfiles.ReadState(vfs.Default, dir)
	if err != nil {
		return err
	}
	if err := checkFormat(state.Uint64(string(keyFormat))); err != nil {
		return err
	}
	return checkLevel(state.Uint64(string(keyRequired)), maxLevel)
}

// checkFormat rejects a directory of a later format.
func checkFormat(format uint64) error {
	if format <= logFormat {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("it is %d, this program supports up to %d", format, logFormat))
}

// entryError explains why an entry with a valid checksum cannot be decoded.
func entryError(err error) error {
	if newer.IsExtension(err) {
		return fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("%w", err))
	}
	return err
}
