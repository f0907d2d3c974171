package propose

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

// maxStagedDays is the number of days that a loader's staging table is assumed to hold at most.
const maxStagedDays = 5

// askAboutStaging comments out the sections of bars that have a few days in the columns of a table
// with a history. No later step then takes them for the market's prices.
func askAboutStaging(sections []*section) {
	for _, s := range sections {
		if !s.hasBars() || s.sampledDays > maxStagedDays {
			continue
		}
		at := slices.IndexFunc(sections, func(other *section) bool {
			return other.hasBars() && other.sampledDays > 2*maxStagedDays && isCopy(s.table(), other.table())
		})
		if at >= 0 {
			s.ask("%s has the columns of %s but hardly any history, as a staging table does. Should it be fed too?",
				s.table().Name, sections[at].table().Name)
		}
	}
}

// mainBars returns the feeds of daily closes that fit a purpose, and that are equally likely to
// have the market's prices.
func mainBars(sections []*section, fits func(*section) bool) (bars []*section) {
	most := 0
	for _, s := range sections {
		price := closeOf(s.table())
		if !s.enabled() || price == nil || s.get("cadence") != "day" || !fits(s) {
			continue
		}
		weight := weigh(!colkind.Words("secondary-table").In(s.table().Bare), strings.Contains(colkind.Fold(price.Name), "clos"), s.isKeyed())
		if weight > most {
			bars, most = nil, weight
		}
		if weight == most {
			bars = append(bars, s)
		}
	}
	return bars
}

// isKeyed reports whether the section's table has a unique key, which most copies of a table lack.
func (s *section) isKeyed() bool { return len(s.table().Keys) > 0 }
