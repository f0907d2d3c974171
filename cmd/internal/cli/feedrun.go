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

	"github.com/kamaitachi/kamaitachi/ingest/feeder"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/logkeys"
	"github.com/kamaitachi/kamaitachi/protocol"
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
	if err := checkMetricsAddress(ctx, f.metrics); err != nil {
		return err
	}
	c, err := feeder.Connect(f.addr)
	if err != nil {
		return err
	}
	defer c.Close()
	s.Err = &lockedWriter{w: s.Err}
	log, feeds := logkeys.NewLogger(slog.NewTextHandler(s.Err, nil)), make([]*pipeline.Feed, len(all))
	if f.config != "" && f.options.Name != "" {
		log = log.With("process", f.options.Name)
	}
	for i, one := range all {
		if feeds[i], err = feeder.Open(one.options, c, log, &importReport{Streams: s}); err != nil && f.config != "" {
			return fmt.Errorf("%s: [feed %s]: %w", f.config, one.options.Name, err)
		} else if err != nil {
			return err
		}
	}
	if f.dryRun {
		return checkFeeds(ctx, feeds, log, s.Out)
	}
	if f.metrics != "" {
		stop, err := serveFeedMetrics(ctx, f.metrics, feeds, log)
		if err != nil {
			return err
		}
		defer stop()
	}
	return feeder.Run(ctx, feeds, log)
}

// checkFeeds prints what each feed would change, and then a verdict unless it returns an error.
func checkFeeds(ctx context.Context, feeds []*pipeline.Feed, log *slog.Logger, out io.Writer) error {
	var flawed []string
	err := feeder.Check(ctx, feeds, log, func(name string, sum *importer.MirrorSummary) {
		complete := sum.Rejected+sum.Repeats.Rows == 0
		if !complete {
			flawed = append(flawed, name)
		}
		if complete && sum.Stored == 0 { // Rows that are yet to be copied are no differences.
			fmt.Fprintf(out, "%s: %d rows to copy\n", name, sum.Rows)
		} else {
			printDifferences(out, name, sum)
		}
	})
	if err != nil {
		return err
	}
	verdict := "ready: all checks have passed"
	if len(flawed) > 0 {
		verdict = "ready, but some rows of " + strings.Join(flawed, ", ") + " would be skipped, as listed above"
	}
	_, err = fmt.Fprintf(out, "%s. Nothing was written; to start, run the command without -dry-run.\n", verdict)
	return err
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

// checkMetricsAddress rejects a malformed -metrics, also in a dry run, which does not listen.
func checkMetricsAddress(ctx context.Context, address string) error {
	if address == "" {
		return nil
	}
	_, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = net.DefaultResolver.LookupPort(ctx, "tcp", port)
	}
	if err != nil {
		return usageError("-metrics %s: expected HOST:PORT", address)
	}
	return nil
}

func serveFeedMetrics(ctx context.Context, address string, feeds []*pipeline.Feed, log *slog.Logger) (stop func(), err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("-metrics: %w", err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", feeder.Metrics(feeds))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, WriteTimeout: time.Minute, IdleTimeout: 5 * time.Minute}
	go func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Error("the metrics are no longer served", "error", err)
		}
	}()
	log.Info("serving metrics", "address", listener.Addr())
	return func() { _ = server.Close() }, nil
}

// Copied implements feeder.Reporter.
func (i *importReport) Copied(f *pipeline.Feed, t *protocol.Table, sum *importer.MirrorSummary) {
	if sum.Table != nil && sum.Table.Name != "" {
		f.Log.Info("created the table", "table", t.Name, "settings", settingsText(sum.Table))
	}
	if sum.Rows > 0 && f.DatedBy == "" {
		i.warn(i.Err, f.Name, &sum.Summary, nil)
	}
}
