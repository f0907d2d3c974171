package members

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// claims are what one Owner has given a subject, by canonical column. The subject stores them in a
// tag, in the form of a URL's query, so they follow it through renames, backups and shards.
//
//	topics=large~18262~   a stay in a topic or tag: the first day in and out, counted from 1970
//	name=                 the stored name is this owner's
//	name=Alder            another owner was first; this value applies once that owner leaves
//	effective=name        the dated versions of the name are this owner's
//	delisting_date=18262  the status delisted from this day on is this owner's
type claims url.Values

// claimBytes is the part of the claims that one tag holds. Several parts begin with their numbers.
const claimBytes = protocol.MaxTextLen - 8

func claimKind(owner string) string { return owner + "_owns" }

// claimsOf returns the stored claims of an owner.
func claimsOf(h history, owner string) claims {
	initial := h[beginning]
	parts, _ := initial.list(claimKind(owner))
	if parts == nil {
		return nil
	}
	slices.Sort(parts)
	for i, part := range parts {
		parts[i] = part[strings.IndexByte(part, ' ')+1:]
	}
	values, _ := url.ParseQuery(strings.Join(parts, "")) // the owner replaces a damaged tag
	return claims(values)
}

// store replaces the stored claims of an owner.
func (c claims) store(h history, owner string) {
	var parts []string
	text := url.Values(c).Encode()
	for part := range slices.Chunk([]byte(text), claimBytes) {
		if len(text) > claimBytes {
			part = fmt.Appendf(nil, "%04d %s", len(parts), part)
		}
		parts = append(parts, string(part))
	}
	h.setInitial(claimKind(owner), parts)
}

// add adds other claims.
func (c claims) add(other claims) {
	for column, values := range other {
		c[column] = append(c[column], values...)
	}
}

// addStays claims the days of a membership.
func (c claims) addStays(g group, days stays) {
	format := func(day int64) string {
		if day == beginning || day == never {
			return ""
		}
		return strconv.FormatInt(day/protocol.SecondsPerDay, 10)
	}
	for _, s := range days {
		url.Values(c).Add(columnOf(g.Kind), g.Text+"~"+format(s.from)+"~"+format(s.to))
	}
}

// memberships returns the claimed stays in each topic, or in each tag of a kind.
func (c claims) memberships(kind string) map[string][]stay {
	cut := func(text string, open int64) (rest string, day int64) {
		at := strings.LastIndexByte(text, '~')
		n, err := strconv.ParseInt(text[at+1:], 10, 32)
		if err != nil {
			return text[:max(at, 0)], open
		}
		return text[:max(at, 0)], n * protocol.SecondsPerDay
	}
	all := map[string][]stay{}
	for _, text := range c[columnOf(kind)] {
		var s stay
		text, s.to = cut(text, never)
		text, s.from = cut(text, beginning)
		all[text] = append(all[text], s)
	}
	return all
}

// hasVersions reports whether the dated versions of a column are claimed.
func (c claims) hasVersions(column string) bool {
	return slices.Contains(c[protocol.EffectiveField], column)
}
