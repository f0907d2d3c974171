package httpcompat

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// savedOptions are the query parameters of GET /api/v2/screens/NAME. Any other one, and any with a
// $, is a parameter of the screen.
var savedOptions = []string{"format", "at", "known_at", "offset", "limit", "sort", "topic", "subjects"}

// serveSavedScreen is GET /api/v2/screens/NAME.
func serveSavedScreen(r *request) (response, error) {
	q, err := savedRequest(r)
	if err != nil {
		return response{}, err
	}
	var result screenResult
	if _, err := r.fetch(protocol.OpScreen, q, &result.ScreenResult); err != nil {
		return response{}, err
	}
	return withETag(r, result.response(q), &result), nil
}

// withETag returns the response of a result with its entity tag, or 304 if the client has it.
func withETag(r *request, res response, result *screenResult) response {
	// The tag is weak, since it leaves out the applied index and the compression.
	// It covers the field stale of the body.
	stale := r.backend.Staleness(r.start)
	if board := r.backend.Delays(); board != nil && !stale.IsStale() {
		stale = board.Judge(cmp.Or(r.fetched, r.asked))
	}
	sum := sha256.Sum256(result.AppendTo(append([]byte{byte(r.form)}, delayText(stale)...)))
	tag := `"` + hex.EncodeToString(sum[:16]) + `"`
	if have := r.header(fasthttp.HeaderIfNoneMatch); have == "*" || strings.Contains(have, tag) {
		res = response{status: fasthttp.StatusNotModified, applied: res.applied, screen: res.screen}
	}
	res.etag = tag
	return res
}

// savedRequest returns the screen to run.
func savedRequest(r *request) (*protocol.Screen, error) {
	q, query, err := decodeSavedURL(r)
	if err != nil {
		return nil, err
	}
	named := *q
	if err := r.resolveSaved(q); err != nil {
		return nil, err
	}
	if len(q.Dates) > 0 {
		return nil, decode.FieldError("at", "found %d dates, expected one", len(q.Dates))
	}
	if err := takeFilters(query, &q.Screen, &named.Screen); err != nil {
		return nil, err
	}
	if q.Params, err = queryParams(q.Params, query); err != nil {
		return nil, err
	}
	if q.Filters = named.Filters; len(named.Select) > 0 { // resolving drops the other columns
		named.Params, q = q.Params, &named
		err = r.resolveSaved(q)
	}
	q.Limit = cmp.Or(q.Limit, protocol.All) // a spreadsheet cannot tell that it has only a first page
	return &q.Screen, err
}

// takeFilters moves filters and select from a query string into a request. If the saved screen has
// a parameter of either name, the name means that parameter, so that existing URLs keep working.
func takeFilters(query url.Values, saved, q *protocol.Screen) error {
	defaults, err := paramValues(saved.Params)
	if err != nil {
		return err
	}
	take := func(key string) []string {
		if _, isParam := defaults[key]; isParam {
			return nil
		}
		defer query.Del(key)
		return query[key]
	}
	for _, text := range take("select") {
		if slices.ContainsFunc(saved.Columns, func(c protocol.ScreenColumn) bool { return cmp.Or(c.As, c.Of) == text }) {
			q.Select = append(q.Select, text) // a name may have commas
			continue
		}
		for name := range strings.SplitSeq(text, ",") {
			if name = strings.TrimSpace(name); name != "" {
				q.Select = append(q.Select, name)
			}
		}
	}
	switch texts := take("filters"); {
	case len(q.Select) > protocol.MaxIndicators:
		return decode.FieldError("select", "more than %d columns", protocol.MaxIndicators)
	case len(texts) > 1:
		return decode.FieldError("filters", "it appears twice")
	case len(texts) == 1 && texts[0] != "":
		q.Filters, err = decode.Filters(texts[0])
	}
	return err
}

