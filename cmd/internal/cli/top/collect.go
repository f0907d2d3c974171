package top

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxRequestsBytes bounds the answer of GET /api/v2/requests.
const maxRequestsBytes = 16 << 20

// sample is what a cluster says of itself at one moment.
type sample struct {
	at    time.Time
	view  *clusterview.View
	nodes []node
	slow  []request // requests that took long or had a large reply lately, on all nodes

	long     []protocol.LongQuery
	unlisted error // why some of them may be missing
}

// node is what one node says.
type node struct {
	clusterview.Node
	stats   map[string]float64
	metrics *metric.Sample // nil = it does not give them; why says the reason
	why     string
}

// request is what GET /api/v2/requests says of one.
type request struct {
	Node      string `json:"node"`
	Operation string `json:"operation"`
	Query     string `json:"query"`
	User      string `json:"user"`
	Last      int64  `json:"last_ms"`
	Times     int    `json:"times"`
	Took      int64  `json:"took_us"`
}

// up reports whether the node answered.
func (n *node) up() bool { return n.stats != nil }

// collector takes samples of a cluster. Connections are kept for the next one.
type collector struct {
	asker  *clusterview.Asker
	first  *clusterview.View // the last view of a cluster that answered, with what etcd said
	webs   map[string]*web
	token  string
	denied error // of the last request for long queries
}

// web asks the HTTP port of a node.
type web struct {
	http.Client
	url string // of the port
}

func newCollector(a *clusterview.Asker) *collector {
	a.Keep = true
	c := &collector{asker: a, webs: map[string]*web{}}
	c.token, _ = credentials.Find(a.Token, a.Addresses)
	return c
}

func (c *collector) close() {
	c.asker.Close()
	for _, w := range c.webs {
		w.CloseIdleConnections()
	}
}

// take asks all nodes.
func (c *collector) take(ctx context.Context) (*sample, error) {
	v, err := c.asker.View(ctx)
	if err != nil {
		return nil, err
	}
	c.complete(v)
	s := &sample{at: time.Now(), view: v, nodes: make([]node, len(v.Nodes))}
	var asking sync.WaitGroup
	for i := range v.Nodes {
		n := &s.nodes[i]
		if n.Node = v.Nodes[i]; n.Figures == nil {
			continue
		}
		n.stats = map[string]float64{}
		for _, f := range n.Figures {
			if n.stats[f.Name] = f.Number; f.Name == "http" && n.HTTP == "" {
				n.HTTP = beside(n.Native, f.Text)
			}
		}
		if n.HTTP == "" {
			n.why = "its HTTP port is disabled"
			continue
		}
		w, err := c.web(n.HTTP)
		if err != nil {
			return nil, err
		}
		asking.Go(func() { c.times(ctx, w, n) })
	}
	asking.Wait()
	c.requests(ctx, s)
	if !errors.Is(c.denied, protocol.ErrForbidden) { // each attempt would be a line of the audit log
		s.long, s.unlisted = c.asker.LongQueries(ctx, v)
		c.denied = s.unlisted
	}
	return s, ctx.Err()
}

// beside returns an address at the host of another, with the port of a third, which may be that of
// all interfaces.
func beside(native, listens string) string {
	_, port, err := net.SplitHostPort(listens)
	if err != nil {
		return ""
	}
	native = native[strings.LastIndexByte(native, '/')+1:]
	host, _, err := net.SplitHostPort(native[strings.LastIndexByte(native, '@')+1:])
	if err != nil {
		return ""
	}
	return net.JoinHostPort(host, port)
}

// complete adds to a view what etcd said of the cluster the first time: it is asked again only
// while no node answers, since the nodes name each other.
func (c *collector) complete(v *clusterview.View) {
	answers := slices.ContainsFunc(v.Nodes, func(n clusterview.Node) bool { return n.Figures != nil })
	if c.first != nil {
		v.Name = cmp.Or(v.Name, c.first.Name)
		for _, was := range c.first.Nodes {
			i := slices.IndexFunc(v.Nodes, func(n clusterview.Node) bool { return n.ID == was.ID })
			if i >= 0 {
				v.Nodes[i].Name, v.Nodes[i].HTTP = cmp.Or(v.Nodes[i].Name, was.Name), cmp.Or(v.Nodes[i].HTTP, was.HTTP)
			} else if !answers {
				was.State, was.Figures = clusterview.Unreachable, nil
				v.Nodes = append(v.Nodes, was)
			}
		}
	}
	if !answers {
		return
	}
	c.first = v
	if v.Etcd != nil {
		for _, n := range v.Nodes {
			if n.Native != "" {
				c.asker.Addresses = append(c.asker.Addresses, n.Native)
			}
		}
	}
}

// web returns a client for the HTTP port of a node, which speaks TLS if the native one does.
func (c *collector) web(addr string) (*web, error) {
	if w := c.webs[addr]; w != nil {
		return w, nil
	}
	transport, at := &http.Transport{}, "http://"+addr
	store, err := c.asker.Certificates()
	if err != nil {
		return nil, err
	}
	if store != nil {
		transport.TLSClientConfig, at = store.Client(addr), "https://"+addr
	}
	c.webs[addr] = &web{http.Client{Transport: transport, Timeout: c.asker.Timeout}, at}
	return c.webs[addr], nil
}

// requests asks the first node that answers for the slow requests of the whole cluster. Where the
// user may not see them there are none.
func (c *collector) requests(ctx context.Context, s *sample) {
	for i := range s.nodes {
		w := c.webs[s.nodes[i].HTTP]
		if w == nil || s.nodes[i].metrics == nil {
			continue
		}
		err := c.get(ctx, w, "/api/v2/requests", func(r io.Reader) error {
			answer := struct{ Data *[]request }{&s.slow}
			return json.NewDecoder(io.LimitReader(r, maxRequestsBytes)).Decode(&answer)
		})
		if err == nil {
			return
		}
	}
}

// times asks a node for the times of its requests.
func (c *collector) times(ctx context.Context, w *web, n *node) {
	err := c.get(ctx, w, "/metrics", func(r io.Reader) (err error) {
		n.metrics, err = metric.Read(r)
		return err
	})
	if err != nil {
		n.why = err.Error()
	}
}

// get reads the answer at a path of a node.
func (c *collector) get(ctx context.Context, w *web, path string, read func(io.Reader) error) error {
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, w.url+path, nil)
	if err != nil {
		return err
	}
	if name, password, ok := strings.Cut(c.token, ":"); ok {
		q.SetBasicAuth(name, password)
	} else if c.token != "" {
		q.Header.Set("Authorization", "Bearer "+c.token)
	}
	answer, err := w.Do(q)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s returned %s", path, answer.Status)
	}
	err = read(answer.Body)
	_, _ = io.Copy(io.Discard, io.LimitReader(answer.Body, 1<<20)) // so that the connection is used again
	return err
}
