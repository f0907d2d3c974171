package httpcompat

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// firstHits is the number of hits that the search of an end user tests at first. Most searches find
// enough members among them.
const firstHits = 100

// serveEndUserSearch is GET /api/v2/subjects.
func serveEndUserSearch(r *request) (response, error) {
	q, err := listQuery(r.args(), r.route.mode)
	if err == nil {
		q, err = enduser.Search(q, r.args().Has("q"))
	}
	if err != nil {
		return response{}, err
	}
	if strings.TrimSpace(q.Query) == "" { // an empty search box, for which a node would list all subjects
		return response{content: subjectsContent(new(protocol.SubjectList), false)}, nil
	}
	ctx, cancel := r.readContext()
	defer cancel()
	user := r.backend.endUser
	r.fetched = q
	search := grantedSearch{backend: endUserBackend(r), unresolved: user.Granted()}
	list, err := search.find(ctx, q.Query, q.Limit)
	if err != nil {
		return response{}, user.Redact(err)
	}
	r.rows = len(list.Subjects)
	return response{content: subjectsContent(enduser.RedactSubjects(list), false), applied: protocol.Some(list.Applied)}, nil
}

// grantedSearch finds the subjects that belong to the universe of any of an end user's screens. It
// asks the screens themselves, so it follows every rule of a universe, also on shards.
type grantedSearch struct {
	backend operation.Handler
	// unresolved has the requests for the saved screens that no hit has needed yet.
	unresolved []protocol.Screen
	// universes has the distinct results of Screen.Members for the other screens.
	universes []protocol.Screen
}

// find returns the best matches of a text among the members.
func (g *grantedSearch) find(ctx context.Context, text string, limit int) (*protocol.SubjectList, error) {
	q := protocol.ListSubjects{Query: text, Limit: firstHits}
	for {
		var list protocol.SubjectList
		if err := g.backend.Subjects(ctx, &q, &list); err != nil {
			return nil, err
		}
		complete := len(list.Subjects) < q.Limit || q.Limit == protocol.MaxLimit
		members, err := g.firstMembers(ctx, list.Subjects, limit)
		if err != nil || complete || len(members) == limit || len(g.universes) == 0 {
			return &protocol.SubjectList{Applied: list.Applied, Subjects: members}, err
		}
		// Other subjects have crowded the members out. Test as many hits as a list can have, and
		// leave out those of other tables.
		q.Limit = protocol.MaxLimit
		for i := range g.universes {
			q.Permitted = append(q.Permitted, g.universes[i].Table)
		}
	}
}

// firstMembers returns the first hits that are members, up to a limit.
func (g *grantedSearch) firstMembers(ctx context.Context, hits []*protocol.Subject, limit int) ([]*protocol.Subject, error) {
	isMember := map[string]bool{}
	for i := 0; ; i++ {
		undecided := contenders(hits, isMember, limit)
		if len(undecided) == 0 {
			break
		}
		if err := g.resolveUpTo(ctx, i); err != nil {
			return nil, err
		}
		if i == len(g.universes) {
			break
		}
		q := g.universes[i]
		q.Only = undecided
		var result protocol.ScreenResult
		// A screen whose topic no longer exists has no members.
		if err := g.backend.Screen(ctx, &q, &result); err != nil && !errors.Is(err, protocol.ErrNotFound) {
			return nil, err
		}
		for _, row := range result.Rows {
			isMember[row.Subject] = true
		}
	}
	members := slices.DeleteFunc(slices.Clone(hits), func(s *protocol.Subject) bool { return !isMember[s.Key] })
	return members[:min(len(members), limit)], nil
}

// contenders returns the keys of the hits that are not known to be members, and would be among the
// first members up to a limit if they were.
func contenders(hits []*protocol.Subject, isMember map[string]bool, limit int) (keys []string) {
	for _, s := range hits {
		switch {
		case limit == 0:
			return keys
		case isMember[s.Key]:
			limit--
		default:
			keys = append(keys, s.Key)
		}
	}
	return keys
}

// resolveUpTo resolves screens until g.universes has the given index, or no screen is left.
func (g *grantedSearch) resolveUpTo(ctx context.Context, index int) error {
	for len(g.universes) <= index && len(g.unresolved) > 0 {
		q := protocol.Backtest{Screen: g.unresolved[0]}
		g.unresolved = g.unresolved[1:]
		err := g.backend.ResolveSaved(ctx, &q)
		if errors.Is(err, protocol.ErrNotFound) || err == nil && len(q.Dates) > 0 {
			continue // An end user cannot run this screen, so it grants nothing.
		}
		if err != nil {
			return err
		}
		members := savedscreen.Members(&q.Screen)
		if !slices.ContainsFunc(g.universes, func(known protocol.Screen) bool { return enduser.Same(&known, &members) }) {
			g.universes = append(g.universes, members)
		}
	}
	return nil
}
