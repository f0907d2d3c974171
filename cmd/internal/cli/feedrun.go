package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/feed"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
)

func (f *feedFlags) run(ctx context.Context, set *pflag.FlagSet, args []string, s Streams) (err error) {
	all := []*feedFlags{f}
	if f.config == "" {
		err = f.complete(set, args)
	} else {
		all, err = f.readConfig(set, args)
	}
	if err != nil {
		return err
	}
	c, err := feedClient(f.addr)
	if err != nil {
		return err
	}
	defer c.Close()
	s.Err = &lockedWriter{w: s.Err}
	log, feeders := slog.New(slog.NewTextHandler(s.Err, nil)), make([]*feed.Feeder, len(all))
	if f.config != "" && f.options.Name != "" {
		log = log.With("process", f.options.Name)
	}
	for i, one := range all {
		if feeders[i], err = one.open(s, c, log); err != nil && f.config != "" {
			return fmt.Errorf("%s: [feed %s]: %w", f.config, one.options.Name, err)
		} else if err != nil {
			return err
		}
	}
	groups := feed.Groups(feeders, log)
	if f.dryRun {
		return checkFeeds(ctx, s.Out, groups)
	}
	if f.metrics != "" {
		stop, err := serveFeedMetrics(ctx, f.metrics, feeders, log)
		if err != nil {
			return err
		}
		defer stop()
	}
	return runFeeds(ctx, groups)
}

// lockedWriter lets feeds share a stream.
type lockedWriter struct {
	mutex sync.Mutex
	w     io.Writer
}

func (l *lockedWriter) Write(p []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.w.Write(p)
}

// runFeeds runs all groups until one of them needs an operator.
func runFeeds(ctx context.Context, groups []*feed.Group) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var running sync.WaitGroup
	failures := make([]error, len(groups))
	for i, g := range groups {
		running.Go(func() {
			defer cancel()
			failures[i] = g.Run(ctx)
		})
	}
	running.Wait()
	return errors.Join(failures...)
}

// checkFeeds is a dry run.
func checkFeeds(ctx context.Context, w io.Writer, groups []*feed.Group) error {
	for _, g := range groups {
		if err := g.Check(ctx); err != nil {
			return err
		}
		for _, f := range g.Feeders() {
			sum, err := f.Compare(ctx)
			if err != nil {
				return fmt.Errorf("%s: %w", f.Name(), err)
			}
			if printDifferences(w, f.Name(), sum); sum.NeedsYes() && !f.MayRemoveMost() {
				return fmt.Errorf("%s: %w, so a copy needs -yes", f.Name(), importer.ErrMassRemoval)
			}
		}
	}
	return nil
}

func serveFeedMetrics(ctx context.Context, address string, feeders []*feed.Feeder, log *slog.Logger) (stop func(), err error) {
	if !strings.Contains(address, ":") {
		return nil, usageError("-metrics %s: expected HOST:PORT", address)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("-metrics: %w", err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", feed.Metrics(feeders))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, WriteTimeout: time.Minute, IdleTimeout: 5 * time.Minute}
	go func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Error("the metrics are no longer served", "error", err)
		}
	}()
	log.Info("serving metrics", "address", listener.Addr())
	return func() { _ = server.Close() }, nil
}
