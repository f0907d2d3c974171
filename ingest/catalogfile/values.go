package catalogfile

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// value reads a node into the value of a field.
func (r *reader) value(n *yaml.Node, f field) error {
	switch v := f.Value.(type) {
	case entryReader:
		return r.entries(n, v)
	case []field:
		return r.fields(n, v)
	case *[]string:
		if isText(n) && strings.Contains(n.Value, ",") {
			return errors.New("expected a list, such as [a, b]")
		}
		return readList(r, n, v)
	case *[]protocol.ScreenColumn:
		return readList(r, n, v)
	case *[]protocol.ScreenKey:
		return readList(r, n, v)
	case calendars:
		return r.calendars(n, v.of)
	case *protocol.Tag:
		return r.tag(n, v)
	case *[]protocol.ShortDay:
		return r.shortDays(n, v)
	case *protocol.Params:
		return r.params(n, v)
	case *protocol.ScreenColumn:
		if n.Kind == yaml.MappingNode {
			return r.fields(n, screenoption.ColumnFields(v))
		}
	case *protocol.ScreenKey:
		if n.Kind == yaml.MappingNode {
			return r.fields(n, screenoption.SortFields(v))
		}
	case screenoption.At:
		if n.Kind == yaml.SequenceNode {
			return readList(r, n, &v.Dates)
		}
	}
	if isEmpty(n) {
		return errors.New(`the value is missing; put it in quotes if it begins with #, and write "" for an empty text`)
	}
	if !isText(n) {
		return errors.New("expected a single value")
	}
	if n.Value == "" && f.Clearable {
		return errors.New("the value is empty; write none to clear the setting")
	}
	return parseScalar(n.Value, f)
}

func parseScalar(text string, f field) (err error) {
	switch v := f.Value.(type) {
	case *protocol.ScreenColumn:
		*v = screenoption.Column(text)
	case *protocol.ScreenKey:
		*v = screenoption.SortKey(text)
	case *int64:
		*v, err = times.Upper(text)
	case screenoption.At, screenoption.KnownAt: // The errors of dates quote the text.
		err = f.Parse(text)
	default:
		if err := f.Parse(text); err != nil && f.Clearable {
			return fmt.Errorf("%.80q: %w", text, err)
		} else if err != nil {
			return fmt.Errorf("found %.40q, %w", text, err)
		}
	}
	return err
}
