package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/noded"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/server/stream/checkpoint"
)

// s3Flags select the S3 server of backups and checkpoints, by the keys of [checkpoint].
type s3Flags struct {
	config  string
	set     []string
	streams Streams
	warned  bool // of anonymous requests
}

func (s *s3Flags) define(f *pflag.FlagSet, streams Streams) {
	s.streams = streams
	f.StringVar(&s.config, "config", "", "for s3://: a node's configuration `file`, whose [checkpoint] has the server and its credentials")
	f.StringArrayVar(&s.set, "set", nil, "for s3://: override a key: `section.key=value`; may be repeated")
}

// open returns the bucket at a location. It contacts no server.
func (s *s3Flags) open(location string) (checkpoint.Bucket, error) {
	load := func(set ...string) (*conf.Config, error) {
		return conf.Load(s.config, conf.LoadOptions{Env: s.streams.Env, Set: slices.Concat(s.set, set, []string{conf.WithoutListeners})})
	}
	c, err := load("checkpoint.location=")
	if err != nil { // the file may leave these keys to the node's command line
		var failure error
		if c, failure = load("server.mode=master", "cluster.log=jetstream", "checkpoint.location="+location); failure != nil {
			return nil, fmt.Errorf("load the configuration for S3: %w", err)
		}
	}
	if c.Checkpoint.Location = location; c.Checkpoint.Validate() != nil {
		return nil, errors.New("invalid location: expected a directory, or s3://BUCKET/PREFIX without credentials")
	}
	if strings.Contains(location, "://") && c.Checkpoint.AccessKey == "" && !s.warned {
		s.warned = true
		fmt.Fprintln(s.streams.Err, "warning: requests to S3 are anonymous; set KAMAITACHI_CHECKPOINT_ACCESS_KEY and KAMAITACHI_CHECKPOINT_SECRET_KEY")
	}
	return noded.OpenBucket(c)
}
