package catalogfile

import (
	"cmp"
	"errors"
	"fmt"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/data/calendar"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// calendars is the key calendars of a table.
type calendars struct{ of *protocol.Table }

func (r *reader) calendars(n *yaml.Node, t *protocol.Table) error {
	if isText(n) && n.Value == protocol.NoSetting || n.Kind == yaml.MappingNode && len(n.Content) == 0 {
		t.Calendars = schema.NoCalendars()
		return nil
	}
	return r.entries(n, func(name, body *yaml.Node) error {
		c := protocol.Calendar{Name: name.Value}
		r.file.lines[fmt.Sprintf("table %q: calendar %q", t.Name, c.Name)] = name.Line
		if err := r.fields(body, schema.CalendarFields(&c)); err != nil {
			return err
		}
		if _, err := calendar.Load([]protocol.Calendar{c}); err != nil {
			return errorAt(name, "%v", err)
		}
		t.Calendars = append(t.Calendars, c)
		return nil
	})
}

func (r *reader) tag(n *yaml.Node, tag *protocol.Tag) error {
	if n.Kind != yaml.MappingNode || len(n.Content) != 2 {
		return errors.New("expected one kind of tag with one value, such as {exchange: NYSE}")
	}
	return r.entries(n, func(kind, value *yaml.Node) error {
		tag.Kind = kind.Value
		return cmp.Or(r.value(value, field{Value: &tag.Text}), protocol.CheckName(tag.Kind))
	})
}

func (r *reader) shortDays(n *yaml.Node, days *[]protocol.ShortDay) error {
	return r.entries(n, func(day, hours *yaml.Node) error {
		*days = append(*days, protocol.ShortDay{Day: day.Value})
		return r.value(hours, field{Value: &(*days)[len(*days)-1].Hours})
	})
}

// fitCalendars is fit for the calendars of a table.
func fitCalendars(t, stored *protocol.Table, exact bool) {
	if exact && len(t.Calendars) == 0 {
		t.Calendars = schema.NoCalendars()
	}
	if t.ClearsCalendars() && len(stored.Calendars) == 0 {
		t.Calendars = nil
	}
}
