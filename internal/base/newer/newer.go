// Package newer marks errors about data that a later release wrote.
//
// Data is damaged if a checksum fails, or if it contradicts itself. Data is newer if its checksums
// hold, but a version, a kind or a part of it is unknown. Newer data is intact, so nothing may
// repair, replace or delete it, or advise an operator to do so. An error therefore never wraps both
// Err and an ErrDamaged for the same data.
package newer

import (
	"errors"
	"fmt"
	"regexp"
)

// Err is wrapped by every error about such data.
var Err = errors.New("a newer version of the program wrote the data") //nolint:errname // it is read as newer.Err

// Advice is the remedy, which follows a semicolon.
const Advice = "use the version that wrote it, or a newer one"

// Errorf returns an error that wraps Err, says what is unknown, and ends with Advice.
func Errorf(format string, args ...any) error {
	return fmt.Errorf("%w: %w; %s", Err, fmt.Errorf(format, args...), Advice)
}

// extension matches how package protocol rejects further fields, operations and versions. Its
// errors have one code for these and for malformed messages, and that code is part of the wire.
var extension = regexp.MustCompile(`\d+ fields, this version supports \d+$| is not a write$|writes\.operation: \d+ exceeds|` +
	`^the slot map has version [1-9]`)

// IsExtension reports whether package protocol could not decode a message because it has something
// that a later release may have added. The caller must have verified the checksum of the message.
func IsExtension(err error) bool { return err != nil && extension.MatchString(err.Error()) }
