package conf

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The values of Cluster.Driver.
const (
	LogRaft      = "raft"
	LogJetStream = "jetstream"
)

func (c *Cluster) shardKeys() []Key {
	return []Key{
		{Name: "log", Default: LogRaft, Doc: "The log that orders writes: the built-in one, or a stream of NATS (`[jetstream]`). On " +
			"JetStream every node accepts writes, the modes `master` and `slave` are the same, and `bootstrap`, `expect`, `voter`, " +
			"`replication_port`, `peers`, `compare_every` and the snapshot and trailing keys have no effect.",
			setting: choiceSetting[string]{&c.Driver, []string{LogRaft, LogJetStream}}},
		{Name: "shards", Default: "1", Doc: "Number of shards over which split tables are divided; the same on every node. More than " +
			"one requires `log = jetstream`. Changing it takes a backup and a restore.",
			setting: countSetting{&c.Shards, 1, protocol.MaxShards}},
		{Name: "shard", Default: "0", Doc: "The shard that this node holds, numbered from 0.",
			setting: countSetting{&c.Shard, 0, protocol.MaxShards - 1}},
	}
}

// OnJetStream reports whether the program is a node whose log is a stream of NATS.
func (c *Config) OnJetStream() bool {
	return c.Server.Mode.replicated() && c.Cluster.Driver == LogJetStream
}

// validateLog checks the keys of other sections that depend on the choice of the log.
func (c *Config) validateLog() error {
	s := &c.Server
	switch {
	case s.Mode == Gateway:
	case s.Mode == Standalone && c.Cluster.Driver == LogJetStream:
		return conflict("cluster", "log", c.Cluster.Driver, "a standalone node has no shared log; set server.mode = master")
	case c.OnJetStream():
	case s.Mode.replicated() && !s.ReplicationPort.On():
		return s.errorAt("replication_port", "off", "%w: a %s needs it; expected a port", ErrConflict, s.Mode)
	case c.Cluster.Shards > 1:
		return conflict("cluster", "shards", fmt.Sprint(c.Cluster.Shards), "more than one shard requires log = jetstream")
	case c.Checkpoint.Location != "":
		return conflict("checkpoint", "location", credentials.RedactURL(c.Checkpoint.Location), "checkpoints require cluster.log = jetstream")
	}
	return nil
}

func conflict(section, key, value, why string) error {
	return &Error{Section: section, Key: key, Value: value, NoValue: value == "", Err: fmt.Errorf("%w: %s", ErrConflict, why)}
}

// JetStream is [jetstream].
type JetStream struct {
	Servers     []string // URLs
	Stream      string   // "" = derived from the cluster's name: Config.StreamName
	Replicas    int
	AllowUnsafe bool
	Timeout     time.Duration

	CAFile, CertFile, KeyFile string // of TLS; "" = none

	User                   string // "" = none
	Password, PasswordFile string // one of them if User is set
	CredentialsFile        string // instead of User; "" = none
	Token, TokenFile       string // one of them, instead of User; "" = none

	Domain   string // "" = that of the connected server
	MaxBytes int64  // 0 = the stream's limit is left as it is
}

// safeReplicas is the smallest number of replicas that survives the loss of a server.
const safeReplicas = 3

// minStreamBytes is the smallest limit of a stream.
const minStreamBytes = 1 << 20

