package conf

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
)

// Etcd is [etcd].
type Etcd struct {
	Endpoints []string // host:port
	Prefix    string   // of all keys in etcd; begins with a slash
	TTL       time.Duration
	Timeout   time.Duration // of each call
	LastKnown string        // a file; "" = none

	CAFile, CertFile, KeyFile string // of TLS; "" = none

	User                   string // "" = none
	Password, PasswordFile string // one of them if User is set
}

func (e *Etcd) keys() []Key {
	return []Key{
		{Name: "endpoints", Default: "localhost:2379", Doc: "Comma-separated addresses of the etcd members.",
			setting: addrsSetting{p: &e.Endpoints}},
		{Name: "prefix", Default: "/kamaitachi", Doc: "Prefix of all keys that clusters store in etcd.",
			setting: textSetting{&e.Prefix, true, "a path"}},
		{Name: "ttl", Default: "10s", Doc: "A node that is silent for this long is removed from the list; whole seconds.",
			setting: timeSetting{&e.TTL, "s", time.Second, time.Hour}},
		{Name: "timeout", Default: "3s", Doc: "Timeout for connecting to etcd and for each request to it.",
			setting: timeSetting{&e.Timeout, "s", 100 * time.Millisecond, time.Minute}},
		{Name: "last_known", Default: "", Doc: "File with the last known list of nodes, used at startup if etcd is unavailable. It is " +
			"only a hint and may be deleted. Empty = none; a node on JetStream always keeps its peers in `data_dir`.",
			setting: textSetting{&e.LastKnown, false, "a file"}},
		{Name: "ca_file", Default: "", Doc: "CA certificates (PEM) used to verify etcd's certificate. Setting this or `cert_file` " +
			"enables TLS to etcd.",
			setting: textSetting{&e.CAFile, false, "a file"}},
		{Name: "cert_file", Default: "", Doc: "Client certificate (PEM) presented to etcd if it requires one. It is reloaded for " +
			"each connection.",
			setting: textSetting{&e.CertFile, false, "a file"}},
		{Name: "key_file", Default: "", Doc: "Private key (PEM) of `cert_file`.", setting: textSetting{&e.KeyFile, false, "a file"}},
		{Name: "user", Default: "", Doc: "User for an etcd with authentication enabled. It needs read and write access to the keys below `prefix`. Empty = none.",
			setting: textSetting{&e.User, false, "a name"}},
		{Name: "password", Default: "", Secret: true, Doc: "Password of `user`. Do not pass it with `-set`: other users can see a command line.",
			setting: textSetting{&e.Password, false, "a password"}},
		{Name: "password_file", Default: "", Doc: "File with the password of `user`, instead of `password`. It must not be world-readable, and is read again at each login.",
			setting: textSetting{&e.PasswordFile, false, "a file"}},
	}
}

// Encrypted reports whether etcd is spoken to over TLS.
func (e *Etcd) Encrypted() bool { return e.CAFile != "" || e.CertFile != "" }

// Validate checks every value, that the prefix is a path, and that the TTL is whole seconds.
func (e *Etcd) Validate() error {
	if err := checkBounds("etcd", e.keys()); err != nil {
		return err
	}
	if !strings.HasPrefix(e.Prefix, "/") || strings.HasSuffix(e.Prefix, "/") {
		return &Error{Section: "etcd", Key: "prefix", Value: e.Prefix,
			Err: fmt.Errorf("%w: expected a path that begins with a slash and does not end with one", ErrBadValue)}
	}
	if (e.CertFile == "") != (e.KeyFile == "") {
		return &Error{Section: "etcd", Key: "key_file", Value: e.KeyFile, Err: fmt.Errorf("%w: cert_file and key_file must be "+
			"set together", ErrConflict)}
	}
	if e.TTL%time.Second != 0 {
		return &Error{Section: "etcd", Key: "ttl", Value: formatTime(e.TTL),
			Err: fmt.Errorf("%w: expected whole seconds", ErrBadValue)}
	}
	return login{"etcd", "user", "password"}.validate(e.User, e.Password, e.PasswordFile)
}

// Cluster is [cluster].
type Cluster struct {
	Name  string   // one part of a path
	ID    string   // hexadecimal digits; "" = the cluster that was founded under Name
	Peers []string // host:port of replication ports of other nodes
	Zone  string   // "" = none
	Log   ClusterLog

	Discovery string // DiscoveryEtcd or DiscoveryFixed

	Driver        string // the key log: LogRaft or LogJetStream
	Shards, Shard int

	CompareEvery time.Duration // 0 = never

	SecretFile string // "" = beside the data directory: Config.SecretFile

	HoldRelease string // "" = none
}

// ClusterLog says when a node replaces its log by a snapshot, and how much of the log it keeps.
type ClusterLog struct {
	SnapshotBytes   int64
	SnapshotEntries int
	TrailingBytes   int64
	TrailingEntries int
}

// maxEntries is the greatest value of a limit on log entries.
const maxEntries = 1 << 30

// ClusterIDDigits is the length of a cluster id, in hexadecimal digits.
const ClusterIDDigits = 32

