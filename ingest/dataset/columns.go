package dataset

import (
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// columns maps names to indicators of the table, and assigns each indicator that a file uses a
// place in Report.Values.
type columns struct {
	table   string
	create  bool
	known   map[string]int // id or code -> place in the table; created ones follow behind
	deleted map[string]int // id or code of an indicator that was deleted -> its place
	width   int            // of the table, with created ones
	places  map[int]int    // place in the table -> column
	ids     []string       // per column the name that was used first
	created []string

	spellings map[string]string // It has the known names by Spelling, or "" for several.
	about     *protocol.Table   // Its indicators are meant as they are spelled. It may be nil.

	compared int // unknown names that were compared with known ones
}

func newColumns(t *protocol.Table, create bool) *columns {
	c := &columns{table: t.Name, create: create, known: map[string]int{}, deleted: map[string]int{}, places: map[int]int{}, width: len(t.Indicators)}
	for i := range t.Indicators {
		names := c.known
		if t.Indicators[i].Retired {
			names = c.deleted
		}
		names[t.Indicators[i].ID] = i
		if code := t.Indicators[i].Code; code != "" {
			names[code] = i
		}
	}
	return c
}

// has reports whether the table has an indicator of that name.
func (c *columns) has(name string) bool {
	_, ok := c.known[name]
	return ok
}

// resolve returns the column of an indicator, and whether it had one already, perhaps under its
// other name.
func (c *columns) resolve(name string) (column int, old bool, err error) {
	place, ok := c.known[name]
	if !ok {
		if place, err = c.add(name); err != nil {
			return 0, false, err
		}
	}
	if column, old = c.places[place]; old {
		return column, true, nil
	}
	column = len(c.ids)
	c.places[place] = column
	c.ids = append(c.ids, name)
	return column, false, nil
}

// add makes an unknown name a new indicator if create is set.
func (c *columns) add(name string) (place int, err error) {
	if name == "end_date" {
		return 0, fmt.Errorf("%w %q: the end of a report's period is its report_date; use the column as such (-date end_date), or "+
			"ignore it (-ignore end_date)", ErrUnknownColumn, name)
	}
	if place, ok := c.deleted[name]; ok {
		return 0, fmt.Errorf("%w %q: table %s had an indicator of that name, which was deleted; its position, %d, stays empty, and its "+
			"id and code cannot be reused: rename or remove the column", ErrUnknownColumn, name, c.table, place)
	}
	if err := protocol.CheckIndicator(name); errors.Is(err, protocol.ErrNameComma) {
		return 0, fmt.Errorf("%w %q: invalid indicator name: %w; specify a replacement, which may be empty (-comma ''), or name the "+
			"indicator in a mapping (-map)", ErrUnknownColumn, name, err)
	} else if err != nil {
		return 0, fmt.Errorf("%w %q: invalid indicator name: %w; rename it, or name its indicator in a mapping (-map)", ErrUnknownColumn,
			name, err)
	}
	if !c.create {
		return 0, errNoIndicator
	}
	if c.width >= protocol.MaxIndicators {
		return 0, fmt.Errorf("%w %q: table %s already has the maximum of %d indicators", ErrUnknownColumn, name,
			c.table, c.width)
	}
	place = c.width
	c.known[name] = place
	if c.spellings != nil {
		c.addSpelling(name)
	}
	c.created = append(c.created, name)
	c.width++
	return place, nil
}

// errNoIndicator is returned for a valid name that is no indicator of the table. It does not leave
// this package: see unknown.
var errNoIndicator = errors.New("the table has no such indicator")

// unknown returns one error about all names that are no indicators of the table.
func (c *columns) unknown(names []string) error {
	if len(names) == 1 {
		return fmt.Errorf("%w %q: table %s has no such indicator; -create adds it%s", ErrUnknownColumn, names[0], c.table, c.meant(names))
	}
	return fmt.Errorf("%w: %s: table %s has no such indicators; -create adds them%s", ErrUnknownColumns, quoted(names), c.table, c.meant(names))
}

// maxMeant is the number of unknown names of a source that are compared with the known ones: each
// row of NDJSON can have another one.
const maxMeant = 20

// meant returns the end of an error about unknown names that says which known ones are like them;
// "" = none is.
func (c *columns) meant(names []string) string {
	var meant []string
	for _, name := range names {
		if c.compared++; c.compared > maxMeant {
			break
		}
		near := LikeColumn(name)
		if near == "" {
			near = suggest.Like(name, maps.Keys(c.known))
		}
		if near != "" {
			meant = append(meant, fmt.Sprintf("%q for %q", near, shown(name)))
		}
	}
	if meant == nil {
		return ""
	}
	return "; did you mean " + strings.Join(meant, ", ") + "?"
}

// quoted returns names in quotation marks, separated by commas.
func quoted(names []string) string {
	var list []string
	for _, name := range names {
		list = append(list, strconv.Quote(shown(name)))
	}
	return strings.Join(list, ", ")
}