func (j *JetStream) keys() []Key {
	return []Key{
		{Name: "servers", Default: "nats://127.0.0.1:4222", Doc: "The NATS servers; `tls://` requires TLS. Configure them with " +
			"`max_payload: 8MB` and, under `jetstream`, `sync_interval: always`: without it, a power failure loses acknowledged " +
			"writes, and nodes cannot check it.",
			setting: serversSetting{wordsSetting{p: &j.Servers}}},
		{Name: "stream", Default: "", Doc: "Name of the stream, which the first node creates. Empty = `KAMAITACHI_` and `cluster.name`.",
			setting: textSetting{&j.Stream, false, "a name"}},
		{Name: "domain", Default: "", Doc: "JetStream domain of the stream, if `servers` are leaf nodes outside it. The node then " +
			"publishes its requests to `$JS.DOMAIN.API.>`. Empty = that of the servers.",
			setting: textSetting{&j.Domain, false, "a name"}},
		{Name: "max_bytes", Default: "0", Doc: "Maximum size of the stream, at least 1MiB; the same on every node. Set it below " +
			"`max_file_store` of the servers, so that [a full stream](../operate/shards.md#a-full-stream) recovers by itself. 0 = a new " +
			"stream has no limit, and an existing one keeps its own.",
			setting: sizeSetting{&j.MaxBytes, 0, 1 << 50}},
		{Name: "replicas", Default: "3", Doc: "Number of servers that store a new stream. Fewer than three requires `allow_unsafe`.",
			setting: countSetting{&j.Replicas, 1, 5}},
		{Name: "allow_unsafe", Default: "false", Doc: "For a trial: accept fewer than three replicas, memory storage, asynchronous " +
			"persistence, a small `max_payload` and servers older than 2.11. Settings that discard records are never accepted.",
			setting: boolSetting{&j.AllowUnsafe}},
		{Name: "timeout", Default: "5s", Doc: "How long a write or a linearizable read waits for JetStream.",
			setting: timeSetting{&j.Timeout, "s", 100 * time.Millisecond, time.Minute}},
		{Name: "ca_file", Default: "", Doc: "CA certificates (PEM) used to verify the servers. Setting this or `cert_file` requires TLS.",
			setting: textSetting{&j.CAFile, false, "a file"}},
		{Name: "cert_file", Default: "", Doc: "Client certificate (PEM) presented to the servers. It is reloaded for each connection.",
			setting: textSetting{&j.CertFile, false, "a file"}},
		{Name: "key_file", Default: "", Doc: "Private key (PEM) of `cert_file`.", setting: textSetting{&j.KeyFile, false, "a file"}},
		{Name: "user", Default: "", Doc: "NATS user. It must be able to publish to `$JS.API.>` and `kamaitachi.>`, and to subscribe to " +
			"`_INBOX.>` and `kamaitachi.>`. Empty = none.",
			setting: textSetting{&j.User, false, "a name"}},
		{Name: "password", Default: "", Secret: true, Doc: "Password of `user`. Do not pass it with `-set`: other users can see a command line.",
			setting: textSetting{&j.Password, false, "a password"}},
		{Name: "password_file", Default: "", Doc: "File with the password of `user`, instead of `password`. It must not be " +
			"world-readable, and is read at startup.",
			setting: textSetting{&j.PasswordFile, false, "a file"}},
		{Name: "credentials_file", Default: "", Doc: "NATS credentials file (a JWT and a seed), instead of `user`. It is reloaded for " +
			"each connection.",
			setting: textSetting{&j.CredentialsFile, false, "a file"}},
		{Name: "token", Default: "", Secret: true, Doc: "NATS token, instead of `user`. Do not pass it with `-set`: other users can see " +
			"a command line.",
			setting: textSetting{&j.Token, false, "a token"}},
		{Name: "token_file", Default: "", Doc: "File with the NATS token, instead of `token`. It must not be world-readable, and is " +
			"read at startup.",
			setting: textSetting{&j.TokenFile, false, "a file"}},
	}
}

// Encrypted reports whether the node has certificates for NATS.
func (j *JetStream) Encrypted() bool { return j.CAFile != "" || j.CertFile != "" }

// maxStreamName is the maximum length of the name of a stream, in bytes.
const maxStreamName = 200

var notInStreamName = regexp.MustCompile(`[^A-Za-z0-9_-]`)

// StreamName returns the name of the cluster's stream.
func (c *Config) StreamName() string {
	if c.JetStream.Stream != "" {
		return c.JetStream.Stream
	}
	name := "KAMAITACHI_" + notInStreamName.ReplaceAllStringFunc(c.Cluster.Name, func(s string) string { return fmt.Sprintf("_%x", s) })
	return name[:min(len(name), maxStreamName)]
}

