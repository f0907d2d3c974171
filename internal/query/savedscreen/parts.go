package savedscreen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The functions of this file return a screen that evaluates one part of a resolved screen. Each
// keeps only the columns and parameters that its part needs.

// Members returns a screen that has the universe of s, and lets every member pass.
func Members(s *protocol.Screen) protocol.Screen {
	members := universeOf(s)
	members.Among = s.Among
	return trimmed(members)
}

// Condition returns a screen that has the universe and the condition of s, without its filters.
func Condition(s *protocol.Screen) protocol.Screen {
	condition := universeOf(s)
	condition.Among, condition.Where = s.Among, s.Where
	return trimmed(condition)
}

// Column returns a screen whose result has only the named column of s. It lacks the option Among.
func Column(s *protocol.Screen, name string) protocol.Screen {
	column := universeOf(s)
	column.Select = []string{name}
	return trimmed(column)
}

// SortKey returns a screen that only sorts by an expression of s. It lacks the option Among.
func SortKey(s *protocol.Screen, expression string) protocol.Screen {
	key := universeOf(s)
	key.Sort = []protocol.ScreenKey{{Of: expression}}
	return trimmed(key)
}

// universeOf returns a screen of all rows that has the columns of s, and no other expression.
func universeOf(s *protocol.Screen) protocol.Screen {
	part := *s
	part.Among, part.Where, part.Filters, part.Select, part.Only = "", "", nil, nil, nil
	part.Sort, part.TopPer, part.TopPerFirst, part.TopPerSkips = nil, protocol.TopPer{}, false, 0
	part.Offset, part.Limit, part.Notices = 0, protocol.All, false
	return part
}

// trimmed drops the columns and parameters that a screen does not need.
func trimmed(s protocol.Screen) protocol.Screen {
	s.Columns = neededColumns(&s)
	s.Params = override.UsedParams(&s)
	return s
}
