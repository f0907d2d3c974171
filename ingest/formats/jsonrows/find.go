package jsonrows

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
)

// find looks for the only list of objects or lists in the first document.
func (t *Table) find() error {
	t.rewind()
	open, err := t.r.token()
	if err == io.EOF {
		return nil
	}
	if err != nil {
		return t.r.withLine(err)
	}
	if open == json.Delim('[') {
		t.path = []string{""}
		return nil
	}
	if open != json.Delim('{') {
		return fmt.Errorf("%w: the document is neither an array nor an object", ErrPath)
	}
	var found []string
	if err := t.lookInto("", 0, &found); err != nil {
		return t.r.withLine(err)
	}
	switch len(found) {
	case 0:
	case 1:
		t.path = strings.Split(found[0], ".")
	default:
		return fmt.Errorf("%w: there are several arrays of rows: select one "+
			"with -path: %s", ErrPath, strings.Join(found[:min(len(found), 8)], ", "))
	}
	return nil
}

// lookInto adds the paths of lists with objects or lists in them.
func (t *Table) lookInto(prefix string, depth int, found *[]string) error {
	for t.r.more() {
		token, err := t.r.inside()
		if err != nil {
			return err
		}
		name, _ := token.(string)
		value, err := t.r.inside()
		if err != nil {
			return err
		}
		switch {
		case value == json.Delim('{') && depth < maxDepth:
			if err := t.lookInto(prefix+name+".", depth+1, found); err != nil {
				return err
			}
			continue
		case value == json.Delim('['):
			if !t.r.more() {
				break
			}
			first, err := t.r.inside()
			if err != nil {
				return err
			}
			if _, rows := first.(json.Delim); rows && !slices.Contains(*found, prefix+name) {
				*found = append(*found, prefix+name)
			}
			if err := t.r.skip(first); err != nil {
				return err
			}
			for t.r.more() {
				element, err := t.r.inside()
				if err != nil {
					return err
				}
				if err := t.r.skip(element); err != nil {
					return err
				}
			}
		}
		if value == json.Delim('[') {
			if _, err := t.r.inside(); err != nil {
				return err
			}
		} else if err := t.r.skip(value); err != nil {
			return err
		}
	}
	_, err := t.r.inside()
	return err
}