// Validate checks every value, and that credentials are complete and of one kind.
func (j *JetStream) Validate() error {
	if err := checkBounds("jetstream", j.keys()); err != nil {
		return err
	}
	switch {
	case len(j.Stream) > maxStreamName || notInStreamName.MatchString(j.Stream):
		return &Error{Section: "jetstream", Key: "stream", Value: j.Stream,
			Err: fmt.Errorf("%w: expected up to %d ASCII letters, digits, hyphens and underscores", ErrBadValue, maxStreamName)}
	case strings.ContainsAny(j.Domain, " \t.*>"):
		return &Error{Section: "jetstream", Key: "domain", Value: j.Domain,
			Err: fmt.Errorf("%w: expected a name without spaces, dots and wildcards", ErrBadValue)}
	case 0 < j.MaxBytes && j.MaxBytes < minStreamBytes:
		return &Error{Section: "jetstream", Key: "max_bytes", Value: formatSize(j.MaxBytes),
			Err: fmt.Errorf("%w: expected 0, or at least %s", ErrBadValue, formatSize(minStreamBytes))}
	case j.Token != "" && j.TokenFile != "":
		return conflict("jetstream", "token", "", "token_file is also set; set only one of them")
	case j.TokenFile != "" && j.User+j.CredentialsFile != "":
		return conflict("jetstream", "token_file", j.TokenFile, "user or credentials_file is also set; set only one kind of credentials")
	case j.Token != "" && j.User+j.CredentialsFile != "":
		return conflict("jetstream", "token", "", "user or credentials_file is also set; set only one kind of credentials")
	case j.Replicas < safeReplicas && !j.AllowUnsafe:
		return conflict("jetstream", "replicas", fmt.Sprint(j.Replicas), "fewer than three replicas do not survive the loss of a server; "+
			"for a trial, set allow_unsafe = true")
	case (j.CertFile == "") != (j.KeyFile == ""):
		return conflict("jetstream", "key_file", j.KeyFile, "cert_file and key_file must be set together")
	case j.User != "" && j.CredentialsFile != "":
		return conflict("jetstream", "credentials_file", j.CredentialsFile, "user is also set; set only one of them")
	}
	return login{"jetstream", "user", "password"}.validate(j.User, j.Password, j.PasswordFile)
}

// login names the keys of a user and its secret, which may instead be in the file of the key
// secret_file.
type login struct{ section, user, secret string }

// validate checks that a user has exactly one secret, and that a secret has a user.
func (l login) validate(user, secret, file string) error {
	switch {
	case secret != "" && file != "":
		return conflict(l.section, l.secret, "", l.secret+"_file is also set; set only one of them")
	case user == "" && secret != "":
		return conflict(l.section, l.secret, "", l.user+" is not set")
	case user == "" && file != "":
		return conflict(l.section, l.secret+"_file", "", l.user+" is not set")
	case user != "" && secret == "" && file == "":
		return conflict(l.section, l.user, "", fmt.Sprintf("no %[1]s is set; set %[1]s or %[1]s_file", l.secret))
	}
	return nil
}

// serversSetting is a list of URLs of NATS servers.
type serversSetting struct{ wordsSetting }

func (s serversSetting) expect() string {
	return "one or more nats://host:port or tls://host:port, comma-separated: credentials have their own keys"
}

func (s serversSetting) valid() bool {
	return len(*s.p) > 0 && !slices.ContainsFunc(*s.p, func(server string) bool {
		scheme, address, _ := strings.Cut(server, "://")
		return scheme != "nats" && scheme != "tls" || strings.ContainsAny(address, "@?") || !isAddr(address)
	})
}

// Checkpoint is [checkpoint].
type Checkpoint struct {
	Location string // s3://BUCKET/PREFIX or a directory; "" = there are no checkpoints
	Every    time.Duration
	Keep     int

	Endpoint string // a URL; "" = Amazon S3
	Region   string
	CAFile   string

	AccessKey                string
	SecretKey, SecretKeyFile string // one of them if AccessKey is set

	VirtualHost bool

	SessionToken, SessionTokenFile string // one of them if AccessKey is temporary
}

