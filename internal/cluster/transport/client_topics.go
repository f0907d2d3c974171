package transport

import (
	"context"
	"errors"
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/data/topics"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// subjectsPage is the largest number of subjects that readSubjects lists with one request.
const subjectsPage = 1_000

// putSubjects sends a write of subjects. A master of the previous release cannot add topics, so the
// client then does what the master would do, which needs the role read.
func (c *Client) putSubjects(ctx context.Context, w *protocol.PutSubjects, response protocol.Message, opts CallOptions) (uint64, error) {
	send := func(ctx context.Context, w *protocol.PutSubjects) (uint64, error) {
		return c.do(ctx, &request{op: w.Op(), class: classWrite, in: w, out: response, opts: opts})
	}
	index, err := send(ctx, w)
	if !errors.Is(err, protocol.ErrUnsupported) || !topics.HasMode(w) {
		return index, err
	}
	read := func(ctx context.Context, w *protocol.PutSubjects) (topics.Stored, error) {
		return c.readSubjects(ctx, w, opts)
	}
	return topics.Put(ctx, w, topics.Destination{Read: read, Write: send})
}

// readSubjects returns the stored subjects of a write. It skips the pages that have none of them.
func (c *Client) readSubjects(ctx context.Context, w *protocol.PutSubjects, opts CallOptions) (topics.Stored, error) {
	keys := make([]string, len(w.Subjects))
	for i := range keys {
		keys[i] = w.Subjects[i].Key
	}
	slices.Sort(keys)
	subjects, histories := map[string]*protocol.Subject{}, map[string][]protocol.SubjectVersion{}
	opts.Flags = protocol.FlagLinearizable
	q := protocol.ListSubjects{History: true, Limit: subjectsPage}
	for len(keys) > 0 {
		_, size := utf8.DecodeLastRuneInString(keys[0])
		q.After = max(q.After, keys[0][:len(keys[0])-size])
		var page protocol.SubjectList
		_, err := c.Call(ctx, protocol.OpSubjects, &q, &page, opts)
		if errors.Is(err, protocol.ErrTooLarge) && q.Limit > 1 {
			q.Limit /= 2
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, s := range page.Subjects {
			q.After = s.Key
			for ; len(keys) > 0 && keys[0] <= s.Key; keys = keys[1:] {
				subjects[s.Key] = s
			}
		}
		for _, v := range page.History {
			if subjects[v.Subject] != nil {
				histories[v.Subject] = append(histories[v.Subject], v)
			}
		}
		if len(page.Subjects) < q.Limit {
			break
		}
	}
	return func(key string) (*protocol.Subject, []protocol.SubjectVersion) {
		history := histories[key]
		if history == nil {
			return subjects[key], nil
		}
		return &protocol.Subject{Key: key, Topics: history[0].Topics, Tags: history[0].Tags}, history[1:]
	}, nil
}
