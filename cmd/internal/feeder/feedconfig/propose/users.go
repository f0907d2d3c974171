package propose

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/schema"
)

var (
	personWords   = wordsOf("user appuser customer client subscriber login account person people trader investor employee")
	personalWords = wordsOf("user customer client watchlist watch portfolio alert favorite favourite wallet")
	secretWords   = wordsOf("password passwd pwd ssn iban username")
	emailWords    = wordsOf("email mail")
	editorWords   = wordsOf("by editor creator updater modifier approver reviewer")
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

// namesEditor reports whether a link only says who has entered market data.
func namesEditor(l *schema.Link) bool {
	t := l.From
	pairs := slices.ContainsFunc(t.Keys, func(k schema.Key) bool { return len(k.Columns) > 1 && k.Columns[0].Foreign && k.Columns[1].Foreign })
	public := pairs || lookupWords.ends(noun(t)) || wordsOf("index filing statement").ends(noun(t)) ||
		isDated(t) && !wordsOf("order trade transaction position holding").ends(noun(t))
	return editorWords.in(l.Columns[0].Name) && !l.InKey() && public
}

// isMasterData reports whether a table lists entities, such as companies, that other tables
// reference. Such a table is not personal data, even if it references a user.
func isMasterData(t *schema.Table, tables []*schema.Table) bool {
	return entityWords.ends(noun(t)) && !personalWords.in(t.Bare) && !personWords.in(t.Bare) && len(linksTo(t, tables)) > 0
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
	public := entityWords.in(t.Bare) || lookupWords.ends(noun(t))
	if c := t.Find(func(c *schema.Column) bool {
		refers := idWords.ends(c.Name) && t.LinkOf(c) == nil && !editorWords.in(c.Name) && stem(c.Name) != noun(t)
		return secretWords.in(c.Name) || fold(c.Name) == "firstname" || emailWords.in(c.Name) && (!public || personWords.in(c.Name)) ||
			refers && (personWords.ends(stem(c.Name)) || personalWords.in(c.Name) || stem(c.Name) == "owner")
	}); c != nil {
		return "it has the column " + c.Name
	}
	// Accounts with codes are the lines of statements. With filing dates, they are statements.
	accounting := strings.HasSuffix(noun(t), "account") && (best(t, codeRole, isText) != nil ||
		t.Find(func(c *schema.Column) bool { return isDate(c) && declaredWords.in(c.Name) }) != nil)
	if personalWords.in(t.Bare) || noun(t) == "order" || personWords.ends(noun(t)) && !accounting {
		return "its name says so"
	}
	return ""
}
