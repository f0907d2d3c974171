package schema

import (
	"encoding"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Field is a key of JSON and YAML, with the place in which its value is kept.
type Field struct {
	Key string
	// Value is a *string, *[]string, *bool, *int, Flag, Description or Scalar, or a []Field of a
	// nested object. Some fields point to a type of package protocol, which each format must know.
	Value any
	// Check validates a text other than "" and protocol.NoSetting. It may be nil.
	Check func(text string) error
	// Clearable marks a setting that a write clears with protocol.NoSetting.
	Clearable bool
	// Always makes JSON show the field even if it has its zero value.
	Always bool
	// Group names the JSON object that contains the field. In YAML the field is not nested.
	Group string
}

// Scalar is a value that is written as one text. The text of its zero value is empty.
type Scalar interface {
	fmt.Stringer
	encoding.TextUnmarshaler
}

// Flag is a boolean that a write sets, clears or leaves unchanged.
type Flag struct{ Set, Clear *bool }

// Description is a text of an indicator. A write changes it only if Set has its bit.
type Description struct {
	Text *string
	Set  *protocol.IndicatorField
	Bit  protocol.IndicatorField
}

// Text returns the value as a flag of a command takes it, or "" for the zero value.
func (f Field) Text() string {
	switch v := f.Value.(type) {
	case *string:
		return *v
	case *[]string:
		return strings.Join(*v, ",")
	case *protocol.Params:
		return string(*v)
	case *bool:
		return textIf(*v, "true")
	case *int:
		return textIf(*v != 0, strconv.Itoa(*v))
	case Flag:
		return textIf(*v.Set || *v.Clear, strconv.FormatBool(*v.Set))
	case Description:
		return *v.Text
	case Scalar:
		return v.String()
	}
	panic(fmt.Sprintf("BUG: a field of type %T has no text", f.Value))
}

func textIf(condition bool, text string) string {
	if !condition {
		return ""
	}
	return text
}

// Parse is the inverse of Text for a value that is not zero. An error does not repeat the key or
// the text.
func (f Field) Parse(text string) (err error) {
	switch v := f.Value.(type) {
	case *string:
		*v = text
	case *[]string:
		*v = strings.Split(text, ",")
		for i, item := range *v {
			(*v)[i] = strings.TrimSpace(item)
		}
	case *bool:
		*v, err = Choose(text, map[string]bool{"true": true, "false": false})
	case *int:
		if *v, err = strconv.Atoi(text); err != nil {
			return errors.New("expected an integer")
		}
	case Flag:
		err = Field{Value: v.Set}.Parse(text)
		*v.Clear = !*v.Set
	case Description:
		*v.Text = text
		*v.Set |= v.Bit
	case Scalar:
		err = v.UnmarshalText([]byte(text))
	default:
		panic(fmt.Sprintf("BUG: cannot parse a field of type %T", f.Value))
	}
	if err != nil {
		return err
	}
	return f.Validate()
}

// Validate applies Check to the value.
func (f Field) Validate() error {
	if f.Check == nil || f.Text() == "" || f.Text() == protocol.NoSetting {
		return nil
	}
	return f.Check(f.Text())
}

// Choose returns the value that a word stands for, in any case.
func Choose[T any](word string, choices map[string]T) (T, error) {
	value, ok := choices[strings.ToLower(word)]
	if !ok {
		return value, fmt.Errorf("expected %s", strings.Join(slices.Sorted(maps.Keys(choices)), " or "))
	}
	return value, nil
}

// Keys returns the keys of some fields.
func Keys(fields []Field) []string {
	keys := make([]string, len(fields))
	for i, f := range fields {
		keys[i] = f.Key
	}
	return keys
}

// Or lists two or more alternatives as "a, b or c".
func Or(words []string) string {
	last := len(words) - 1
	return strings.Join(words[:last], ", ") + " or " + words[last]
}
