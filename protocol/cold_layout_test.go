package protocol

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// specType returns how SPEC.md calls the type of a field.
func specType(f *field) string {
	switch f.kind {
	case kindGroup:
		return specNames(f.group.name)
	case kindList:
		if f.raw {
			return "bin"
		}
		return "[" + specType(f.elem) + "]"
	case kindOptional, kindPointer:
		if f.typ == reflect.TypeFor[Instant]() {
			return "instant"
		}
		return specType(f.elem)
	case kindInt:
		if f.typ.Kind() == reflect.Int {
			return "i64"
		}
		return fmt.Sprint("i", f.typ.Bits())
	case kindUint:
		return fmt.Sprint("u", f.typ.Bits())
	}
	return map[fieldKind]string{kindString: "str", kindFloat: "num", kindFlags: "u8", kindBytes: "bin", kindID: "bin"}[f.kind]
}

// specNames returns what SPEC.md calls a group.
func specNames(name string) string {
	if name == "ValueCount" {
		return "Value"
	}
	return name
}

// layouts has the layout of each message and group, by name.
func layouts() map[string]*layout {
	all := map[string]*layout{}
	var add func(l *layout)
	add = func(l *layout) {
		all[specNames(l.name)] = l
		for i := range l.fields {
			for f := &l.fields[i]; f != nil; f = f.elem {
				if f.group != nil {
					add(f.group)
				}
			}
		}
	}
	for op := range MaxOp + 1 {
		o := op.Operation()
		for _, m := range []func() Message{o.Request, o.Reply} {
			if m == nil {
				continue
			}
			if l := layoutOfMessage(m()); l != nil {
				add(l)
			}
		}
	}
	add(errorLayout)
	return all
}

// layoutOfMessage returns the layout of a message; nil = it has none.
func layoutOfMessage(m Message) *layout {
	t := reflect.TypeOf(m).Elem()
	if _, byColumn := m.(*Result); byColumn || t.Kind() == reflect.Struct && t.NumField() == 0 {
		return nil
	}
	return newLayout(t, "")
}

// TestTheFieldTablesAreThoseOfTheSpecification compares names, order and types of all fields with
// the tables of SPEC.md.
func TestTheFieldTablesAreThoseOfTheSpecification(t *testing.T) {
	text := readSpec(t)
	all := layouts()
	if len(all) < 35 {
		t.Fatalf("only %d layouts", len(all))
	}
	for name, l := range all {
		_, rest, found := strings.Cut(text, "\n`"+name+"`")
		if name == "Error" {
			_, rest, found = strings.Cut(text, "carries an `Error`:")
		}
		if !found {
			t.Errorf("%s does not describe %s", specFile, name)
			continue
		}
		_, table, _ := strings.Cut(rest, "| --- | --- |")
		_, table, _ = strings.Cut(table, "\n")
		table, _, _ = strings.Cut(table, "\n\n")
		rows := strings.Split(table, "\n")
		if len(rows) != len(l.fields) {
			t.Errorf("%s has %d fields, its table %d rows", name, len(l.fields), len(rows))
			continue
		}
		for i := range l.fields {
			f := &l.fields[i]
			want := fmt.Sprintf("| %d | %s | %s", i, f.name[strings.LastIndex(f.name, ".")+1:], specType(f))
			if more, ok := strings.CutPrefix(rows[i], want); !ok || !strings.ContainsAny(more[:1], " ,") {
				t.Errorf("%s: the row is %q, the field %q", name, rows[i], want)
			}
		}
	}
}
