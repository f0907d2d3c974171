package propose

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// usersTables returns the tables that belong to an application's users, each with the reason.
func usersTables(tables []*schema.Table, subjects *schema.Table) map[*schema.Table]string {
	reasons := map[*schema.Table]string{}
	tables = slices.DeleteFunc(slices.Clone(tables), func(t *schema.Table) bool { return t == subjects || isMasterData(t, tables) })
	for _, t := range tables {
		if reason := whyPersonal(t); reason != "" {
			reasons[t] = reason
		}
	}
	for known := 0; known < len(reasons); {
		known = len(reasons)
		for _, t := range tables {
			for _, l := range t.Links {
				if reasons[t] == "" && reasons[l.To] != "" && !namesEditor(l) {
					reasons[t] = "it refers to " + l.To.Name
				}
			}
		}
	}
	return reasons
}

// askIfPublic comments out a section that reads a private table. No other question matters more.
func (s *section) askIfPublic(t *schema.Table, reason string) {
	s.private, s.question = true, ""
	s.ask("%s seems to belong to the application's users: %s. May every reader of the cluster see it?", t.Name, reason)
}

// keepPrivate asks about the sections that read private tables. Naming a table with -subjects
// completes these sections, but does not say that every reader may see their rows.
func keepPrivate(sections []*section, reasons map[*schema.Table]string) {
	for _, s := range sections {
		for _, part := range s.parts() {
			for _, source := range part.q.Sources() {
				if reason := reasons[source.Table]; reason != "" && !s.private {
					if !s.enabled() {
						s.check("%s", s.question)
					}
					s.askIfPublic(source.Table, reason)
				}
			}
		}
	}
}

// namesEditor reports whether a link only says who has entered market data.
func namesEditor(l *schema.Link) bool {
	t := l.From
	pairs := slices.ContainsFunc(t.Keys, func(k schema.Key) bool { return len(k.Columns) > 1 && k.Columns[0].Foreign && k.Columns[1].Foreign })
	public := pairs || colkind.Words("lookup").Ends(noun(t)) || colkind.Words("public-table").Ends(noun(t)) ||
		isDated(t) && !colkind.Words("trading-table").Ends(noun(t))
	return colkind.Words("editor").In(l.Columns[0].Name) && !l.InKey() && public
}

// isMasterData reports whether a table lists entities, such as companies, that other tables
// reference. Such a table is not personal data, even if it references a user.
func isMasterData(t *schema.Table, tables []*schema.Table) bool {
	return colkind.Words("entity").Ends(noun(t)) && !colkind.Words("personal").In(t.Bare) && !colkind.Words("person").In(t.Bare) &&
		len(linksTo(t, tables)) > 0
}

func linksTo(t *schema.Table, tables []*schema.Table) (links []*schema.Link) {
	for _, other := range tables {
		for _, l := range other.Links {
			if l.To == t && other != t {
				links = append(links, l)
			}
		}
	}
	return links
}

func whyPersonal(t *schema.Table) string {
	public := colkind.Words("entity").In(t.Bare) || colkind.Words("lookup").Ends(noun(t))
	if c := t.Find(func(c *schema.Column) bool {
		refers := colkind.Words("id").Ends(c.Name) && t.LinkOf(c) == nil && !colkind.Words("editor").In(c.Name) && colkind.Stem(c.Name) != noun(t)
		return colkind.Words("secret").In(c.Name) || colkind.Fold(c.Name) == "firstname" ||
			colkind.Words("email").In(c.Name) && (!public || colkind.Words("person").In(c.Name)) ||
			refers && (colkind.Words("person").Ends(colkind.Stem(c.Name)) || colkind.Words("personal").In(c.Name) || colkind.Stem(c.Name) == "owner")
	}); c != nil {
		return "it has the column " + c.Name
	}
	// Accounts with codes are the lines of statements. With filing dates, they are statements.
	accounting := strings.HasSuffix(noun(t), "account") && (best(t, colkind.Names("code"), isText) != nil ||
		t.Find(func(c *schema.Column) bool { return isDate(c) && colkind.Words("declared").In(c.Name) }) != nil)
	if colkind.Words("personal").In(t.Bare) || noun(t) == "order" || colkind.Words("person").Ends(noun(t)) && !accounting {
		return "its name says so"
	}
	return ""
}
