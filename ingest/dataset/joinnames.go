package dataset

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// unmentioned returns one error about all columns that the mapping does not mention.
func (m *Mapping) unmentioned(names []string) error {
	switch {
	case len(names) == 0:
		return nil
	case m.name == "" && m.form.Names == NamesDates:
		return fmt.Errorf("%w: %s: not a date; ignore such columns (-ignore), or specify the date format "+
			"(-date-layout)", ErrUnknownColumns, quoted(names))
	case m.name == "":
		return fmt.Errorf("%w: %s: each row has a single value, in another column; ignore "+
			"these: -ignore %s", ErrUnknownColumns, quoted(names),
			shellword.Quote(strings.Join(names, ",")))
	case len(names) == 1:
		return fmt.Errorf("%w %q: mapping %s does not mention it; list it under [indicators] or [ignore]%s",
			ErrUnknownColumn, names[0], m.name, m.unlike(names))
	}
	return fmt.Errorf("%w: %s: mapping %s does not mention them; list each under [indicators] or [ignore]%s",
		ErrUnknownColumns, quoted(names), m.name, m.unlike(names))
}

// unlike returns a hint why the mapping does not match columns that it seems to mention; "" = there
// is none.
func (m *Mapping) unlike(names []string) string {
	known := append(slices.Sorted(maps.Keys(m.uses)), slices.Sorted(maps.Keys(m.indicators))...)
	for _, name := range names {
		if strings.ContainsAny(name, "=#;") {
			return `; names with = # or ; must be quoted there: "` + name + `" = ID`
		}
		for _, column := range known {
			if strings.EqualFold(column, name) {
				return fmt.Sprintf("; it mentions %q, which matches another column", column)
			}
		}
	}
	return ""
}

// readNames reads the file with the names of the subjects.
func (m *Mapping) readNames(a *assembler, o *SourceOptions) error {
	if m.join == nil {
		return nil
	}
	if o.Names == nil {
		return fmt.Errorf("%w %s: it needs the names file %s, which cannot be opened here", ErrMapping, m.name, m.join.file)
	}
	in, err := o.Names(m.join.file)
	if err != nil {
		return fmt.Errorf("%w %s: names file (to import without it, remove [names] from the mapping): %w", ErrMapping, m.name, err)
	}
	defer in.Close()
	if a.names, err = m.join.read(in); err != nil {
		return fmt.Errorf("names file %s: %w", m.join.file, err)
	}
	return nil
}

// read returns the names by key. The last name of a key counts; a bad row is an error.
func (j *join) read(in Input) (map[string]string, error) {
	s, header, err := openNames(in)
	if err != nil {
		return nil, err
	}
	key, name := slices.Index(header, j.key), slices.Index(header, j.name)
	if key < 0 || name < 0 {
		return nil, fmt.Errorf("%w: it needs the columns %s and %s", ErrHeader, j.key, j.name)
	}
	names := map[string]string{}
	for {
		fields, err := s.readRecord()
		if err == io.EOF {
			return names, nil
		}
		if err == nil && len(fields) != len(header) {
			err = ErrFields
		}
		if err == nil && len(names) >= MaxNames {
			err = ErrTooMany
		}
		if err == nil {
			err = protocol.CheckText(borrow(fields[name]))
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", s.line, err)
		}
		if len(fields[name]) > 0 {
			names[trim(string(fields[key]))] = string(fields[name])
		}
	}
}
