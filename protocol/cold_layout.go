package protocol

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// layout is the table of a message's fields, built from its struct tags at startup:
//
//	Topic string   `wire:"topic"`            a field of that name, in the order of the struct
//	Tags  []Tag    `wire:"tags,max=MaxTags"` a list needs a limit, named in limits
//	View           `wire:"view,always"`      encoded even if it is all defaults
//	Origin         `wire:",inline"`          its fields are fields of the message itself
//	Ready bool     `wire:"state"`            the lowest bit of an integer
//	Formed bool    `wire:"+"`                the next bit of that integer
//	Set   uint8    `wire:"set,at=1"`         at another position than in the struct
//	Data  []byte   `wire:"data,copy"`        copied into the message's own, reused memory
//	Times []int64  `wire:"times,raw,max=N"`  numbers as one bin (cold_raw.go)
//	Kind  Measure  `wire:"kind,feature=x"`   sent only to peers with that feature (features.go)
//
// A field without a tag is not encoded. The Go type of a field determines its encoding (setType).
// msgpack/v5's own struct encoding is not used because it cannot omit trailing defaults, and
// rejects an array with another number of fields.
type layout struct {
	name   string
	owns   bool // decoded strings and bytes do not refer to the payload
	fields []field
	local  []field // not encoded; decoding resets them
}

// field is a field of a message, or the value inside a list, pointer or optional field.
type field struct {
	kind   kind
	name   string
	typ    reflect.Type
	index  []int // in the message, for reflect.Value.FieldByIndex; nil = the message is the field
	always bool
	copied bool
	raw    bool
	limit  int     // maximum number of elements or bytes
	bits   [][]int // kindFlags: the index of each bool, lowest bit first
	group  *layout // kindGroup
	elem   *field  // kindList, kindPointer and kindOptional
}

// kind is how a field is encoded.
type kind uint8

const (
	kindString kind = iota + 1
	kindInt
	kindUint
	kindFloat
	kindFlags // bools, as the bits of one integer
	kindBytes
	kindID       // [idLen]byte; nil if zero
	kindOptional // Instant or Optional[T]; nil if not given
	kindGroup    // a struct, as an array of its fields
	kindList
	kindPointer // never nil; decoding allocates a new value, which may be kept
)

// idLen is the length of an id in bytes.
const idLen = 16

// The indexes of the two fields of Instant and Optional.
const (
	optionalValue = 0
	optionalGiven = 1
)

// limits are the names that the tag option max accepts.
var limits = map[string]int{
	"maxList": maxList, "MaxFeatures": MaxFeatures, "MaxIndicators": MaxIndicators, "MaxWriteRows": MaxWriteRows,
	"MaxTables": MaxTables, "MaxTopics": MaxTopics, "MaxTags": MaxTags, "MaxLimit": MaxLimit, "MaxStats": MaxStats,
	"MaxNodes": MaxNodes, "MaxScreenKeys": MaxScreenKeys, "MaxParts": MaxParts, "MaxBacktestDates": MaxBacktestDates,
	"MaxConstants": MaxConstants, "MaxResultRows": MaxResultRows, "MaxKeptImports": MaxKeptImports, "MaxRequests": MaxRequests,
	"MaxBackupPart": MaxBackupPart, "MaxNotices": MaxNotices, "MaxFormulas": MaxFormulas, "MaxSavedScreens": MaxSavedScreens,
	"maxRowChanges": maxRowChanges,
	"MaxFeeds":      MaxFeeds, "MaxCalendars": MaxCalendars, "MaxCalendarDays": MaxCalendarDays,
	"MaxPanelRows": MaxPanelRows, "MaxPanelDays": MaxPanelDays, "MaxBatchRows": MaxBatchRows, "MaxFilters": MaxFilters,
}

// layoutOf returns the layout of a request, which borrows from its payload.
func layoutOf[T any]() *layout { return newLayout(reflect.TypeFor[T](), "") }

// layoutOfReply returns the layout of a response, which owns what it holds.
func layoutOfReply[T any]() *layout {
	l := layoutOf[T]()
	l.owns = true
	return l
}

// newLayout returns the layout of a type. In errors, prefix precedes the names of its fields. It
// panics on an invalid tag or type.
func newLayout(t reflect.Type, prefix string) *layout {
	l := &layout{name: t.Name()}
	if t.Kind() == reflect.Slice { // StatList: a message that is one list
		l.add(reflect.StructField{Name: t.Name(), Type: t, Tag: `wire:"stats,max=MaxStats"`}, nil, prefix)
	} else {
		l.addFields(t, nil, prefix)
	}
	return l
}

// addFields adds the fields of the struct at index parent.
func (l *layout) addFields(t reflect.Type, parent []int, prefix string) {
	for i := range t.NumField() {
		l.add(t.Field(i), parent, prefix)
	}
}

// add adds one field of the struct at index parent.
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
		switch key, value, _ := strings.Cut(option, "="); key {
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
			at, valid = n, err == nil
		case "feature", "requested": // do not change the encoding (features.go)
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
	f.setType(s.Type)
	if encoded {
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
		if f.limit == 0 { // the frame bounds it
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

func isOptional(t reflect.Type) bool {
	return t == reflect.TypeFor[Instant]() || strings.HasPrefix(t.Name(), "Optional[")
}

// elementOf describes the values inside the list or optional field called name.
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

// putType is that of the one hot message that a cold one contains. It keeps its own codec there.
var putType = reflect.TypeFor[Put]()

// in returns the field of a message. For flags it returns the message, which holds the bools.
func (f *field) in(message reflect.Value) reflect.Value {
	if f.index == nil || f.kind == kindFlags {
		return message
	}
	return message.FieldByIndex(f.index)
}
