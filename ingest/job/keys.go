package job

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// subjectKeys translates the codes of a source into the keys of subjects, so that sources with
// different codes can describe the same subjects. It is safe for concurrent use.
type subjectKeys struct {
	prefix string            // that the mapping has put before each code
	keys   map[string]string // by plainCode

	mu       sync.Mutex
	unlisted map[string]bool // subjects whose code has no key
}

// plainCode drops the leading zeros of a number, since sources pad codes in different ways.
func plainCode(code string) string {
	if strings.Trim(code, "0123456789") == "" {
		return strings.TrimLeft(code, "0")
	}
	return code
}

// readKeys reads the file of Options.Keys, in the encoding of the data. The first key of a code
// counts.
func readKeys(ctx context.Context, path string, m *dataset.Mapping) (*subjectKeys, error) {
	s := &subjectKeys{prefix: m.SubjectPrefix(), keys: map[string]string{}, unlisted: map[string]bool{}}
	err := files.ReadTable(ctx, path, nil, dataset.Form{Encoding: m.Form().Encoding}, func(t dataset.Table) error {
		var row dataset.Row
		isData, err := findPair(t, &row)
		if err != nil {
			return err
		}
		fields, err := keyFields(&row, m.KeyFields())
		if err == nil && isData {
			err = s.add(&row, fields)
		}
		for err == nil {
			if err = t.Next(&row); err == nil {
				err = s.add(&row, fields)
			}
		}
		if err == io.EOF {
			return nil
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("-keys: %w", err)
	}
	return s, nil
}

// findPair reads the first row with several cells, below any titles. That row is the header, unless
// it follows one whose first column has no name, as pandas writes it.
func findPair(t dataset.Table, row *dataset.Row) (isData bool, err error) {
	followsHeader := false
	for {
		switch err := t.Next(row); {
		case err == io.EOF:
			*row = dataset.Row{}
			return false, nil
		case err != nil:
			return false, err
		}
		filled := filledFields(row)
		if len(filled) > 1 {
			return followsHeader && filled[0] == 0, nil
		}
		followsHeader = followsHeader || slices.Equal(filled, []int{1})
	}
}

// filledFields returns the positions of the cells of a row that are not blank.
func filledFields(row *dataset.Row) (fields []int) {
	for i, f := range row.Fields {
		if strings.TrimSpace(string(f)) != "" {
			fields = append(fields, i)
		}
	}
	return fields
}

// keyFields returns the positions of the code and the key: those of the columns that the mapping
// names, or else the only two that have a name.
func keyFields(header *dataset.Row, named []string) (fields [2]int, err error) {
	expected := "two columns, the code and the subject"
	if named != nil {
		for i, name := range named {
			fields[i] = slices.IndexFunc(header.Fields, func(f []byte) bool { return strings.TrimSpace(string(f)) == name })
		}
		if min(fields[0], fields[1]) >= 0 {
			return fields, nil
		}
		expected += fmt.Sprintf(", or the columns %s and %s", named[0], named[1])
	}
	filled := filledFields(header)
	if len(filled) != 2 {
		return fields, fmt.Errorf("%w: expected %s", dataset.ErrHeader, expected)
	}
	isNamed := func(i int, name string) bool {
		return strings.EqualFold(strings.TrimSpace(string(header.Fields[filled[i]])), name)
	}
	if isNamed(0, "subject") && isNamed(1, "code") {
		slices.Reverse(filled)
	}
	return [2]int(filled), nil
}

// add reads a row. A code without a key stays unlisted.
func (s *subjectKeys) add(row *dataset.Row, fields [2]int) error {
	var texts [2]string
	for i, at := range fields {
		if at >= len(row.Fields) {
			continue
		}
		text, err := cells.TypeAt(row.Types, at).Text(string(row.Fields[at]))
		if err != nil {
			return fmt.Errorf("line %d: %w", row.Line, err)
		}
		texts[i] = cells.Key(strings.TrimSpace(text))
	}
	code, key := plainCode(texts[0]), texts[1]
	if texts[0] == "" || key == "" || s.keys[code] != "" {
		return nil
	}
	if err := protocol.CheckName(key); err != nil {
		return fmt.Errorf("line %d: subject %q: %w", row.Line, key, err)
	}
	s.keys[code] = key
	return nil
}

// rekey is a dataset.SourceOptions.Edit.
func (s *subjectKeys) rekey(_ []string, r *protocol.Report) {
	if key, ok := s.keys[plainCode(strings.TrimPrefix(r.Subject, s.prefix))]; ok {
		r.Subject = key
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.unlisted[r.Subject] {
		s.unlisted[strings.Clone(r.Subject)] = true
	}
}

// warning returns the warning about the subjects that have kept their codes; "" = there are none. s
// may be nil.
func (s *subjectKeys) warning(path string) string {
	if s == nil || len(s.unlisted) == 0 {
		return ""
	}
	return fmt.Sprintf("%d subjects are not listed in %s and keep their codes, such as %s; kamaitachi subject rename -join merges "+
		"a subject into another", len(s.unlisted), path, slices.Min(slices.Collect(maps.Keys(s.unlisted))))
}
