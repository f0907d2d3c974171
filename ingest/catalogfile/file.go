// Package catalogfile reads and writes a catalog as YAML, and applies such a file to a cluster in
// one write (docs/reference/catalog.md).
package catalogfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxFileBytes bounds a catalog file.
const maxFileBytes = 16 << 20

// File is a parsed catalog file.
type File struct {
	name   string
	exact  bool             // omitted settings have their defaults
	tables []protocol.Table // as in a write: a zero value leaves a setting unchanged
	lines  map[string]int   // of the definitions, by the words with which a node's errors name them
}

// Read parses a catalog file. Errors begin with its name, and give the line.
func Read(name string, from io.Reader) (*File, error) {
	f := &File{name: name, lines: map[string]int{}}
	root, err := parseYAML(from)
	if err == nil {
		r := &reader{file: f}
		err = r.fields(root, []field{{Key: "exact", Value: &f.exact}, {Key: "tables", Value: entryReader(r.table)}})
	}
	if err == nil && len(f.tables) == 0 {
		err = errNoTables
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return f, nil
}

var errNoTables = errors.New("the file has no tables; kamaitachi catalog dump shows the format")

func (r *reader) table(name, body *yaml.Node) error {
	t := protocol.Table{Name: name.Value}
	r.file.lines[fmt.Sprintf("table %q", t.Name)] = name.Line
	of := func(read func(t *protocol.Table, name, body *yaml.Node) error) entryReader {
		return func(name, body *yaml.Node) error { return read(&t, name, body) }
	}
	err := r.fields(body, append(tableFields(&t), field{Key: "calendars", Value: calendars{&t}}, field{Key: "indicators", Value: of(r.indicator)},
		field{Key: "formulas", Value: of(r.formula)}, field{Key: "screens", Value: of(r.screen)}))
	if t.ReportTypes != nil && len(t.ReportTypes) == 0 {
		t.ReportTypes = []string{protocol.NoSetting}
	}
	r.file.tables = append(r.file.tables, t)
	return err
}

func (r *reader) indicator(t *protocol.Table, name, body *yaml.Node) error {
	in := protocol.Indicator{ID: name.Value}
	r.file.lines[fmt.Sprintf("table %q: indicator %q", t.Name, in.ID)] = name.Line
	var err error
	if isText(body) {
		err = in.SetKind(body.Value)
	} else {
		err = r.fields(body, indicatorFields(&in))
	}
	t.Indicators = append(t.Indicators, in)
	return cmp.Or(err, protocol.CheckIndicator(in.ID))
}

func (r *reader) formula(t *protocol.Table, name, body *yaml.Node) error {
	f := protocol.Formula{ID: name.Value}
	r.file.lines[fmt.Sprintf("formula %s.%s:", t.Name, f.ID)] = name.Line
	if isText(body) {
		f.Expression = body.Value
	} else if err := r.fields(body, schema.FormulaFields(&f)); err != nil {
		return err
	}
	t.Formulas = append(t.Formulas, f)
	return f.Check()
}

func (r *reader) screen(t *protocol.Table, name, body *yaml.Node) error {
	s := protocol.SavedScreen{Name: name.Value}
	key := fmt.Sprintf("saved screen %q", s.Name)
	if line, ok := r.file.lines[key]; ok {
		return fmt.Errorf("line %d has a screen of the same name; names are unique across tables", line)
	}
	r.file.lines[key] = name.Line
	if isEmpty(body) {
		return errors.New("the screen is empty; indent its keys below its name")
	}
	if err := r.fields(body, screenoption.SavedFields(&s)); err != nil {
		return err
	}
	if s.Screen.Subjects != nil && len(s.Screen.Subjects) == 0 {
		return errors.New("subjects: the list is empty; omit it to screen all subjects")
	}
	screenoption.SpellKnowledge(&s)
	t.Screens = append(t.Screens, s)
	return s.Check()
}

// locate adds the line of the definition that an error of the engine names first.
func (f *File) locate(err error) error {
	message := err.Error()
	found, first := "", len(message)
	for words := range f.lines {
		if at := strings.Index(message, words); at >= 0 && (at < first || at == first && len(words) > len(found)) {
			found, first = words, at
		}
	}
	if found == "" {
		return err
	}
	return fmt.Errorf("%s: line %d: %w", f.name, f.lines[found], err)
}
