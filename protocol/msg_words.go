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
	// maxSummaryBytes is the length after which Words adds no more fields.
	maxSummaryBytes = 512
	// maxTextBytes is the length to which Words shortens each text.
	maxTextBytes = 64
	// maxElements is the number of elements that Words shows of a list.
	maxElements = 3
)

// Words summarizes a request for an operator who reads a log. The summary is a shortened list of
// name=value pairs for the fields that do not have their defaults. It shows neither the values of
// reports nor credentials.
func Words(m Message) string {
	w := &wordsBuilder{}
	m = unwrapPage(m)
	if v := reflect.Indirect(reflect.ValueOf(m)); v.Kind() == reflect.Struct {
		w.addFields(v, "")
	}
	return w.String()
}

// TableNamed returns the table that a request names, or "" if it names none. For a request that
// reads or writes a table, "" means table 1.
func TableNamed(m Message) string {
	v := reflect.Indirect(reflect.ValueOf(unwrapPage(m)))
	if v.Kind() != reflect.Struct {
		return ""
	}
	if f := v.FieldByName("Table"); f.IsValid() && f.Kind() == reflect.String {
		return f.String()
	}
	return ""
}

// wordsBuilder collects the name=value pairs of Words.
type wordsBuilder struct {
	strings.Builder
	// truncated is true once a field was omitted because the summary is too long.
	truncated bool
}

// addFields adds the fields of a struct, with prefix before their names.
func (w *wordsBuilder) addFields(v reflect.Value, prefix string) {
	for i := range v.NumField() {
		s := v.Type().Field(i)
		tag, encoded := s.Tag.Lookup("wire")
		name, _, _ := strings.Cut(tag, ",")
		f := v.Field(i)
		switch {
		case !encoded || name == "token" || f.IsZero() || f.Type() == reflect.TypeFor[Origin]():
			// The field is not encoded, is a secret, has its default, or only identifies the write.
		case s.Anonymous || name == "":
			w.addFields(f, prefix)
		default:
			w.add(prefix+name, f)
		}
	}
}

// add adds one field. A nested struct is added field by field, with dotted names.
func (w *wordsBuilder) add(name string, v reflect.Value) {
	text := formatValue(name, v)
	if text == "" && v.Kind() == reflect.Struct {
		w.addFields(v, name+".")
		return
	}
	if w.Len() > maxSummaryBytes {
		if !w.truncated {
			w.WriteString(" ...")
		}
		w.truncated = true
		return
	}
	if w.Len() > 0 {
		w.WriteByte(' ')
	}
	w.WriteString(name + "=" + text)
}

// formatValue formats the value of a field. It returns "" for a struct, whose fields the caller
// must format.
func formatValue(name string, v reflect.Value) string {
	switch x := v.Interface().(type) {
	case Instant:
		return formatDate(x.Seconds)
	case Order:
		return formatOrder(x)
	case Optional[int]:
		return strconv.Itoa(x.Value)
	case Optional[float64]:
		return strconv.FormatFloat(x.Value, 'g', -1, 64)
	case Optional[Order]:
		return formatOrder(x.Value)
	case Optional[string]:
		return formatText(x.Value)
	case ImportID:
		return hex.EncodeToString(x[:])
	case fmt.Stringer:
		return x.String()
	case string:
		return formatText(x)
	case []byte:
		return strconv.Itoa(len(x)) + " bytes"
	case []float64:
		return strconv.Itoa(len(x)) + " values"
	case int64:
		if strings.HasSuffix(name, "_date") {
			return formatDate(x)
		}
	}
	switch v.Kind() {
	case reflect.Slice:
		return formatList(name, v)
	case reflect.Struct:
		return ""
	}
	return fmt.Sprint(v.Interface())
}

// formatList formats the first elements of a list, followed by the number of omitted elements.
func formatList(name string, v reflect.Value) string {
	shown := make([]string, min(v.Len(), maxElements))
	for i := range shown {
		e := reflect.Indirect(v.Index(i))
		if e.Kind() == reflect.Int64 {
			// Lists of int64 in requests hold dates.
			shown[i] = formatDate(e.Int())
			continue
		}
		shown[i] = formatValue(name, e)
		if shown[i] == "" {
			nested := &wordsBuilder{}
			nested.addFields(e, "")
			shown[i] = "{" + nested.String() + "}"
		}
	}
	text := strings.Join(shown, ",")
	if more := v.Len() - len(shown); more > 0 {
		text += fmt.Sprintf(",...(%d more)", more)
	}
	return text
}

// formatText shortens a text, and quotes it if it is empty or contains a separator, a quote or a
// control character.
func formatText(text string) string {
	if len(text) > maxTextBytes {
		text = strings.ToValidUTF8(text[:maxTextBytes], "") + "..."
	}
	needsQuotes := func(r rune) bool { return r <= ' ' || r == ',' || r == '"' || r == '=' || r == 0x7f }
	if text == "" || strings.ContainsFunc(text, needsQuotes) {
		return strconv.Quote(text)
	}
	return text
}

// formatDate formats a time in UTC. It omits the time of day for the first and the last second of a
// day.
func formatDate(seconds int64) string {
	layout := time.RFC3339
	if second := seconds - DayStart(seconds); second == 0 || second == SecondsPerDay-1 {
		layout = time.DateOnly
	}
	return time.Unix(seconds, 0).UTC().Format(layout)
}

func formatOrder(o Order) string {
	if o == Ascending {
		return "ascending"
	}
	return "descending"
}
