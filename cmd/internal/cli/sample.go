package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/noded"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/job"
	"github.com/kamaitachi/kamaitachi/ingest/sample/bundled"
	"github.com/kamaitachi/kamaitachi/internal/base/samplemarker"
	"github.com/kamaitachi/kamaitachi/internal/sys/durable"
	"github.com/kamaitachi/kamaitachi/internal/sys/private"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// runSample runs a standalone node with the bundled filings. Without dir the data directory is
// temporary, so that the sample never mixes with the user's data and the working directory need not
// be writable.
func runSample(ctx context.Context, s Streams, p *daemon.Program, dir string) error {
	if dir == "" {
		temp, err := os.MkdirTemp("", "kamaitachi-sample-")
		if err != nil {
			return fmt.Errorf("create a data directory (-db selects another): %w", err)
		}
		defer os.RemoveAll(temp)
		dir = filepath.Join(temp, "data")
	}
	p.KeepIn(dir)
	serve := func(ctx context.Context, r *daemon.Running, s Streams) error {
		if err := importSample(ctx, dir, s.Err); err != nil {
			return err
		}
		r.Ready = func(f *daemon.Fronts) { printSampleLinks(s.Out, r.Conf(), f.Address("http")) }
		return offeringSample(noded.Serve)(ctx, r, s)
	}
	return p.Run(ctx, s, []conf.Mode{conf.Standalone}, daemon.Service{Serve: serve, Check: noded.Check})
}

// completingSample makes a standalone node finish an interrupted load of the sample before it
// serves.
func completingSample(serve daemon.Serve) daemon.Serve {
	return func(ctx context.Context, r *daemon.Running, s Streams) error {
		if c := &r.Conf().Server; c.Mode == conf.Standalone && sampleInterrupted(c.DataDir) {
			if err := importSample(ctx, c.DataDir, s.Err); err != nil {
				return err
			}
		}
		return serve(ctx, r, s)
	}
}

func sampleInterrupted(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, samplemarker.Name))
	return err == nil
}

// importSample writes the bundled filings into a new data directory, or completes them. The marker
// is durable before any other file exists, and is removed only when the whole sample is durable.
func importSample(ctx context.Context, dir string, out io.Writer) error {
	if sampleInterrupted(dir) {
		fmt.Fprintln(out, "completing the interrupted load of the sample")
	} else if err := markSample(dir); err != nil {
		return err
	}
	to, err := destination.OpenLocal(dir, false)
	if err != nil {
		return err
	}
	if err = importBundled(ctx, to, out); err == nil {
		err = errors.Join(os.Remove(filepath.Join(dir, samplemarker.Name)), durable.SyncDir(vfs.Default, dir))
	}
	return errors.Join(err, to.Close())
}

// markSample writes the marker into a new or empty directory.
func markSample(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(entries) > 0 {
		return fmt.Errorf("-sample needs a new or empty data directory, and %s is not empty; to serve its existing data, omit -sample", dir)
	}
	private.NewFiles()
	if err := durable.MakeDir(vfs.Default, dir); err != nil {
		return err
	}
	return errors.Join(durable.WriteFile(vfs.Default, filepath.Join(dir, samplemarker.Name), nil), durable.SyncDir(vfs.Default, dir))
}

// sampleSink writes the sample as an import. A node would reject other writes of it, since some of
// its rows correct the rows before them.
type sampleSink struct {
	destination.Target
	id protocol.ImportID
}

// Put implements importer.Sink.
func (s *sampleSink) Put(ctx context.Context, w *protocol.Put) error {
	w.Import, w.Source = s.id, sampleSource
	return s.Target.Put(ctx, w)
}

// importBundled imports the filings that ship with the program, and prints a summary.
func importBundled(ctx context.Context, to destination.Target, out io.Writer) error {
	table, err := destination.TableOf(ctx, to, "1", false)
	if err != nil {
		return err
	}
	src, err := bundled.Reports(table)
	if err != nil {
		return err
	}
	sink := &sampleSink{Target: to}
	rand.Read(sink.id[:]) // It never fails, but ends the process instead.
	sum, err := importer.Import(ctx, src, sink, importer.Options{Table: table, InFlight: job.InFlight})
	if err != nil {
		return err
	}
	printSummary(out, bundled.Name, "imported", false, &sum)
	return errors.Join(defineSample(ctx, to, []*protocol.Table{&table}, &table), to.Sync())
}

// printSampleLinks prints the console's URL.
func printSampleLinks(w io.Writer, c *conf.Config, httpAddr string) {
	fmt.Fprintln(w, "Sample data:", bundled.Attribution)
	host, port, err := net.SplitHostPort(httpAddr)
	if err != nil {
		fmt.Fprintln(w, "There is no console, because server.port is off.")
		return
	}
	if net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	scheme := "http"
	if c.TLS.On() {
		scheme = "https"
	}
	fmt.Fprintf(w, "Console: %s://%s/console/\n", scheme, net.JoinHostPort(host, port))
}
