package model

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Feeds returns the records of all feeds, by name. The caller must not change them.
func (r *Root) Feeds() []protocol.Feed { return r.feeds }

func (r *Root) findFeed(name string) (at int, ok bool) {
	return slices.BinarySearchFunc(r.feeds, name, func(f protocol.Feed, name string) int { return strings.Compare(f.Name, name) })
}

// Feed returns the record of a feed, or the zero value.
func (r *Root) Feed(name string) (_ protocol.Feed, ok bool) {
	if at, ok := r.findFeed(name); ok {
		return r.feeds[at], true
	}
	return protocol.Feed{}, false
}

// feedOf returns the feed that fills a table; nil = none does.
func (r *Root) feedOf(slot int) *protocol.Feed {
	for i := range r.feeds {
		if r.feeds[i].Table == r.Catalog().Table(slot).Name {
			return &r.feeds[i]
		}
	}
	return nil
}

// StoppedFeed returns the feed of a table if it makes no progress at a time in UTC seconds, or nil.
// The caller must not change it.
func (r *Root) StoppedFeed(slot int, now int64) *protocol.Feed {
	if f := r.feedOf(slot); f != nil && feedstate.Stopped(f, now) {
		return f
	}
	return nil
}

// UndatedBefore returns the day of the first copy of a table whose source has no dates, or 0.
func (r *Root) UndatedBefore(slot int) int64 {
	if f := r.feedOf(slot); f != nil {
		return feedstate.UndatedBefore(f)
	}
	return 0
}

// SetFeed adds or replaces the record of a feed, and keeps its strings.
func (b *Builder) SetFeed(f *protocol.Feed) {
	b.DropFeed(f.Name)
	at, _ := b.next.findFeed(f.Name)
	b.next.feeds = slices.Insert(slices.Clip(b.next.feeds), at, *f)
}

// DropFeed removes the record of a feed, if there is one.
func (b *Builder) DropFeed(name string) {
	if at, ok := b.next.findFeed(name); ok {
		b.next.feeds = slices.Concat(b.next.feeds[:at], b.next.feeds[at+1:])
	}
}
