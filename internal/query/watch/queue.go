package watch

import "slices"

// The kinds of jobs.
const (
	firstPages = iota
	laterPages
	expensivePages // later pages that the pacer may postpone
	jobKinds
)

// jobList is a queue in which the kinds of jobs take turns, so that no kind waits for all jobs of
// another.
type jobList struct {
	kinds [jobKinds][]*job
	turn  int
}

func (j *jobList) push(next *job) { j.kinds[next.queuedAs] = append(j.kinds[next.queuedAs], next) }

func (j *jobList) empty() bool {
	return len(j.kinds[firstPages])+len(j.kinds[laterPages])+len(j.kinds[expensivePages]) == 0
}

// pop returns nil if the list is empty.
func (j *jobList) pop() (next *job) {
	for range j.kinds {
		j.turn = (j.turn + 1) % len(j.kinds)
		if list := j.kinds[j.turn]; len(list) > 0 {
			next, list[0], j.kinds[j.turn] = list[0], nil, list[1:]
			return next
		}
	}
	return nil
}

// remove reports whether the list had a job.
func (j *jobList) remove(old *job) bool {
	at := slices.Index(j.kinds[old.queuedAs], old)
	if at >= 0 {
		j.kinds[old.queuedAs] = slices.Delete(j.kinds[old.queuedAs], at, at+1)
	}
	return at >= 0
}

// fairQueue orders the jobs of an Evaluator, whose mutex guards it. An end user has one job that is
// ready or running, and a second while a job is long, so that a slow watch does not stop the user's
// other watches. Further jobs wait in the user's backlog, where they delay nobody else.
type fairQueue struct {
	ready  jobList
	owners map[string]*owner
}

// owner is an end user with the feeds that nobody else watches.
type owner struct {
	name          string
	feeds, listed int // listed counts the subjects of their lists
	active, long  int // jobs that are ready or running, and those of them that are long
	backlog       jobList
}

// listClasses are bounds of owner.listed. Owners of different classes share no batch, since a batch
// takes as long as all its lists together.
var listClasses = []int{64, 512, 4096}

// class returns a position in listClasses. The owner may be nil.
func (o *owner) class() (class int) {
	if o != nil {
		class, _ = slices.BinarySearch(listClasses, o.listed)
	}
	return class
}

// adopt gives a new feed its owner, if it has an end user.
func (f *fairQueue) adopt(feed *followed) {
	name := feed.EndUser()
	if name == "" {
		return
	}
	if f.owners[name] == nil {
		f.owners[name] = &owner{name: name}
	}
	o := f.owners[name]
	feed.owner, o.feeds, o.listed = o, o.feeds+1, o.listed+len(feed.subjects)
}

// disown takes a feed from its owner, because it has ended or others watch it too. Its job leaves
// the backlog, unless only other feeds of the owner still need the job.
func (f *fairQueue) disown(feed *followed) {
	o, j := feed.owner, feed.job
	if o == nil {
		return
	}
	feed.owner, o.feeds, o.listed = nil, o.feeds-1, o.listed-len(feed.subjects)
	switch {
	case j == nil || j.owner != o:
	case !slices.ContainsFunc(j.feeds, (*followed).live):
		o.backlog.remove(j)
	case feed.live() && o.backlog.remove(j):
		f.push(j)
	}
	f.advance(o)
}

// push queues a job. It has an owner if all its feeds have the same owner.
func (f *fairQueue) push(j *job) {
	if j.owner = commonOwner(j.feeds); j.owner == nil {
		f.ready.push(j)
		return
	}
	j.owner.backlog.push(j)
	f.advance(j.owner)
}

func commonOwner(feeds []*followed) (o *owner) {
	for _, f := range feeds {
		if !f.live() {
			continue
		}
		if f.owner == nil || o != nil && f.owner != o {
			return nil
		}
		o = f.owner
	}
	return o
}

// markLong notes that a running job has become long.
func (f *fairQueue) markLong(j *job) {
	if o := j.owner; o != nil {
		j.long, o.long = true, o.long+1
		f.advance(o)
	}
}

// done must follow each job that was taken from ready.
func (f *fairQueue) done(j *job) {
	if o := j.owner; o != nil {
		if o.active--; j.long {
			o.long--
		}
		f.advance(o)
	}
}

// advance makes the next jobs of an owner ready, and forgets an owner who has nothing left.
func (f *fairQueue) advance(o *owner) {
	for ; o.active <= min(o.long, 1); o.active++ {
		j := o.backlog.pop()
		if j == nil {
			break
		}
		f.ready.push(j)
	}
	if o.feeds+o.active == 0 {
		delete(f.owners, o.name)
	}
}
