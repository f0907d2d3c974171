package protocol

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// layout describes how the fields of a message are encoded. It is built at startup from the wire
// tags of the message's struct. A tag gives the name of the field, followed by options:
//
//	Topic  string  `wire:"topic"`            Fields are encoded in the order of the struct.
//	Tags   []Tag   `wire:"tags,max=MaxTags"` A list needs a maximum length, which is a key of the map limits.
//	View           `wire:"view,always"`      The field is encoded even if it has its default.
//	Origin         `wire:",inline"`          The struct's fields are encoded as fields of the message.
//	Ready  bool    `wire:"state"`            A bool is the lowest bit of an integer.
//	Formed bool    `wire:"+"`                This bool is the next bit of the same integer.
//	Set    uint8   `wire:"set,at=1"`         The field is encoded at index 1, regardless of its order.
//	Data   []byte  `wire:"data,copy"`        Decoding copies the bytes into memory that the message reuses.
//	Times  []int64 `wire:"times,raw,max=N"`  The numbers are encoded as one bin (cold_raw.go).
//	Kind   Measure `wire:"kind,feature=x"`   The field is sent only to peers with feature x (features.go).
//
// A field without a tag is not encoded. The Go type of a field determines its encoding; see
// setType. The struct encoding of msgpack/v5 is not used, because it cannot omit trailing defaults,
// and rejects an array with a different number of fields.
type layout struct {
	name string
	// copiesPayload is true if decoding first copies the payload, so that the message does not
	// point into it.
	copiesPayload bool
	fields        []field
	// local lists the fields that are not encoded. Decoding resets them.
	local []field
}

// field describes a field of a message, or the value inside a list, a pointer or an optional field.
type field struct {
	kind fieldKind
	name string
	typ  reflect.Type
	// index locates the field in the message, for reflect.Value.FieldByIndex. It is nil if the
	// message itself is the field.
	index []int
	// always, copied and raw are the tag options always, copy and raw.
	always bool
	copied bool
	raw    bool
	// limit is the maximum number of elements or bytes.
	limit int
	// bits holds the index of each bool of a kindFlags field, lowest bit first.
	bits [][]int
	// group is the layout of a kindGroup field.
	group *layout
	// elem describes the inner value of a kindList, kindPointer or kindOptional field.
	elem *field
}

// fieldKind selects the encoding of a field.
type fieldKind uint8

const (
	kindString fieldKind = iota + 1
	kindInt
	kindUint
	kindFloat
	// kindFlags is one or more bools, encoded as the bits of one integer.
	kindFlags
	kindBytes
	// kindID is an array of idLen bytes. The zero ID is encoded as nil.
	kindID
	// kindOptional is an Instant or an Optional[T]. It is encoded as nil if it is not given.
	kindOptional
	// kindGroup is a struct, encoded as an array of its fields.
	kindGroup
	kindList
	// kindPointer is a pointer that is never nil. Decoding allocates a new value, so callers may
	// keep it.
	kindPointer
)

// idLen is the length of an id in bytes.
const idLen = 16

// These are the indexes of the two struct fields of Instant and Optional.
const (
	optionalValue = 0
	optionalGiven = 1
)

// limits maps the names that the tag option max accepts to their values.
var limits = map[string]int{
	"MaxBacktestDates": MaxBacktestDates,
	"MaxBackupPart":    MaxBackupPart,
	"MaxBatchRows":     MaxBatchRows,
	"MaxCalendarDays":  MaxCalendarDays,
	"MaxCalendars":     MaxCalendars,
	"MaxConstants":     MaxConstants,
	"MaxFeatures":      MaxFeatures,
	"MaxFeeds":         MaxFeeds,
	"MaxFilters":       MaxFilters,
	"MaxFormulas":      MaxFormulas,
	"MaxIndicators":    MaxIndicators,
	"MaxKeptImports":   MaxKeptImports,
	"MaxLimit":         MaxLimit,
	"MaxNodes":         MaxNodes,
	"MaxNotices":       MaxNotices,
	"MaxPanelDays":     MaxPanelDays,
	"MaxPanelRows":     MaxPanelRows,
	"MaxParts":         MaxParts,
	"MaxRequests":      MaxRequests,
	"MaxResultRows":    MaxResultRows,
	"MaxSavedScreens":  MaxSavedScreens,
	"MaxScreenKeys":    MaxScreenKeys,
	"MaxStats":         MaxStats,
	"MaxTables":        MaxTables,
	"MaxTags":          MaxTags,
	"MaxTopics":        MaxTopics,
	"MaxWriteRows":     MaxWriteRows,
	"maxList":          maxList,
	"maxRowChanges":    maxRowChanges,
}

// layoutOf returns the layout of a request. A decoded request points into its payload.
func layoutOf[T any]() *layout { return newLayout(reflect.TypeFor[T](), "") }

// layoutOfReply returns the layout of a response. A decoded response does not point into its
// payload.
func layoutOfReply[T any]() *layout {
	l := layoutOf[T]()
	l.copiesPayload = true
	return l
}

