package dataset

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// setCell uses a field of any type. Values and dates keep their type for package cells to convert;
// for every other use the cell becomes text first.
func (a *assembler) setCell(act *action, t cells.Type, content string) (err error) {
	whole := act.from == 0 && act.to == 0
	switch {
	case t == cells.Text || content == "":
		return a.set(act, content)
	case act.kind == kindIgnore:
		return nil
	case t == cells.Error && a.declaredEmpty(content), t == cells.Unusable && isNoDate(act, content):
		return a.set(act, "")
	case act.kind == kindEffective && t.IsTime() && whole:
		seconds, err := a.readTime(&a.layout, t, content)
		if err != nil {
			return err
		}
		return a.set(act, times.Format(seconds))
	case act.kind.takesType() && whole:
		if (t == cells.Number || t == cells.Money) && a.nulls != nil {
			if text, err := t.Text(content); err == nil && slices.Contains(a.nulls, text) {
				content = text
			}
		}
		a.typed = t
	default:
		if content, err = t.Text(content); err != nil {
			return err
		}
		if t.IsTime() && len(part(content, act.from, act.to)) == len("2023-12-31") {
			a.typed = cells.Local // the day of a time, to which the layout of text does not apply
		}
	}
	err = a.set(act, content)
	a.typed = cells.Text
	return err
}

// isNoDate reports whether the cause of an unusable cell begins with an open end of time, which
// PostgreSQL has in place of a date. Attributes that take effect at infinity must not count as
// undated, because they would then apply at all times.
func isNoDate(act *action, cause string) bool {
	word, _, _ := strings.Cut(cause, " ")
	return word == "-infinity" || word == "infinity" && act.kind != kindEffective
}

// takesType reports whether a field of this kind is a value or a date.
func (k kind) takesType() bool {
	return k == kindValue || k == kindCell || k == kindReportDate || k == kindDeclareDate || k == kindDeclareTime || k == kindKnownBy
}

// declaredEmpty reports whether the user has listed text as one that stands for an empty field.
func (a *assembler) declaredEmpty(text string) bool {
	return slices.Contains(a.nulls, text) || slices.Contains(a.numbers.Missing, text)
}

// errorValue returns the error for a key or name that is a spreadsheet error exported as text.
func (a *assembler) errorValue(text string) error {
	if a.declaredEmpty(text) {
		return nil
	}
	return cells.ErrErrorCell
}

// name sets the name of the subject.
func (a *assembler) name(text string) error {
	if cells.IsErrorValue(text) {
		return a.errorValue(text)
	}
	return a.text(&a.update.Name, text, protocol.FieldName)
}

// wholeText returns text that must be an integer, without the fraction of a float: 2023.0 is 2023.
func wholeText(text string) string {
	if digits, ok := cells.Whole(text); ok {
		return digits
	}
	return text
}

// joinable returns the fields of a row with the parts of a joined column as text.
func (a *Assembler) joinable(line int64, j *joined, fields [][]byte) ([][]byte, error) {
	if len(a.cellTypes) == 0 {
		return fields, nil
	}
	a.asText = append(a.asText[:0], fields...)
	for _, i := range j.fields {
		t, content := cells.TypeAt(a.cellTypes, i), borrow(fields[i])
		if t == cells.Text {
			continue
		}
		text, err := t.Text(content)
		if err != nil && (t != cells.Error || !a.declaredEmpty(content)) {
			return nil, a.badField(line, fields, fields[i], &action{column: j.name}, err)
		}
		a.asText[i] = []byte(text)
	}
	return a.asText, nil
}

// asNames converts the cells of a header row to text. A cell that cannot be a name is an error,
// unless the mapping refers to its column by position.
func (r *Row) asNames(m *Mapping) error {
	for i, field := range r.Fields {
		t := cells.TypeAt(r.Types, i)
		if t == cells.Text {
			continue
		}
		name, err := t.Text(borrow(field))
		if err != nil && (m == nil || !m.mentions(placeOf(i))) {
			return fmt.Errorf("%w: the name of column %d: %w; correct it, or ignore the column: -ignore %s", ErrHeader, i+1, err, shellword.Quote(placeOf(i)))
		}
		r.Fields[i] = []byte(name)
	}
	return nil
}
