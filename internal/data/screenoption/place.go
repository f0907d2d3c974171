package screenoption

import (
	"regexp"
	"strconv"
)

// Place is the expression that an error is about. One of its first three fields is set.
type Place struct {
	Field  string // such as where or top_per.by
	Name   string // of a column of the result
	Key    int    // the number of a sort key, from 1
	Column int    // of the text, in characters from 1; 0 = the error names none
}

// Errors travel between nodes as text, and all releases word the place alike.
var placeText = regexp.MustCompile(`(?:^|: )(?:([a-z_.]+)|column ("(?:[^"\\]|\\.)*")|sort key (\d+)): column (\d+): `)

// PlaceOf returns the place in the message of an error.
func PlaceOf(message string) (p Place) {
	if m := placeText.FindStringSubmatch(message); m != nil { // a group that is empty leaves the zero value
		p.Field = m[1]
		p.Name, _ = strconv.Unquote(m[2])
		p.Key, _ = strconv.Atoi(m[3])
		p.Column, _ = strconv.Atoi(m[4])
	}
	return p
}
