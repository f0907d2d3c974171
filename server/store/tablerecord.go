package store

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A table is written in the oldest version that can say all of it, so that a program of before
// reads what does not use anything newer.

// versionOf returns the version of the record of a table.
func versionOf(t *protocol.Table) byte {
	version := byte(tableVersion)
	if hasParts(t) {
		return partsVersion
	}
	if t.Series != "" || t.Cadence != 0 {
		return seriesVersion
	}
	for i := range t.Indicators {
		if t.Indicators[i].Kind != 0 {
			return seriesVersion
		}
		if t.Indicators[i].Retired {
			version = retiredVersion
		}
	}
	return version
}

// retiredFlag is the lowest bit of the number that follows an indicator from retiredVersion on;
// from seriesVersion on its kind stands above it.
const retiredFlag = 1

// appendTable appends the record of a table, without its number, which is in the key.
func appendTable(dst []byte, t *protocol.Table) []byte {
	version := versionOf(t)
	dst = append(dst, version)
	dst = appendText(dst, t.Name)
	dst = appendText(dst, t.DefaultReportType)
	if version >= seriesVersion {
		dst = appendText(dst, t.Series)
		dst = binary.AppendUvarint(dst, uint64(t.Cadence))
	}
	dst = binary.AppendUvarint(dst, uint64(len(t.Indicators)))
	for i := range t.Indicators {
		in := &t.Indicators[i]
		dst = appendText(dst, in.ID)
		dst = appendText(dst, in.Code)
		dst = appendText(dst, in.Title)
		dst = appendText(dst, in.Unit)
		if version >= retiredVersion {
			dst = binary.AppendUvarint(dst, flagsOf(in))
		}
	}
	return appendParts(dst, t)
}

func flagsOf(in *protocol.Indicator) uint64 {
	flags := uint64(in.Kind) << 1
	if in.Retired {
		flags |= retiredFlag
	}
	return flags
}

// decodeTable decodes a table. The result has memory of its own.
func decodeTable(number uint32, b []byte) (protocol.Table, error) {
	r := reader{b: b}
	version := r.versions(tableVersion, partsVersion)
	t := protocol.Table{Number: number, Name: r.text(), DefaultReportType: r.text()}
	if version >= seriesVersion {
		t.Series = r.text()
		t.Cadence = protocol.Cadence(r.choice("cadence", uint64(protocol.CadenceDay)))
	}
	if n := r.count(protocol.MaxIndicators, 4); n > 0 {
		t.Indicators = make([]protocol.Indicator, n)
	}
	greatest := uint64(retiredFlag)
	if version >= seriesVersion {
		greatest |= uint64(protocol.MeasureRatio) << 1
	}
	for i := range t.Indicators {
		in := protocol.Indicator{ID: r.text(), Code: r.text(), Title: r.text(), Unit: r.text()}
		if version >= retiredVersion {
			flags := r.choice("flags", greatest)
			in.Retired, in.Kind = flags&retiredFlag != 0, protocol.Measure(flags>>1)
		}
		in.PerShare = in.UnitIsPerShare()
		t.Indicators[i] = in
	}
	if version == partsVersion {
		r.parts(&t)
	}
	if r.err == nil && version != versionOf(&t) {
		r.fail(errors.New("its format version is newer than its contents require"))
	}
	return t, r.end()
}

// small reads a number of at most greatest.
func (r *reader) small(what string, greatest uint64) uint64 {
	n := r.uvarint()
	if n > greatest {
		r.fail(fmt.Errorf("its %s: %d, over %d", what, n, greatest))
		return 0
	}
	return n
}

// checkTable returns an error for a table that could not be read back.
func checkTable(t *protocol.Table) error {
	switch {
	case t.Number == 0:
		return fmt.Errorf("%w: table %q without a number", ErrInvalid, t.Name)
	case len(t.Indicators) > protocol.MaxIndicators:
		return fmt.Errorf("%w: table %q with %d indicators", ErrInvalid, t.Name, len(t.Indicators))
	case t.Cadence > protocol.CadenceDay:
		return fmt.Errorf("%w: table %q with cadence %d", ErrInvalid, t.Name, t.Cadence)
	}
	for i := range t.Indicators {
		if t.Indicators[i].Kind > protocol.MeasureRatio {
			return fmt.Errorf("%w: indicator %q of kind %d", ErrInvalid, t.Indicators[i].ID, t.Indicators[i].Kind)
		}
	}
	return checkParts(t)
}
