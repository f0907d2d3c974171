package propose

import (
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
)

// A doubt that would make figures wrong is a key without a value, so the feeder does not run until
// the user has answered.

// questionMark begins the comment above such a key.
const questionMark = "QUESTION: "

// answer is a possible value of a key that is a part of a query.
type answer struct {
	query.Expr
	meaning string
}

// undecided returns a key that the user must answer.
func undecided(key, question string, answers ...string) setting {
	return setting{key: key, value: feedconfig.Undecided, above: append([]string{questionMark + question}, answers...)}
}

// answerLine shows a line that the user can copy. It is not indented, as statements are.
func answerLine(key, value, meaning string) string {
	return "- " + feedconfig.Line(key, value, meaning)
}

// askPart adds a key whose value is a part of the query, and returns its placeholder. skipped says
// what the answer skip means.
func (s *section) askPart(name, question, skipped string, answers ...answer) query.Expr {
	keyOf := func(name string) string { return feedconfig.PartPrefix + strings.ReplaceAll(name, "_", "-") }
	key := keyOf(freeName(strings.ToLower(name), func(name string) bool { return s.get(keyOf(name)) != "" }))
	var lines []string
	var exprs []query.Expr
	for _, a := range answers {
		lines, exprs = append(lines, answerLine(key, a.SQL, a.meaning)), append(exprs, a.Expr)
	}
	lines = append(lines, answerLine(key, feedconfig.Skip, skipped))
	s.settings = append(s.settings, undecided(key, question+" Answer in SQL, such as:", lines...))
	part := query.List(exprs, "") // The query keeps the joins that the answers read.
	part.SQL = "(" + feedconfig.Placeholder(key) + ")"
	return part
}

// askNumber is askPart for a number, which keeps its type if it is skipped.
func (s *section) askNumber(name, question, skipped string, answers ...answer) query.Expr {
	return query.Format("1e0 * %s", s.askPart(name, question, skipped, answers...))
}

// insist turns the question of a section that figures depend on into a key, so that the section is
// not commented out.
func (s *section) insist() {
	if s.enabled() || s.private {
		return
	}
	key := feedconfig.UseKey
	s.settings = append(s.settings, undecided(key, fmt.Sprintf("%s Figures depend on this section.", s.question),
		answerLine(key, "yes", "the section is right, or you have corrected it"), answerLine(key, feedconfig.Skip, "do not feed it")))
	s.question = ""
}
