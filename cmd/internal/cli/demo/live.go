package demo

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const tickInterval = 250 * time.Millisecond

// The configuration of the live market's node. Its own catalog makes the prices the default table,
// and leaves out the built-in tables, which would stay empty.
const (
	liveConfig  = "[server]\nmode = standalone\n"
	liveCatalog = "[table." + generator.LivePrices + "]\nnumber = 1\ndefault_report_type = day\ncadence = day\n"
)

// dropSettings removes the variables of Kamaitachi from the environment of this process and its
// children. They describe the user's own cluster, whose certificates and users the demo lacks.
func (d *demo) dropSettings() (err error) {
	isSetting := func(variable string) bool { return strings.HasPrefix(variable, "KAMAITACHI_") }
	d.Env = slices.DeleteFunc(slices.Clone(d.Env), isSetting)
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); isSetting(name) {
			err = errors.Join(err, os.Unsetenv(name))
		}
	}
	return err
}

// runLive serves a fictional market on one node, and writes its ticks until ctx ends.
func (d *demo) runLive(ctx context.Context) error {
	fmt.Fprintf(d.Out, "Generating a FICTIONAL market: %d companies, their filings and %d years of prices. No name or number is real.\n",
		generator.LiveCompanies, generator.LiveYears)
	config := filepath.Join(d.dir, "node.ini")
	if err := errors.Join(os.WriteFile(config, []byte(liveConfig), 0o600),
		os.WriteFile(filepath.Join(d.dir, "catalog.ini"), []byte(liveCatalog), 0o600)); err != nil {
		return err
	}
	node, err := d.startChild(ctx, slices.Concat(child.NodeArgs(filepath.Join(d.dir, "data")), d.frontPorts(), []string{"-config", config})...)
	if err != nil {
		return err
	}
	d.nodes = append(d.nodes, node)
	c, err := d.openNodes(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	market, err := loadLive(ctx, c)
	if err != nil {
		return fmt.Errorf("load the market: %w", err)
	}
	d.printLiveCommands()
	for pause.For(ctx, tickInterval) == nil {
		if err := putAll(ctx, c, market.Tick(time.Now())); err != nil {
			return fmt.Errorf("write prices: %w", err)
		}
	}
	return nil
}

func loadLive(ctx context.Context, c *client.Client) (*generator.Live, error) {
	now := time.Now()
	market, subjects, history := generator.NewLive(now)
	if _, err := c.PutSubjects(ctx, subjects); err != nil {
		return nil, err
	}
	if _, err := c.PutTables(ctx, generator.LiveTables()); err != nil {
		return nil, err
	}
	return market, putAll(ctx, c, append(history, market.Tick(now)...))
}

func putAll(ctx context.Context, c *client.Client, writes []*protocol.Put) error {
	for _, w := range writes {
		if _, err := c.Put(ctx, w); err != nil {
			return err
		}
	}
	return nil
}

func (d *demo) printLiveCommands() {
	d.printConsole()
	fmt.Fprint(d.Out, "\nOr, in another terminal:\n\n")
	if d.TLS {
		fmt.Fprintf(d.Out, "  export %s=%s\n", certs.CAVariable, shellword.Quote(os.Getenv(certs.CAVariable)))
	}
	year := time.Now().Year()
	for _, command := range []string{
		"watch -saved gainers -limit 10",
		`screen 'pe < 15 and tag("sector") = "Energy"' -columns price,change,pe -sort market_cap`,
		fmt.Sprintf("backtest -saved value -price close -at %d-11..%d-11", year-3, year-1),
	} {
		fmt.Fprintf(d.Out, "  %s %s -addr %s\n", shellword.Quote(d.Name), command, shellword.Quote(bench.AddressOf(d.front(), "kama").String()))
	}
	fmt.Fprintf(d.Out, "\nPrices keep moving. Press Ctrl-C to stop and remove %s.\n", d.dir)
}