// decodeSavedURL returns the request without its parameters, and the query string. The options are
// decoded as a body is, so that they follow the same rules.
func decodeSavedURL(r *request) (*protocol.Backtest, url.Values, error) {
	name, err := url.PathUnescape(string(r.parameter))
	query, malformed := url.ParseQuery(string(r.http.URI().QueryString()))
	if err = cmp.Or(err, malformed); err != nil {
		return nil, nil, protocol.Errorf(protocol.CodeBadRequest, "the URL is malformed: %v", err)
	}
	body, err := savedBody(name, query)
	if err != nil {
		return nil, nil, err
	}
	var q protocol.Backtest
	if err := r.decoder.Screen(body, &q); err != nil {
		return nil, nil, err
	}
	r.asked = &q.Screen
	for _, key := range query["sort"] {
		q.Sort = append(q.Sort, screenoption.SortKey(key))
	}
	if len(q.Sort) > protocol.MaxScreenKeys {
		return nil, nil, decode.FieldError("sort", "more than %d keys", protocol.MaxScreenKeys)
	}
	return &q, query, nil
}

func savedBody(name string, query url.Values) ([]byte, error) {
	universe := map[string]any{}
	body := map[string]any{"saved": name, "universe": universe, "at": query.Get("at"), "known_at": query.Get("known_at")}
	for key, values := range query {
		switch {
		case slices.ContainsFunc(values, func(v string) bool { return !utf8.ValidString(v) }):
			return nil, decode.FieldError(key, "it is not valid UTF-8")
		case key == "subjects":
			universe[key] = values
		case key == "sort" || !slices.Contains(savedOptions, key):
		case len(values) > 1:
			return nil, decode.FieldError(key, "it appears twice")
		case key == "topic":
			universe[key] = values[0]
		case key == "offset" || key == "limit":
			n, err := strconv.Atoi(values[0])
			if body[key] = n; err != nil {
				return nil, decode.FieldError(key, "%.40q is not an integer", values[0])
			}
		}
	}
	return json.Marshal(body)
}

// queryParams replaces defaults by the values in a query string.
func queryParams(defaults protocol.Params, query url.Values) (protocol.Params, error) {
	params, err := paramValues(defaults)
	if err != nil {
		return "", err
	}
	for key := range query {
		if _, known := params[strings.TrimPrefix(key, "$")]; !known && !slices.Contains(savedOptions, key) {
			return "", unknownParameter(key, append(slices.Sorted(maps.Keys(params)), savedOptions...))
		}
	}
	given, err := typedParams(params, query)
	if err != nil {
		return "", err
	}
	maps.Copy(params, given)
	return protocol.NewParams(params)
}

func paramValues(p protocol.Params) (values map[string]any, err error) {
	err = json.Unmarshal([]byte(cmp.Or(p, "{}")), &values)
	return values, err
}

// typedParams returns the parameters in a query string, with the types of their defaults. A list
// repeats its name.
func typedParams(defaults map[string]any, query url.Values) (given map[string]any, err error) {
	given = map[string]any{}
	for key, texts := range query {
		if slices.Contains(savedOptions, key) {
			continue
		}
		name := strings.TrimPrefix(key, "$")
		if given[name], err = valuesLike(defaults[name], texts); err != nil {
			return nil, decode.FieldError("params."+name, "%v", err)
		}
	}
	return given, nil
}

func valuesLike(like any, texts []string) (any, error) {
	items, isList := like.([]any)
	switch {
	case len(items) > 0:
		like = items[0]
	case isList:
		like = ""
	case len(texts) == 1:
		return valueLike(like, texts[0])
	case like != nil:
		return nil, errors.New("it appears twice, and is no list")
	}
	list := []any{}
	for _, text := range texts {
		v, err := valueLike(like, text)
		if err != nil {
			return nil, err
		}
		if v != nil {
			list = append(list, v)
		}
	}
	return list, nil
}

// valueLike converts a text to the type of a default. With null it is a number if it looks like
// one.
func valueLike(like any, text string) (any, error) {
	if text == "" {
		return nil, nil
	}
	x, err := strconv.ParseFloat(text, 64)
	switch like.(type) {
	case map[string]any:
		return map[string]string{"date": text}, nil
	case bool:
		if b, err := strconv.ParseBool(text); err == nil {
			return b, nil
		}
		return nil, fmt.Errorf("%.40q is neither true nor false", text)
	case float64:
		if err != nil || math.IsNaN(x) || math.IsInf(x, 0) {
			return nil, fmt.Errorf("%.40q is not a number", text)
		}
		return x, nil
	case nil:
		if err == nil && json.Valid([]byte(text)) {
			return x, nil
		}
	}
	return text, nil
}
