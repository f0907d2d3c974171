package localcluster

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"
)

// Errors of the package. They are returned wrapped, with the member or port concerned.
var (
	// ErrOptions: the options are wrong.
	ErrOptions = errors.New("invalid options")
	// ErrPortBusy: another process listens at a port of a member.
	ErrPortBusy = errors.New("the port is in use")
	// ErrNotReady: a member ended, or did not answer in time.
	ErrNotReady = errors.New("not ready")
	// ErrLost: etcd remembers a cluster of which no node has the data.
	ErrLost = errors.New("etcd remembers a cluster, but no node has its data")
	// ErrNotRunning: a member that is needed does not run.
	ErrNotRunning = errors.New("not running")
	// ErrStillRunning: a process could not be ended.
	ErrStillRunning = errors.New("still running")
)

// Bounds and defaults of Options.
const (
	DefaultNodes = 3
	MaxNodes     = 9
	DefaultWait  = 60 * time.Second

	MaxShards      = 16
	DefaultReaders = 2
	MaxReaders     = 3
)

// Options describe a cluster and how it is run. The zero value of all but Program works.
type Options struct {
	// Dir is the directory of the cluster. Default: the working directory.
	Dir string
	// Nodes is the number of nodes that Up starts: 1 to MaxNodes. Default DefaultNodes.
	Nodes int
	// Shards, from 1 to MaxShards, runs the cluster on JetStream, with a gateway and Readers nodes
	// for each shard instead of Nodes. Default: as the directory records, or the built-in log.
	Shards int
	// Readers is from 1 to MaxReaders. Default: as the directory records, or DefaultReaders.
	Readers int
	// Gateway makes Up start a gateway too.
	Gateway bool
	// Market makes Up load the generated market into a cluster without reports.
	Market bool
	// Wait bounds the time until a member answers. Default DefaultWait.
	Wait time.Duration
	// Program is the path of the kamaitachi binary that members run. Required.
	Program string
	// Env is the environment of the members, as os.Environ returns it. Default: that of this
	// process.
	Env []string
	// Out receives one line for each action. Default: none.
	Out io.Writer
	// UntilInputEnds is the standard input of every member; members end when it ends. Default:
	// members run until Down.
	UntilInputEnds *os.File
}

// Validate checks the options.
func (o *Options) Validate() error {
	switch {
	case o.Nodes < 0 || o.Nodes > MaxNodes:
		return fmt.Errorf("%w: nodes is %d, expected 1 to %d", ErrOptions, o.Nodes, MaxNodes)
	case o.Shards < 0 || o.Shards > MaxShards:
		return fmt.Errorf("%w: shards is %d, expected 1 to %d", ErrOptions, o.Shards, MaxShards)
	case o.Readers < 0 || o.Readers > MaxReaders:
		return fmt.Errorf("%w: readers is %d, expected 1 to %d", ErrOptions, o.Readers, MaxReaders)
	case o.Wait < 0:
		return fmt.Errorf("%w: wait is %s, expected a positive duration", ErrOptions, o.Wait)
	case o.Program == "":
		return fmt.Errorf("%w: Program is required", ErrOptions)
	}
	return nil
}

// Cluster is the cluster that belongs to a directory.
type Cluster struct {
	o       Options
	dir     string    // absolute, without symbolic links
	started []*member // by this call, in order
	etcd    *member
	nodes   []*member // the first master is the first
	gateway *member

	nats     *member // nil = the cluster has the built-in log
	natsPort int     // the first one, once locateNATS has run
}

// Open returns the cluster of a directory. It starts nothing and writes nothing.
func Open(o Options) (*Cluster, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	o.Nodes = cmp.Or(o.Nodes, DefaultNodes)
	o.Wait = cmp.Or(o.Wait, DefaultWait)
	if o.Env == nil {
		o.Env = os.Environ()
	}
	if o.Out == nil {
		o.Out = io.Discard
	}
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, err
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return nil, err
	}
	c := &Cluster{o: o, dir: dir}
	c.etcd = c.newMember("etcd")
	c.gateway = c.newMember("gateway")
	if err := c.readLayout(); err != nil {
		return nil, err
	}
	if c.o.Shards > 0 {
		c.addShards()
		return c, nil
	}
	for i := range MaxNodes {
		c.nodes = append(c.nodes, c.newMember(nodeName(i)))
	}
	return c, nil
}

// say prints a line about the cluster.
func (c *Cluster) say(format string, args ...any) {
	fmt.Fprintf(c.o.Out, "cluster: "+format+"\n", args...)
}

// path returns a path below the cluster's directory.
func (c *Cluster) path(parts ...string) string {
	return filepath.Join(append([]string{c.dir}, parts...)...)
}

// resolve returns a path of a member's configuration as this process must open it: members run in
// the cluster's directory. An empty path stays empty.
func (c *Cluster) resolve(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return c.path(path)
}