// newLayout builds the layout of a type. Error messages put prefix before the names of its fields.
// It panics on an invalid tag or type.
func newLayout(t reflect.Type, prefix string) *layout {
	l := &layout{name: t.Name()}
	// StatList is the only message that is a list instead of a struct.
	if t.Kind() == reflect.Slice {
		l.add(reflect.StructField{Name: t.Name(), Type: t, Tag: `wire:"stats,max=MaxStats"`}, nil, prefix)
	} else {
		l.addFields(t, nil, prefix)
	}
	return l
}

// addFields adds all fields of the struct type t. parent locates that struct in the message.
func (l *layout) addFields(t reflect.Type, parent []int, prefix string) {
	for i := range t.NumField() {
		l.add(t.Field(i), parent, prefix)
	}
}

// add parses the tag of one struct field, and adds the field. parent locates the field's struct in
// the message.
func (l *layout) add(s reflect.StructField, parent []int, prefix string) {
	invalid := func(cause string) { panic(fmt.Sprintf("protocol: %s.%s: %s", l.name, s.Name, cause)) }
	if !s.IsExported() {
		invalid("the field is not exported")
	}
	tag, encoded := s.Tag.Lookup("wire")
	name, options, _ := strings.Cut(tag, ",")
	f := field{name: prefix + name, index: slices.Concat(parent, s.Index)}
	at := len(l.fields)
	for option := range strings.FieldsFuncSeq(options, func(r rune) bool { return r == ',' }) {
		valid := true
		key, value, _ := strings.Cut(option, "=")
		switch key {
		case "inline":
			l.addFields(s.Type, f.index, prefix)
			return
		case "always":
			f.always = true
		case "copy":
			f.copied = true
		case "raw":
			f.raw = true
		case "max":
			f.limit, valid = limits[value]
		case "at":
			n, err := strconv.Atoi(value)
			at = n
			valid = err == nil
		case "feature", "requested":
			// These options do not change the encoding. See features.go.
		default:
			valid = false
		}
		if !valid {
			invalid("invalid option " + option)
		}
	}
	if name == "+" {
		if at == 0 || l.fields[at-1].kind != kindFlags || s.Type.Kind() != reflect.Bool {
			invalid("+ needs a bool that follows a bool")
		}
		l.fields[at-1].bits = append(l.fields[at-1].bits, f.index)
		return
	}
	if encoded {
		f.setType(s.Type)
		l.fields = slices.Insert(l.fields, at, f)
	} else {
		l.local = append(l.local, f)
	}
}

// setType derives the encoding of the field from its Go type.
func (f *field) setType(t reflect.Type) {
	f.typ = t
	switch k := t.Kind(); {
	case k == reflect.String:
		f.kind = kindString
	case k >= reflect.Int && k <= reflect.Int64:
		f.kind = kindInt
	case k >= reflect.Uint && k <= reflect.Uint64:
		f.kind = kindUint
	case k == reflect.Float64:
		f.kind = kindFloat
	case k == reflect.Bool && f.index != nil:
		f.kind, f.bits = kindFlags, [][]int{f.index}
	case k == reflect.Array && t.Len() == idLen && t.Elem().Kind() == reflect.Uint8:
		f.kind = kindID
	case isOptional(t):
		f.kind, f.elem = kindOptional, elementOf(t.Field(optionalValue).Type, f.name)
	case k == reflect.Struct:
		f.kind, f.group = kindGroup, newLayout(t, "")
	case k == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		f.kind = kindBytes
		// Without the option max, only the size of the frame limits the length.
		if f.limit == 0 {
			f.limit = math.MaxInt
		}
	case k == reflect.Slice && f.limit > 0:
		f.kind, f.elem = kindList, elementOf(t.Elem(), f.name)
	case k == reflect.Slice:
		panic(fmt.Sprintf("protocol: %s: a list without a limit", f.name))
	default:
		panic(fmt.Sprintf("protocol: %s: a %s cannot be encoded", f.name, t))
	}
}

// isOptional reports whether t is Instant or an instance of Optional.
func isOptional(t reflect.Type) bool {
	return t == reflect.TypeFor[Instant]() || strings.HasPrefix(t.Name(), "Optional[")
}

// elementOf describes the inner values, of type t, of the list or optional field with the given
// name.
func elementOf(t reflect.Type, name string) *field {
	f := &field{name: name, typ: t}
	switch {
	case t.Kind() == reflect.Pointer:
		f.kind, f.elem = kindPointer, elementOf(t.Elem(), name)
	case t.Kind() == reflect.Struct && !isOptional(t):
		f.kind, f.group = kindGroup, newLayout(t, name+".")
	default:
		f.setType(t)
	}
	return f
}

// putType is the type of Put, the only hot message that is nested in a cold message. It keeps its
// hand-written codec there.
var putType = reflect.TypeFor[Put]()

// valueIn returns the field's value in a message. For a kindFlags field it returns the message
// itself, because the bools are separate struct fields.
func (f *field) valueIn(message reflect.Value) reflect.Value {
	if f.index == nil || f.kind == kindFlags {
		return message
	}
	return message.FieldByIndex(f.index)
}
