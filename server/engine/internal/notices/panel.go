package notices

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// Panel is what the rules know of a panel that has run.
type Panel struct {
	Root    *model.Root
	Request *protocol.Panel
	Dates   int
	LastDay int64   // since 1970-01-01
	Emptied []int64 // the ascending days on which fresh has removed all subjects
}

// Describe adds the notices of the whole panel to those of its last date, which it may overwrite.
func (p *Panel) Describe(all []protocol.Notice) []protocol.Notice {
	if n := len(p.Emptied); n > 0 && p.Emptied[n-1] == p.LastDay { // emptiedDates says it of all dates
		all = slices.DeleteFunc(all, func(n protocol.Notice) bool { return n.Code == protocol.NoticeStale })
	}
	for _, describe := range panelRules {
		if n := describe(p); n.Count > 0 {
			all = append(all, n)
		}
	}
	return all
}

// emptiedDates finds dates that have no rows because of the option fresh.
func emptiedDates(p *Panel) protocol.Notice {
	n := len(p.Emptied)
	if n == 0 {
		return protocol.Notice{}
	}
	return notice(protocol.NoticeStale, n, "fresh leaves out every subject on %d of %d dates, first on %s; "+
		"allow for weekends and holidays, as with 5d", n, p.Dates, pit.DayText(p.Emptied[0]))
}

// unknownSubjects finds keys in the request that no subject has, or that a hidden subject has.
func unknownSubjects(p *Panel) protocol.Notice {
	unknown, anyHidden := map[string]bool{}, false
	for _, keys := range [][]string{p.Request.Subjects, p.Request.RowSubjects} {
		for _, key := range keys {
			if n, ok := p.Root.Find(key); !ok || p.Root.Hidden(n) {
				unknown[key] = true
				anyHidden = anyHidden || ok
			}
		}
	}
	if len(unknown) == 0 {
		return protocol.Notice{}
	}
	key := slices.Min(slices.Collect(maps.Keys(unknown)))
	if anyHidden {
		return notice(protocol.NoticeUnknownSubjects, len(unknown), "subjects that are hidden or do not exist have no values: %d, such as %.80q; "+
			"kamaitachi query subjects -hidden lists the hidden subjects", len(unknown), key)
	}
	return notice(protocol.NoticeUnknownSubjects, len(unknown), "subjects that do not exist have no values: %d, such as %.80q%s",
		len(unknown), key, suggest.Hint(key, p.Root.KeysNear(key)))
}
