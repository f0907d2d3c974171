package httpcompat

import (
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// tableParameters are the query parameters that name the table of a row request
// (docs/internals/spec/semantics.md, rule 21).
var tableParameters = []string{"tableId", "table", "id"}

// strictPrefixes begin the paths on which an unknown query parameter is an error
// (docs/internals/spec/semantics.md, rule 10).
var strictPrefixes = []string{"/data/v1/", v1Prefix, "/kamaitachi/", v2Prefix}

// strict reports whether the route refuses query parameters that it does not know.
func (r *route) strict() bool {
	return slices.ContainsFunc(strictPrefixes, func(p string) bool { return strings.HasPrefix(r.path, p) })
}

// maxIgnoredParameters is the maximum number of unknown query parameters that a response lists.
const maxIgnoredParameters = 32

// checkParameters rejects unknown query parameters. A route of the legacy server ignores and
// returns them instead, unless it writes: there a misspelt option could destroy data.
func (r *route) checkParameters(uri *fasthttp.URI) (ignored ignoredNames, err error) {
	if len(uri.QueryString()) == 0 || !r.strict() || strings.HasSuffix(r.path, nameParameter) {
		return ignored, nil
	}
	known := r.parameters
	for key := range uri.QueryArgs().All() {
		name := string(key)
		switch {
		case slices.ContainsFunc(known, func(k string) bool { return isParameter(k, name) }):
		case !r.mode.Legacy || r.op == protocol.OpPut || r.op == protocol.OpDelete:
			return ignoredNames{}, unknownParameter(name, known)
		case len(ignored.names) < maxIgnoredParameters:
			ignored.names = append(ignored.names, name)
			ignored.suggestions = append(ignored.suggestions, suggest.Like(name, slices.Values(known)))
		}
	}
	return ignored, nil
}

// isParameter reports whether name is the known parameter, or begins with it where that is a
// prefix.
func isParameter(known, name string) bool {
	if known == protocol.TagPrefix {
		return strings.HasPrefix(name, known)
	}
	return name == known
}

func unknownParameter(name string, known []string) error {
	if len(known) == 0 {
		return protocol.Errorf(protocol.CodeBadRequest, "unknown query parameter %.40q; this path accepts none", name)
	}
	list := strings.Join(known, ", ")
	list = strings.Replace(list, protocol.TagPrefix, protocol.TagPrefix+"KIND", 1)
	return protocol.Errorf(protocol.CodeBadRequest, "unknown query parameter %.40q; this path accepts %s%s", name, list,
		suggest.Hint(name, slices.Values(known)))
}

// queryTable returns the table in any of tableParameters; "" = there is none. Different tables are
// an error (docs/internals/spec/semantics.md, rule 10).
func queryTable(args *fasthttp.Args) (string, error) {
	table, as := "", ""
	for _, name := range tableParameters {
		for _, value := range args.PeekMulti(name) {
			text := string(value)
			if text == "" {
				continue
			}
			if table != "" && text != table {
				return "", protocol.Errorf(protocol.CodeBadRequest, "%s=%.40s and %s=%.40s are different tables; specify only one",
					as, table, name, text)
			}
			table, as = text, name
		}
	}
	return table, nil
}

// writtenTable is queryTable for a write, which must name its table
// (docs/internals/spec/semantics.md, rule 21).
func writtenTable(args *fasthttp.Args) (string, error) {
	table, err := queryTable(args)
	if err == nil && table == "" {
		err = protocol.Errorf(protocol.CodeBadRequest, "invalid table id")
	}
	return table, err
}
