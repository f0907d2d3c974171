package httpcompat

import (
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// serveSubjects is GET /api/v2/subjects.
func serveSubjects(r *request) (response, error) {
	q, err := listQuery(r.args(), r.route.mode)
	if err != nil {
		return response{}, err
	}
	r.widen(&q.Limit)
	ctx, cancel := r.readContext()
	defer cancel()
	var list protocol.SubjectList
	more, err := r.accounted(r.backend.Handler).ListSubjects(ctx, *q, &list)
	return response{content: subjectsContent(&list, q.History), applied: protocol.Some(list.Applied), more: more}, err
}

func subjectsContent(list *protocol.SubjectList, history bool) content {
	asJSON := func(dst []byte, l *protocol.SubjectList) []byte { return render.AppendSubjects(dst, l, history) }
	asTable := func(l *protocol.SubjectList) *dataframe.Frame { return dataframe.OfSubjects(l.Subjects) }
	return contentOf(list, asJSON, asTable)
}

// serveValues is GET /api/v2/values.
func serveValues(r *request) (_ response, err error) {
	args := r.args()
	q := &protocol.ListValues{Of: string(args.Peek("of")), Topic: string(args.Peek("topic")), After: string(args.Peek("after"))}
	if q.Of == "" {
		return response{}, decode.FieldError("of", "topic or tag.KIND is required")
	}
	if q.Limit, err = queryLimit(args); err != nil {
		return response{}, err
	}
	if q.At, err = queryAt(args, r.route.mode); err != nil {
		return response{}, err
	}
	r.widen(&q.Limit)
	ctx, cancel := r.readContext()
	defer cancel()
	var list protocol.ValueList
	more, err := r.accounted(r.backend.Handler).ListValues(ctx, *q, &list)
	return response{content: contentOf(list.Values, render.AppendValues, dataframe.OfValues), applied: protocol.Some(list.Applied), more: more}, err
}

// servePutSubjects is POST /api/v2/subjects.
func servePutSubjects(r *request) (response, error) {
	updates, err := r.decoder.Subjects(r.body())
	if err != nil {
		return response{}, err
	}
	replace, err := queryBool(r.args(), "replace")
	if err != nil {
		return response{}, err
	}
	reuseKeys, err := queryBool(r.args(), "reuse_keys")
	if err != nil {
		return response{}, err
	}
	for i := range updates {
		if u := &updates[i]; !replace && u.Set&protocol.FieldTopics != 0 {
			u.TopicMode = protocol.AddUndatedTopics
		}
	}
	w := &protocol.PutSubjects{Subjects: updates, Tell: true, ReuseKeys: reuseKeys}
	r.asked = w
	ctx, cancel := r.writeContext()
	defer cancel()
	applied, err := r.backend.PutSubjects(ctx, w)
	if err != nil {
		return response{}, err
	}
	text := render.AppendInteger(nil, `{"count":`, int64(len(updates)))
	if len(w.Shadowed.Subjects) > 0 {
		text = render.AppendTexts(append(text, `,"shadowed":`...), w.Shadowed.Subjects)
	}
	return acknowledged(applied, append(text, '}')), nil
}

// serveRename is POST /api/v2/subjects/rename.
func serveRename(r *request) (response, error) {
	var w protocol.Rename
	if err := r.decoder.Rename(r.body(), &w); err != nil {
		return response{}, err
	}
	r.asked = &w
	ctx, cancel := r.writeContext()
	defer cancel()
	done, err := r.backend.Rename(ctx, &w)
	return acknowledged(done.Index, render.AppendRemoved(nil, &done, w.Dry)), err
}

// maxListTags is the maximum number of tags in a request for subjects.
const maxListTags = 64

// listQuery reads the query parameters of GET /api/v2/subjects.
func listQuery(args *fasthttp.Args, mode decode.Mode) (*protocol.ListSubjects, error) {
	q := &protocol.ListSubjects{Topic: string(args.Peek("topic")), After: string(args.Peek("after")), Query: string(args.Peek("q"))}
	var err error
	if q.Limit, err = queryLimit(args); err != nil {
		return nil, err
	}
	if q.At, err = queryAt(args, mode); err != nil {
		return nil, err
	}
	if q.History, err = queryBool(args, "history"); err != nil {
		return nil, err
	}
	for name, value := range args.All() {
		kind, isTag := strings.CutPrefix(string(name), protocol.TagPrefix)
		if !isTag {
			continue
		}
		if len(q.Tags) == maxListTags {
			return nil, decode.FieldError("tag."+kind, "more than %d tags in one request", maxListTags)
		}
		q.Tags = append(q.Tags, protocol.Tag{Kind: kind, Text: string(value)})
	}
	return q, nil
}

// queryBool returns a query parameter that is true or false; the default is false.
func queryBool(args *fasthttp.Args, name string) (bool, error) {
	text := string(args.Peek(name))
	if text != "" && text != "true" && text != "false" {
		return false, decode.FieldError(name, "%.40q is neither true nor false", text)
	}
	return text == "true", nil
}

// queryLimit returns the query parameter limit; 0 = there is none.
func queryLimit(args *fasthttp.Args) (int, error) {
	text := string(args.Peek("limit"))
	if text == "" {
		return 0, nil
	}
	limit, err := strconv.Atoi(text)
	if err != nil {
		return 0, decode.FieldError("limit", "%.40q is not an integer", text)
	}
	return limit, nil
}

// queryAt returns the query parameter at, the end of a day or another time, if there is one.
func queryAt(args *fasthttp.Args, mode decode.Mode) (protocol.Instant, error) {
	at := string(args.Peek("at"))
	if at == "" {
		return protocol.Instant{}, nil
	}
	span, err := times.Parse(at)
	if err != nil {
		return protocol.Instant{}, decode.FieldError("at", "%.40q: %v", at, err)
	}
	return mode.Reaching(protocol.At(span.Upper()), times.Offset(at)), nil
}
