package replicalag

import (
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
)

// A replica that has lost its primary may lack any change since its last contact. Most servers do
// not report that time, or forget it with their connection. So the feed narrows it down from one
// reading to the next.

// contact is what the readings so far prove about the last message on a link.
type contact struct {
	link             source.Link // at the last reading
	earliest, latest time.Time   // the message arrived between these times
}

// contacts follows the links of a replica.
type contacts struct {
	byName map[string]contact
	began  time.Time // when the last reading began
}

// note adds a reading that began at some time. It returns the lost link with the oldest contact;
// nil if no link is lost. stored is the loss that an earlier session has seen, and unobserved is
// the time for which no session may have seen the replica.
func (c *contacts) note(links []source.Link, began time.Time, stored record.Outage, unobserved time.Duration) (lost *contact) {
	all := map[string]contact{}
	for _, link := range links {
		one, known := c.byName[link.Name]
		switch {
		case !known:
			one = firstContact(link, began, stored, unobserved)
		case one.link.Down && link.Down: // a restart may reset the counters
		case one.link.Down || one.link.Progress != link.Progress:
			one.earliest, one.latest = c.began, time.Now()
		}
		one.link = link
		if limit := silenceLimit(link); limit > 0 && began.Add(-limit).After(one.earliest) {
			one.earliest = began.Add(-limit)
		}
		all[link.Name] = one
		overdue := link.Heartbeat > 0 && began.Sub(one.latest) > link.Heartbeat+source.HeartbeatGrace
		if (link.Down || overdue) && (lost == nil || one.earliest.Before(lost.earliest)) {
			lost = &one
		}
	}
	c.byName, c.began = all, began
	return lost
}

// firstContact judges a link by a single reading.
func firstContact(link source.Link, began time.Time, stored record.Outage, unobserved time.Duration) contact {
	if stored.Since != 0 && (link.Down || link.Heartbeat > 0 && stored.Link == digestOf(link)) {
		return contact{earliest: time.Unix(stored.Since, 0), latest: time.Unix(stored.Since, 0)}
	}
	silence := silenceLimit(link)
	if silence == 0 {
		silence = unobserved + link.Timeout
	}
	return contact{earliest: began.Add(-silence), latest: time.Now()}
}

// silenceLimit returns the maximum age of a link's last message; 0 if the reading has no limit.
func silenceLimit(link source.Link) time.Duration {
	switch {
	case link.Down || link.Timeout == 0:
		return link.Silence
	case link.Silence == 0:
		return link.Timeout
	}
	return min(link.Silence, link.Timeout)
}

// outage returns a lost contact for the cursor.
func (c *contact) outage() record.Outage {
	return record.Outage{Since: c.earliest.Unix(), Link: digestOf(c.link)}
}

func digestOf(link source.Link) string {
	return pipeline.Digest(link.Name, link.Progress, strconv.FormatBool(link.Down))
}
