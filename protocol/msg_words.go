package protocol

import (
	"encoding/hex"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
)

const (
	maxWords    = 512 // bytes that Words returns, about
	maxWord     = 64  // bytes of a text in it
	maxElements = 3   // of a list, that are shown
)

// Words returns what a request asks, for an operator who reads a log: its fields by name, without
// those that have their defaults, and shortened. It shows neither the values of reports nor
// credentials.
func Words(m Message) string {
	w := &words{}
	m = unpaged(m)
	if v := reflect.Indirect(reflect.ValueOf(m)); v.Kind() == reflect.Struct {
		w.fields(v, "")
	}
	return w.String()
}

// TableNamed returns the table that a request names; "" = it names none, which is table 1 where
// there is one.
func TableNamed(m Message) string {
	v := reflect.Indirect(reflect.ValueOf(unpaged(m)))
	if v.Kind() != reflect.Struct {
		return ""
	}
	if f := v.FieldByName("Table"); f.IsValid() && f.Kind() == reflect.String {
		return f.String()
	}
	return ""
}

// words collects "name=value" pairs.
type words struct {
	strings.Builder
	cut bool // a field was left out for want of room
}

// fields adds the fields of a struct. prefix comes before their names.
func (w *words) fields(v reflect.Value, prefix string) {
	for i := range v.NumField() {
		s := v.Type().Field(i)
		tag, travels := s.Tag.Lookup("wire")
		name, _, _ := strings.Cut(tag, ",")
		f := v.Field(i)
		switch {
		case !travels || name == "token" || f.IsZero() || f.Type() == reflect.TypeFor[Origin]():
		case s.Anonymous || name == "":
			w.fields(f, prefix)
		default:
			w.add(prefix+name, f)
		}
	}
}

// add adds a field that does not have its default.
func (w *words) add(name string, v reflect.Value) {
	text := wordOf(name, v)
	if text == "" && v.Kind() == reflect.Struct {
		w.fields(v, name+".")
		return
	}
	if w.Len() > maxWords {
		if !w.cut {
			w.WriteString(" ...")
		}
		w.cut = true
		return
	}
	if w.Len() > 0 {
		w.WriteByte(' ')
	}
	w.WriteString(name + "=" + text)
}

// wordOf returns a value as Words shows it; "" = it is a group of fields.
func wordOf(name string, v reflect.Value) string {
	switch x := v.Interface().(type) {
	case Instant:
		return dateWord(x.Seconds)
	case Order:
		return orderWord(x)
	case Optional[int]:
		return strconv.Itoa(x.Value)
	case Optional[float64]:
		return strconv.FormatFloat(x.Value, 'g', -1, 64)
	case Optional[Order]:
		return orderWord(x.Value)
	case Optional[string]:
		return textWord(x.Value)
	case ImportID:
		return hex.EncodeToString(x[:])
	case fmt.Stringer:
		return x.String()
	case string:
		return textWord(x)
	case []byte:
		return strconv.Itoa(len(x)) + " bytes"
	case []float64:
		return strconv.Itoa(len(x)) + " values"
	case int64:
		if strings.HasSuffix(name, "_date") {
			return dateWord(x)
		}
	}
	switch v.Kind() {
	case reflect.Slice:
		return listWord(name, v)
	case reflect.Struct:
		return ""
	}
	return fmt.Sprint(v.Interface())
}

// listWord returns the first elements of a list, and how many more there are.
func listWord(name string, v reflect.Value) string {
	shown := make([]string, min(v.Len(), maxElements))
	for i := range shown {
		e := reflect.Indirect(v.Index(i))
		if e.Kind() == reflect.Int64 {
			shown[i] = dateWord(e.Int()) // only lists of period ends are sent
		} else if shown[i] = wordOf(name, e); shown[i] == "" {
			one := &words{}
			one.fields(e, "")
			shown[i] = "{" + one.String() + "}"
		}
	}
	text := strings.Join(shown, ",")
	if more := v.Len() - len(shown); more > 0 {
		text += fmt.Sprintf(",...(%d more)", more)
	}
	return text
}

// textWord returns a text, in quotes where it could be taken for something else.
func textWord(text string) string {
	if len(text) > maxWord {
		text = strings.ToValidUTF8(text[:maxWord], "") + "..."
	}
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r == ',' || r == '"' || r == '=' || r == 0x7f }) {
		return strconv.Quote(text)
	}
	return text
}

// dateWord returns the date of a time, with the time of day unless it is the first or last second.
func dateWord(seconds int64) string {
	layout := time.RFC3339
	if second := seconds - DayStart(seconds); second == 0 || second == SecondsPerDay-1 {
		layout = time.DateOnly
	}
	return time.Unix(seconds, 0).UTC().Format(layout)
}

func orderWord(o Order) string {
	if o == Ascending {
		return "ascending"
	}
	return "descending"
}
