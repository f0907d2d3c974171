package store

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"

	"github.com/cockroachdb/pebble/v2"
)

// Errors of the store, for errors.Is. Each is wrapped with the directory, file or key that it is
// about.
var (
	// ErrLocked: another process, or another Store of this process, has the directory open.
	ErrLocked = errors.New("the store is in use")
	// ErrDamaged: a file or record is damaged. The directory must be restored from a backup or
	// rebuilt from another node.
	ErrDamaged = errors.New("the store is damaged")
	// ErrFormat: the database has a newer format, or belongs to another program.
	ErrFormat = errors.New("the store's format is not supported")
	// ErrNotStore: the path has no database but something else; in read-only mode also: nothing.
	ErrNotStore = errors.New("not a store")
	// ErrClosed: the store was closed.
	ErrClosed = errors.New("the store is closed")
	// ErrReadOnly: the store was opened read-only.
	ErrReadOnly = errors.New("the store is read-only")
	// ErrInvalid: a change cannot be stored, for example a name with control characters, too many
	// values, a NaN, or an applied index that decreases. Nothing of its batch is stored.
	ErrInvalid = errors.New("cannot be stored")
)

// Damage is a damaged or missing file. It wraps ErrDamaged.
type Damage struct {
	File   string // path; * stands for unknown parts of the name
	Reason string // what is wrong
	cause  error  // nil: none besides ErrDamaged
}

// Error names the file.
func (d *Damage) Error() string { return fmt.Sprintf("%v: file %s: %s", ErrDamaged, d.File, d.Reason) }

// Unwrap returns ErrDamaged and the cause.
func (d *Damage) Unwrap() []error {
	if d.cause == nil {
		return []error{ErrDamaged}
	}
	return []error{ErrDamaged, d.cause}
}

// damagedFile returns the damage of a file.
func damagedFile(file, format string, args ...any) *Damage {
	err := fmt.Errorf(format, args...)
	return &Damage{File: file, Reason: err.Error(), cause: errors.Unwrap(err)}
}

// damagedKey wraps ErrDamaged for the record at key, or ErrFormat if the cause is a later release.
func damagedKey(key []byte, format string, args ...any) error {
	return undecodable("record "+describeKey(key), fmt.Errorf(format, args...))
}

// readError classifies an error of Pebble's while reading.
func readError(doing string, err error) error {
	if err == nil {
		return nil
	}
	if info := pebble.ExtractDataCorruptionInfo(err); info != nil {
		// err says the same on two lines
		return fmt.Errorf("%s: %w", doing, damagedFile(info.Path, "%w", oneLine{info.Details}))
	}
	if pebble.IsCorruptionError(err) {
		return fmt.Errorf("%s: %w: %w", doing, ErrDamaged, oneLine{err})
	}
	return fmt.Errorf("%s: %w", doing, err)
}

// describeKey formats a key for people: its parts if it has a known form, else hexadecimal.
func describeKey(key []byte) string {
	if len(key) == 0 {
		return "with an empty key"
	}
	switch key[0] {
	case prefixMeta:
		return "meta " + strconv.Quote(string(key[1:]))
	case prefixSubject:
		return "subject " + strconv.Quote(string(key[1:]))
	case prefixTable:
		if number, ok := parseTableKey(key); ok {
			return fmt.Sprintf("table %d", number)
		}
	case prefixStamp:
		if table, subject, ok := parseStampKey(key); ok {
			return fmt.Sprintf("stamp of table %d, subject %q", table, subject)
		}
	case prefixRow:
		if k, ok := parseRowKey(key); ok {
			return fmt.Sprintf("row of table %d, subject %q, report_date %d, report_type %q, declare_date %s",
				k.table, k.subject, k.reportDate, k.reportType, describeInstant(k.declareDate))
		}
	}
	return "with key 0x" + hex.EncodeToString(key)
}
