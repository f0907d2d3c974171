package subjects

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The peers of a feed are the other feeds with an ID column. A peer has other subjects, as funds
// beside stocks, or says more about the same subjects, which then have the tags of both feeds.

// Profile describes the rows of a feed with an ID column.
type Profile struct {
	Equality sqldb.Equality        // of its IDs
	Sets     protocol.SubjectField // its attributes, except tags
	Tags     []string
}

// competes reports whether two feeds would overwrite each other on a common subject.
func (p Profile) competes(other Profile) bool {
	return p.Sets&other.Sets != 0 || slices.ContainsFunc(p.Tags, func(kind string) bool { return slices.Contains(other.Tags, kind) })
}

// circle is the directories of one process, which rename subjects one at a time.
type circle struct {
	gate     sync.RWMutex // Use shares it, and Settle holds it alone
	members  []*Directory
	barriers []func(context.Context) error
}

// Join coordinates a directory with the other directories of its process, before their first use.
// Before any of them is read, barrier must rule out that a feed's failed write is still applied.
func (d *Directory) Join(other *Directory, barrier func(context.Context) error) {
	if d.circle != other.circle {
		d.circle = other.circle
		d.members = append(d.members, d)
	}
	d.barriers = append(d.barriers, barrier)
}

// SetProfile notes what the source says about the feed, which overrules the stored profile.
func (d *Directory) SetProfile(p Profile) {
	if old := d.inspected.Swap(&p); old == nil || old.Equality != p.Equality {
		d.Expire()
	}
}

// Profile returns the argument of SetProfile, or nil.
func (d *Directory) Profile() *Profile { return d.inspected.Load() }

// NoteName notes the name in the row of an ID for the next Settle, unless the ID has a subject.
func (d *Directory) NoteName(id, name string) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if name != "" && d.keyIn(d.keys, id) == d.keyIn(nil, id) {
		d.names[strings.Clone(id)] = strings.Clone(name)
	}
}

func (d *Directory) takeNames() map[string]string {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	names := d.names
	d.names = map[string]string{}
	return names
}

// claim says that a subject has an ID of a peer.
type claim struct {
	feed   string
	wanted string // the key; "" = its row is gone
	name   string // of the subject, while it had the row; "" = none
}

// peers is what the subjects say about the peers of a feed.
type peers struct {
	own      Profile
	profiles map[string]Profile // by feed
	claims   map[string][]claim // by key
	waiting  map[string]string  // the key of a subject that wants another key, by that other key
	names    map[string]string  // of the feed's subjects that have one, by key; only if it has peers

	owned          int            // the number of the feed's subjects
	theirs, shared map[string]int // the number of subjects, by peer
}

func (d *Directory) readPeers(ctx context.Context) (p *peers, err error) {
	p = &peers{names: map[string]string{},
		claims: map[string][]claim{}, waiting: map[string]string{}, theirs: map[string]int{}, shared: map[string]int{}}
	if d.Profiles != nil {
		if p.profiles, err = d.Profiles(ctx); err != nil {
			return nil, err
		}
	}
	p.own = p.profiles[d.feed]
	delete(p.profiles, d.feed)
	if inspected := d.Profile(); inspected != nil {
		p.own = *inspected
	}
	return p, nil
}

func (p *peers) add(key string, s *protocol.Subject, owned bool) {
	if owned {
		p.owned++
	}
	if owned && len(p.profiles) > 0 && s.Name != key {
		p.names[key] = strings.Clone(s.Name)
	}
	for feed := range p.profiles {
		if tagOf(s, feed+idSuffix) == "" {
			continue
		}
		c := claim{feed: feed, wanted: tagOf(s, feed+keySuffix), name: strings.Clone(s.Name)}
		if c.wanted == "" {
			c.name = tagOf(s, feed+nameSuffix)
		}
		p.claims[key] = append(p.claims[key], c)
		p.theirs[feed]++
		if owned {
			p.shared[feed]++
		} else if c.wanted != "" && c.wanted != key {
			p.waiting[c.wanted] = key
		}
	}
}

// share reports whether a subject of peers is the one that a row with this name describes. If
// the peer's row is gone, it has moved here, unless the names differ.
func (p *peers) share(key, name string) bool {
	for _, c := range p.claims[key] {
		mostlyShared := 2*p.shared[c.feed] > max(p.owned, p.theirs[c.feed])
		same := name != "" && name == c.name || c.wanted == "" && (name == "" || c.name == "")
		if p.own.competes(p.profiles[c.feed]) && !same && !mostlyShared {
			return false
		}
	}
	return len(p.claims[key]) > 0
}

// keeper returns the peer that forbids renaming a subject; "" = there is none. A shared subject is
// renamed once no peer wants its present key.
func (d *Directory) keeper(key string) string {
	for _, c := range d.peers.claims[key] {
		if d.ids[key] == "" || c.wanted == key {
			return c.feed
		}
	}
	return ""
}

// adoptShared gives a new ID the subject of a peer, if both describe the same thing.
func (d *Directory) adoptShared(id, name string) {
	for _, key := range []string{d.peers.waiting[d.wanted[id]], d.wanted[id]} {
		if d.keys[id] == "" && d.ids[key] == "" && d.peers.share(key, name) {
			d.bind(id, key)
		}
	}
}
