package shell

import (
	"cmp"
	"context"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// names asks the node for the names that complete a line. It keeps each answer for a while.
type names struct {
	client *client.Client
	kept   map[string]answer

	catalog *protocol.Catalog // nil = not asked yet
	asked   time.Time         // for the catalog
}

type answer struct {
	names []string
	asked time.Time
}

const (
	keepNames = 30 * time.Second
	waitNames = time.Second // nobody waits for a completion that takes longer
	mostNames = 200         // of one question
	// sampled is how many subjects are looked at for the kinds of tags that there are.
	sampled = 1000
)

// list returns what ask answers, or what it answered a while ago. Without an answer there is
// nothing to complete: the error comes with the next query.
func (n *names) list(ctx context.Context, question string, ask func(ctx context.Context) ([]string, error)) []string {
	if a, ok := n.kept[question]; ok && time.Since(a.asked) < keepNames {
		return a.names
	}
	ctx, cancel := context.WithTimeout(ctx, waitNames)
	defer cancel()
	found, err := ask(ctx)
	if err != nil {
		return nil
	}
	if n.kept == nil || len(n.kept) > mostNames {
		n.kept = map[string]answer{}
	}
	n.kept[question] = answer{found, time.Now()}
	return found
}

// values returns topics, or the tags of a kind, that begin with a text.
func (n *names) values(ctx context.Context, of, begin string) []string {
	return n.list(ctx, of+"\n"+begin, func(ctx context.Context) (found []string, err error) {
		var l protocol.ValueList
		err = n.client.Values(ctx, &protocol.ListValues{Of: of, After: before(begin), Limit: mostNames}, &l)
		for _, v := range l.Values {
			found = append(found, v.Value)
		}
		return found, err
	})
}

// before returns a text behind which the first name that begins with begin comes.
func before(begin string) string {
	last, size := utf8.DecodeLastRuneInString(begin)
	switch rest := begin[:len(begin)-size]; last {
	case 0, utf8.RuneError:
		return rest
	case 0xE000: // before it come the halves of UTF-16, which are no characters
		return rest + "\uD7FF\U0010FFFF"
	default:
		return rest + string(last-1) + "\U0010FFFF"
	}
}

// subjects returns the keys that begin with a text.
func (n *names) subjects(ctx context.Context, begin string) []string {
	return n.list(ctx, "subjects\n"+begin, func(ctx context.Context) (found []string, err error) {
		var l protocol.SubjectList
		err = n.client.Subjects(ctx, &protocol.ListSubjects{After: before(begin), Limit: mostNames}, &l)
		for _, s := range l.Subjects {
			found = append(found, s.Key)
		}
		return found, err
	})
}

// kinds returns the kinds of tags that the first subjects have.
func (n *names) kinds(ctx context.Context) []string {
	return n.list(ctx, "kinds", func(ctx context.Context) (found []string, err error) {
		var l protocol.SubjectList
		err = n.client.Subjects(ctx, &protocol.ListSubjects{Limit: sampled}, &l)
		for _, s := range l.Subjects {
			for _, t := range s.Tags {
				if !slices.Contains(found, t.Kind) {
					found = append(found, t.Kind)
				}
			}
		}
		return found, err
	})
}

// tables returns the tables with their indicators.
func (n *names) tables(ctx context.Context) []*protocol.Table {
	if n.catalog != nil && time.Since(n.asked) < keepNames {
		return n.catalog.Tables
	}
	ctx, cancel := context.WithTimeout(ctx, waitNames)
	defer cancel()
	var c protocol.Catalog
	if n.client.Catalog(ctx, &c) != nil {
		return nil
	}
	n.catalog, n.asked = &c, time.Now()
	return c.Tables
}

// tableNames returns the names of the tables.
func (n *names) tableNames(ctx context.Context) (found []string) {
	for _, t := range n.tables(ctx) {
		found = append(found, t.Name)
	}
	return found
}

// screens returns the names of the saved screens.
func (n *names) screens(ctx context.Context) (found []string) {
	for _, t := range n.tables(ctx) {
		for i := range t.Screens {
			found = append(found, t.Screens[i].Name)
		}
	}
	return found
}

// indicators returns the ids and codes of the indicators and formulas of a table, which has a name
// or number; "" = the first.
func (n *names) indicators(ctx context.Context, table string) (found []string) {
	for _, t := range n.tables(ctx) {
		if !tableref.Is(cmp.Or(table, "1"), t) {
			continue
		}
		for _, in := range t.Indicators {
			if !in.Retired {
				found = append(found, in.ID, in.Code)
			}
		}
		for i := range t.Formulas {
			found = append(found, t.Formulas[i].ID)
		}
	}
	return slices.DeleteFunc(found, func(name string) bool { return name == "" })
}