func (c *Cluster) keys() []Key {
	return slices.Concat(c.placeKeys(), c.shardKeys(), c.secretKeys(), c.Log.keys(), []Key{
		{Name: "compare_every", Default: "30s", Doc: "How often the master compares 4 MiB of rows across all nodes, at the same index. " +
			"A node that differs from the majority serves no queries until it has copied another node's data; `0` = never.",
			setting: timeSetting{&c.CompareEvery, "s", 0, 24 * time.Hour}},
		{Name: "hold_release", Default: "", Doc: "The previous release, `" + string(upgradehold.Previous) + "`, if the node must be able to return to it. The node " +
			"[blocks the first write](../operate/upgrading.md#holding-an-upgrade) that would rule this out, also standalone. Empty = none.",
			setting: textSetting{&c.HoldRelease, false, "a release"}},
	})
}

func (c *Cluster) secretKeys() []Key {
	return []Key{
		{Name: "secret_file", Default: "", Doc: "File with the shared secret that nodes use to authenticate each other: at least 32 " +
			"bytes, readable only by its owner. Empty = `cluster.secret` next to `server.data_dir`. On loopback, the first " +
			"node creates it.",
			setting: textSetting{&c.SecretFile, false, "a file"}},
	}
}

func (c *ClusterLog) keys() []Key {
	return []Key{
		{Name: "snapshot_bytes", Default: "256MiB", Doc: "Size of the log that triggers a snapshot; at least the size of the previous snapshot.",
			setting: sizeSetting{&c.SnapshotBytes, 1 << 10, 1 << 40}},
		{Name: "snapshot_entries", Default: "65536", Doc: "Number of log entries that triggers a snapshot.",
			setting: countSetting{&c.SnapshotEntries, 1, maxEntries}},
		{Name: "trailing_bytes", Default: "1GiB", Doc: "Size of the log retained after a snapshot so that lagging nodes can catch up; a " +
			"node that needs more copies a snapshot. The smaller of this and `trailing_entries` applies.",
			setting: sizeSetting{&c.TrailingBytes, 1 << 10, 1 << 40}},
		{Name: "trailing_entries", Default: "16384", Doc: "Number of log entries retained after a snapshot.",
			setting: countSetting{&c.TrailingEntries, 1, maxEntries}},
	}
}

// placeKeys describes the keys that identify the cluster.
func (c *Cluster) placeKeys() []Key {
	return []Key{
		{Name: "name", Default: "main", Doc: "Name of the cluster; all nodes and gateways of a cluster use the same name. Two clusters " +
			"on one etcd need different names.",
			setting: textSetting{&c.Name, true, "a name"}},
		{Name: "id", Default: "", Doc: "ID of the cluster that a new node joins. Empty = the one registered in etcd under the name. A " +
			"node with data uses its stored ID.",
			setting: textSetting{&c.ID, false, "32 hexadecimal digits, or empty"}},
		{Name: "discovery", Default: DiscoveryEtcd, Doc: "How nodes, gateways and commands find the nodes: in etcd, or among `peers`. " +
			"A [fixed cluster](../operate/cluster.md#fixed-peers) ignores `[etcd]` and `server.bootstrap`.",
			setting: choiceSetting[string]{&c.Discovery, []string{DiscoveryEtcd, DiscoveryFixed}}},
		{Name: "peers", Default: "", Doc: "Comma-separated replication addresses of nodes that a new node contacts to join, in addition " +
			"to those in etcd. With `discovery = fixed`: those of all nodes, including this one.",
			setting: addrsSetting{p: &c.Peers, none: true}},
		{Name: "zone", Default: "", Doc: "Location of the program, shown in lists of nodes; informational only. Empty = unknown.",
			setting: textSetting{&c.Zone, false, "a name"}},
	}
}

// Validate checks every value, the form of name and id, and that the shard exists.
func (c *Cluster) Validate() error {
	checked := *c
	checked.Discovery = cmp.Or(c.Discovery, DiscoveryEtcd) // a program may fill the struct itself
	if err := checkBounds("cluster", checked.keys()); err != nil {
		return err
	}
	if len(c.Name) > maxClusterName || strings.ContainsAny(c.Name, "/ ") {
		return &Error{Section: "cluster", Key: "name", Value: c.Name,
			Err: fmt.Errorf("%w: expected up to %d bytes without slashes or spaces", ErrBadValue, maxClusterName)}
	}
	if c.ID != "" && (len(c.ID) != ClusterIDDigits || strings.Trim(c.ID, "0123456789abcdef") != "") {
		return &Error{Section: "cluster", Key: "id", Value: c.ID,
			Err: fmt.Errorf("%w: expected %d lowercase hexadecimal digits", ErrBadValue, ClusterIDDigits)}
	}
	if err := upgradehold.Release(c.HoldRelease).Validate(); err != nil {
		return &Error{Section: "cluster", Key: "hold_release", Value: c.HoldRelease, Err: fmt.Errorf("%w: %w", ErrBadValue, err)}
	}
	if c.Shard >= c.Shards {
		return conflict("cluster", "shard", fmt.Sprint(c.Shard), fmt.Sprintf("shards is %d; expected 0 to %d", c.Shards, c.Shards-1))
	}
	return nil
}

// SecretFile returns the path of the file with the secret of the cluster.
func (c *Config) SecretFile() string {
	if c.Cluster.SecretFile != "" {
		return c.Cluster.SecretFile
	}
	return filepath.Join(filepath.Dir(filepath.Clean(c.Server.DataDir)), "cluster.secret")
}

// maxClusterName bounds the name, which is a part of keys in etcd, in bytes.
const maxClusterName = 255
