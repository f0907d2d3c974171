package screenoption

import (
	"reflect"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A user who is limited to some tables must not reach another through an option.
func TestAccessChecksSeeEveryExpression(t *testing.T) {
	for _, o := range All {
		if q := new(protocol.Screen); o.Expression {
			if *o.Field(q).(*string) = "other.x > 0"; !q.NamesTables() {
				t.Errorf("Screen.NamesTables ignores %s", o.Name)
			}
		}
	}
}

func TestOptionsHaveTheirNamesOnTheWire(t *testing.T) {
	var q protocol.Screen
	names := map[any]string{}
	for field, value := range reflect.ValueOf(&q).Elem().Fields() {
		names[value.Addr().Interface()], _, _ = strings.Cut(field.Tag.Get("wire"), ",")
	}
	for _, o := range All {
		if name := names[o.Field(&q)]; name != o.Name {
			t.Errorf("the option %s sets the field %q", o.Name, name)
		}
	}
}
