package members

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// nameOf returns a topic or tag as messages name it.
func nameOf(g group) string {
	if g.Kind == topicKind {
		return fmt.Sprintf("%q", g.Text)
	}
	return fmt.Sprintf("%s%s %q", protocol.TagPrefix, g.Kind, g.Text)
}

// storedGroups are the topics and tags that any subject has on any day.
type storedGroups map[group]bool

func (s storedGroups) add(h history) {
	for _, v := range h {
		s.addLists(v.Topics, v.Tags)
	}
}

func (s storedGroups) addLists(topics []string, tags []protocol.Tag) {
	for _, topic := range topics {
		s[group{Kind: topicKind, Text: topic}] = true
	}
	for _, tag := range tags {
		s[tag] = true
	}
}

// lookalikes counts the new topics and tags of a list that are probably another spelling of a
// stored or listed one. Names are compared as bytes, so the members would be divided between them.
func (s storedGroups) lookalikes(l *List) (found Count) {
	fold := func(g group) string {
		return strings.TrimRight(strings.ToLower(norm.NFKC.String(g.Kind+"\n"+g.Text)), ".")
	}
	spellings := map[string][]string{}
	for g := range l.groups {
		if !s[g] {
			spellings[fold(g)] = append(spellings[fold(g)], nameOf(g))
		}
	}
	for g := range s {
		if folded := fold(g); spellings[folded] != nil {
			spellings[folded] = append(spellings[folded], nameOf(g))
		}
	}
	for _, names := range spellings {
		if len(names) < 2 {
			continue
		}
		found.N++
		slices.Sort(names)
		if text := names[0] + " and " + names[1]; found.N == 1 || text < found.First {
			found.First = text
		}
	}
	return found
}
