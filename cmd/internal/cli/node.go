package cli

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/gatewayd"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/noded"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

func nodeCommand(s Streams) *cobra.Command {
	return command.New(nodeText, 0, func(f *pflag.FlagSet) command.Run {
		p := daemon.NewProgram(f, conf.StandaloneFile)
		db := f.String("db", "", daemon.DataUsage)
		sample := f.Bool("sample", false, "load the bundled filings of US companies, into a temporary directory unless -db is given")
		return func(ctx context.Context, args []string) error {
			if *sample {
				return runSample(ctx, s, p, *db)
			}
			p.KeepIn(*db)
			node := daemon.Service{Serve: completingSample(offeringSample(noded.Serve)), Check: noded.Check}
			return p.Run(ctx, s, []conf.Mode{conf.Standalone, conf.Master, conf.Slave}, node)
		}
	})
}

func gatewayCommand(s Streams) *cobra.Command {
	return command.New(gatewayText, 0, func(f *pflag.FlagSet) command.Run {
		p := daemon.NewProgram(f, conf.GatewayFile)
		return func(ctx context.Context, args []string) error {
			return p.Run(ctx, s, []conf.Mode{conf.Gateway}, daemon.Service{Serve: offeringSample(gatewayd.Serve), Check: gatewayd.Check})
		}
	})
}
