package notices

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// Panel collects the notices of the dates of a panel. Adding a date again changes nothing, so a
// panel that starts again may repeat some.
type Panel struct {
	Root    *model.Root
	Request *protocol.Panel

	days    map[int64]bool           // that have been added
	byRule  []recurring              // by row of queryRules
	emptied map[int64]bool           // the days on which fresh has removed all subjects
	kept    bool                     // fresh has kept a subject on some day
	ended   protocol.Optional[int64] // the table's last day, if some day is too late for it
}

// recurring is the notices of one rule.
type recurring struct {
	days  map[int64]bool
	worst protocol.Notice // the first with the largest count
	day   int64           // of worst
}

// Add adds the merged findings of a date.
func (p *Panel) Add(a *Audit) {
	if p.days == nil {
		p.days, p.emptied, p.byRule = map[int64]bool{}, map[int64]bool{}, make([]recurring, len(queryRules))
	}
	day := a.reader.Day()
	p.days[day] = true
	for i, r := range queryRules {
		if n := r.apply(a, nil); n.Count > 0 {
			p.byRule[i].add(n, day)
		}
	}
	if a.findings.kept > 0 {
		p.kept = true
	} else if a.findings.seen > 0 {
		p.emptied[day] = true
		if newest := a.Cache.NewestDay(a.reader.Own()); newest < a.FirstFresh {
			p.ended = protocol.Some(newest)
		}
	}
}

func (r *recurring) add(n protocol.Notice, day int64) {
	if r.days == nil {
		r.days = map[int64]bool{}
	}
	r.days[day] = true
	if n.Count > r.worst.Count {
		r.worst, r.day = n, day
	}
}

// Describe returns the notices of all dates, and those of the panel as a whole.
func (p *Panel) Describe() (all []protocol.Notice) {
	for _, r := range p.byRule {
		n := r.worst
		once := n.Code == protocol.NoticeIntraday || n.Code == protocol.NoticeLateRanks // see Query.Reached
		if len(r.days) < len(p.days) && !once {
			n.Message = fmt.Sprintf("at %d of %d dates, such as %s: %s", len(r.days), len(p.days), pit.DayText(r.day), n.Message)
		}
		all = withNotice(all, n)
	}
	for _, describe := range panelRules {
		all = withNotice(all, describe(p))
	}
	return all
}

// emptiedDates finds dates that have no rows because of the option fresh. A time of a join often
// has a single row, and to leave out some rows is the purpose of fresh.
func emptiedDates(p *Panel) protocol.Notice {
	n := len(p.emptied)
	if n == 0 || len(p.Request.RowTimes) > 0 && p.kept && !p.ended.Given {
		return protocol.Notice{}
	}
	remedy := "allow for weekends and holidays, as with 5d"
	if p.ended.Given {
		remedy += ", or import reports after " + pit.DayText(p.ended.Value) + ", when the table ends"
	}
	return notice(protocol.NoticeStale, n, "fresh leaves out every subject on %d of %d dates, first on %s; %s",
		n, len(p.days), pit.DayText(slices.Min(slices.Collect(maps.Keys(p.emptied)))), remedy)
}

// unknownSubjects finds keys in the request that no subject has, or that a hidden subject has.
func unknownSubjects(p *Panel) protocol.Notice {
	unknown, anyHidden := map[string]bool{}, false
	for _, keys := range [][]string{p.Request.Subjects, p.Request.RowSubjects} {
		for _, key := range keys {
			if n, ok := p.Root.Resolve(key); !ok || p.Root.Hidden(n) {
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
		len(unknown), key, KeyHint(p.Root, key))
}
