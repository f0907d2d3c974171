package files

import (
	"errors"
	"io"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// WithLegacy calls read with the path of an unpacked copy, if Open would read a file as a database
// of the legacy server. It consumes a stream. It does nothing for a file that Open would reject,
// since Open explains why.
func WithLegacy(path string, stdin io.Reader, m *dataset.Mapping, read func(path string) error) (err error) {
	form := m.Form()
	if !m.Empty() || form.Query != "" {
		return nil
	}
	f, openErr := open(path, stdin)
	if openErr != nil {
		return nil //nolint:nilerr // Open reports it.
	}
	defer func() { err = errors.Join(err, f.close()) }()
	if kind, findErr := f.find(&form); findErr != nil || kind != dataset.FormatSQLite {
		return nil //nolint:nilerr // Open reports it.
	}
	unpacked, err := f.onDisk()
	if err != nil {
		return named(path, err)
	}
	return read(unpacked)
}