func (c *Checkpoint) keys() []Key {
	return []Key{
		{Name: "location", Default: "", Doc: "Where checkpoints are stored: `s3://BUCKET/PREFIX`, or a directory that all nodes " +
			"share. Empty = none: the log is never trimmed, a new node replays all of it, and backups cannot be restored.",
			setting: urlSetting{textSetting{&c.Location, false, "a URL or a directory"}}},
		{Name: "every", Default: "10m", Doc: "Time between the checkpoints of a shard, while the log grows. They come sooner as " +
			"the stream fills.",
			setting: timeSetting{&c.Every, "s", 100 * time.Millisecond, 7 * 24 * time.Hour}},
		{Name: "keep", Default: "2", Doc: "Number of checkpoints retained for each shard.",
			setting: countSetting{&c.Keep, 2, 1000}},
		{Name: "endpoint", Default: "", Doc: "URL of the S3 server; it is unencrypted only with `http://`. Empty = Amazon S3.",
			setting: urlSetting{textSetting{&c.Endpoint, false, "a URL"}}},
		{Name: "region", Default: "", Doc: "Region of the bucket. Empty = the one that an Amazon `endpoint` or the server " +
			"names, or else `us-east-1`.",
			setting: textSetting{&c.Region, false, "a name"}},
		{Name: "virtual_host", Default: "false", Doc: "Address the bucket as `BUCKET.HOST` instead of `HOST/BUCKET`. For Amazon, Google " +
			"and Aliyun this is automatic.",
			setting: boolSetting{&c.VirtualHost}},
		{Name: "ca_file", Default: "", Doc: "CA certificates (PEM) used to verify the S3 server. Empty = the system's trusted CAs.",
			setting: textSetting{&c.CAFile, false, "a file"}},
		{Name: "access_key", Default: "", Doc: "Access key ID for S3. Empty = anonymous.", setting: textSetting{&c.AccessKey, false, "a name"}},
		{Name: "secret_key", Default: "", Secret: true, Doc: "Secret of `access_key`. Do not pass it with `-set`: other users can see " +
			"a command line.",
			setting: textSetting{&c.SecretKey, false, "a password"}},
		{Name: "secret_key_file", Default: "", Doc: "File with the secret of `access_key`, instead of `secret_key`. It must not be " +
			"world-readable.",
			setting: textSetting{&c.SecretKeyFile, false, "a file"}},
		{Name: "session_token", Default: "", Secret: true, Doc: "Session token of a temporary `access_key`. Empty = " +
			"[`AWS_SESSION_TOKEN`](../operate/backup.md#temporary-credentials), if it is set.",
			setting: textSetting{&c.SessionToken, false, "a token"}},
		{Name: "session_token_file", Default: "", Doc: "File with the session token, instead of `session_token`. It must not be " +
			"world-readable.",
			setting: textSetting{&c.SessionTokenFile, false, "a file"}},
	}
}

// Validate checks every value, the forms of the URLs, and that the credentials are complete.
func (c *Checkpoint) Validate() error {
	if err := checkBounds("checkpoint", c.keys()); err != nil {
		return err
	}
	invalid := func(key, value, expected string) error {
		return &Error{Section: "checkpoint", Key: key, Value: credentials.RedactURL(value),
			Err: fmt.Errorf("%w: expected %s, without credentials", ErrBadValue, expected)}
	}
	switch {
	case strings.Contains(c.Location, "://") && !isURL(c.Location, "s3"):
		return invalid("location", c.Location, "s3://BUCKET/PREFIX or a directory")
	case c.Endpoint != "" && !isURL(c.Endpoint, "http", "https"):
		return invalid("endpoint", c.Endpoint, "https://HOST or http://HOST")
	case c.SessionToken != "" || c.SessionTokenFile != "":
		session := login{"checkpoint", "access_key", "session_token"}
		if err := session.validate(c.AccessKey, c.SessionToken, c.SessionTokenFile); err != nil {
			return err
		}
	}
	return login{"checkpoint", "access_key", "secret_key"}.validate(c.AccessKey, c.SecretKey, c.SecretKeyFile)
}

// isURL reports whether text has one of the schemes and a host, and neither a user nor a query.
func isURL(text string, schemes ...string) bool {
	u, err := url.Parse(text)
	return err == nil && slices.Contains(schemes, u.Scheme) && u.Host != "" && u.User == nil && u.RawQuery == ""
}
