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

// FeedOf returns the feed that fills a table; nil = none does.
func (r *Root) FeedOf(slot int) *protocol.Feed {
	for i := range r.feeds {
		if r.feeds[i].Table == r.Catalog().Table(slot).Name {
			return &r.feeds[i]
		}
	}
	return nil
}

// TableNames returns the name of a query's own table, and then those of all tables that it reads.
func (r *Root) TableNames(own int, read []int) []string {
	names := append(make([]string, 0, 1+len(read)), r.Catalog().Table(own).Name)
	for _, slot := range read {
		names = append(names, r.Catalog().Table(slot).Name)
	}
	return names
}

// FeedStaleness judges the feeds of those tables at a time in UTC seconds. feeds are the root's
// records, with their times by the same clock. It does not allocate while no feed causes a delay.
func (r *Root) FeedStaleness(feeds []protocol.Feed, own int, read []int, now int64) protocol.Staleness {
	if !feedstate.AnyDelays(feeds, now) {
		return protocol.Staleness{}
	}
	return feedstate.Staleness(feeds, r.TableNames(own, read), now)
}

// QuoteTime returns the column in which a table's feed stores the time of a quote, or -1. A report
// is a quote exactly if it has a value there.
func (r *Root) QuoteTime(slot int) int {
	if f := r.FeedOf(slot); f != nil {
		name := feedstate.QuoteTime(f)
		if column, ok := r.Catalog().Indicators(slot).Column(name); ok && name != "" {
			return column
		}
	}
	return -1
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
