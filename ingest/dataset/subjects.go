package dataset

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/keycode"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// FileSubject stands for the name of the file in a constant subject.
const FileSubject = "{file}"

// packings are the extensions that may follow the extension of a file's format.
var packings = []string{".gz", ".zst", ".zstd", ".bz2", ".xz", ".zip"}

// Stem returns the name of a file without its directory and extensions. The rest keeps its dots, as
// in 7203.T.csv.gz.
func Stem(path string) string {
	name := filepath.Base(path)
	if extension := filepath.Ext(name); slices.Contains(packings, strings.ToLower(extension)) {
		name = strings.TrimSuffix(name, extension)
	}
	if extension := filepath.Ext(name); slices.Contains(formatExtensions, strings.ToLower(extension)) {
		name = strings.TrimSuffix(name, extension)
	}
	return name
}

var formatExtensions = []string{".csv", ".tsv", ".txt", ".dat", ".json", ".ndjson", ".jsonl", ".xlsx", ".xlsm", ".parquet", ".pq", ".db", ".sqlite"}

// SubjectPrefix returns the text that the mapping puts before each code. m may be nil.
func (m *Mapping) SubjectPrefix() string {
	if m == nil {
		return ""
	}
	return m.prefix
}

// KeyFields returns the names of the columns with the code and the subject in the source's own list
// of keys; nil = the mapping names none. m may be nil.
func (m *Mapping) KeyFields() []string {
	if m == nil {
		return nil
	}
	return m.keyFields
}

// HasSubjectWithoutColumn reports whether the mapping has a subject for files that lack its column.
func (m *Mapping) HasSubjectWithoutColumn() bool { return m.absentKey != "" }

// constantSubject returns the subject of all rows of a file; "" = each row has its own.
func (m *Mapping) constantSubject(header []string, path string) (string, error) {
	key := m.constantKey
	if m.absentKey != "" && !slices.ContainsFunc(m.columnsOf(kindSubject), func(name string) bool { return slices.Contains(header, name) }) {
		key = m.absentKey
	}
	if !strings.Contains(key, FileSubject) {
		return keycode.Pad(key, m.form.pad), nil
	}
	if path == "" {
		return "", fmt.Errorf("%w: the subject is the name of the file, but this source is not a regular file; specify it: -subject =KEY", ErrMapping)
	}
	key = strings.ReplaceAll(key, FileSubject, keycode.Pad(Stem(path), m.form.pad))
	if err := protocol.CheckName(key); err != nil {
		return "", fmt.Errorf("%w: the name of the file gives the invalid subject %q: %w", ErrMapping, key, err)
	}
	return key, nil
}
