package protocol

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// eachLimitedList calls visit with each list below v whose tag has a maximum. Of a list it enters
// the first element.
func eachLimitedList(v reflect.Value, visit func(name string, list reflect.Value, most int)) {
	switch v.Kind() {
	case reflect.Pointer:
		eachLimitedList(v.Elem(), visit)
	case reflect.Slice:
		if v.Len() > 0 {
			eachLimitedList(v.Index(0), visit)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			tag, encoded := v.Type().Field(i).Tag.Lookup("wire")
			if !encoded || !v.Field(i).CanSet() {
				continue
			}
			name, _, _ := strings.Cut(tag, ",")
			if _, limit, ok := strings.Cut(tag, "max="); ok && v.Field(i).Kind() == reflect.Slice {
				limit, _, _ = strings.Cut(limit, ",")
				visit(name, v.Field(i), limits[limit])
			}
			eachLimitedList(v.Field(i), visit)
		}
	}
}

func TestEveryListOfARequestThatIsTooLongIsNamed(t *testing.T) {
	tried := map[string]bool{}
	for _, s := range requestSamples() {
		m := s.empty()
		if err := m.Decode(s.payload()); err != nil {
			t.Fatal(err)
		}
		eachLimitedList(reflect.ValueOf(m), func(name string, list reflect.Value, most int) {
			place := fmt.Sprintf("%T %s %v", m, name, list.Type())
			if tried[place] {
				return
			}
			tried[place] = true
			original := reflect.ValueOf(list.Interface())
			defer list.Set(original)
			list.Set(reflect.MakeSlice(list.Type(), most+1, most+1))
			err := s.empty().Decode(m.AppendTo(nil))
			if !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), "."+name+": ") {
				t.Errorf("%s of %s: %v", name, s.name, err)
			}
		})
	}
	if len(tried) < 50 {
		t.Errorf("only %d lists were found", len(tried))
	}
}

func TestErrorsDoNotRepeatAnOversizedName(t *testing.T) {
	name := strings.Repeat("x", 100_000)
	for _, err := range []error{
		Errorf(CodeNotFound, "unknown table %q", name),
		AsError(fmt.Errorf("table %q: %w", name, ErrNotFound)),
		AsError(&Error{Code: CodeNotFound, Message: name}),
		AsError(errors.New(name)),
	} {
		if len(err.Error()) > 200 || !strings.Contains(err.Error(), "xxx…") {
			t.Errorf("%.300s", err)
		}
	}
}
