package dataframe

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestRepeatedNamesGetASuffix(t *testing.T) {
	var columns []protocol.ScreenValues
	for _, name := range []string{"name", "status", "group", "name_2", "at"} {
		columns = append(columns, protocol.ScreenValues{Name: name})
	}
	screen, groups := &protocol.ScreenResult{Columns: columns}, &protocol.GroupList{Columns: columns}
	for want, f := range map[string]*Frame{
		"subject name status listing_date category group name_3 status_2 group_2 name_2 at": OfScreen(screen, true),
		"subject name name_3 status group name_2 at":                                        OfBriefScreen(screen, false),
		"group name status group_2 name_2 at":                                               OfGroups(groups),
	} {
		var got []string
		for _, c := range f.Columns {
			got = append(got, c.Name)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}
