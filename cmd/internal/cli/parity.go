package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/parity"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

var parityText = command.Text{
	Name: "parity", Args: "-legacy URL -new URL DATABASE", Short: "compare the responses of the legacy server and of Kamaitachi",
	Long: "Sends both servers the same read-only requests about the subjects in the legacy DATABASE, and prints their differences by\n" +
		"class, with an example of each. It exits with status 1 unless docs/legacy/http-compatibility.md#parity-with-the-legacy-server\n" +
		"explains every difference. Either address may be that of a gateway. The token and the flags of TLS apply to Kamaitachi.",
	Examples: `
  # These need a legacy server and its database:
  kamaitachi parity -legacy localhost:8080 -new localhost:18080 finance.db
  kamaitachi parity -legacy localhost:9000 -new localhost:19000 -seed 2 -requests 5000 finance.db
`}

func parityCommand(s Streams) *cobra.Command {
	return command.New(parityText, 1, func(f *pflag.FlagSet) command.Run {
		var o parity.Options
		legacy := f.String("legacy", "", "HTTP `address` of the legacy server or its gateway: host:port or a URL")
		replacement := f.String("new", "", "HTTP `address` of a node or a gateway of Kamaitachi: host:port or a URL")
		f.IntVar(&o.Requests, "requests", 1000, "`number` of requests to each server")
		f.Uint64Var(&o.Seed, "seed", 1, "`seed` of the requests; the same seed and database give the same requests")
		accessFlags(f)
		return func(ctx context.Context, args []string) (err error) {
			o.Database = command.First(args)
			if o.Database == "" || *legacy == "" || *replacement == "" {
				return usageError("specify -legacy, -new and the database of the legacy server")
			}
			if o.Requests < 1 {
				return usageError("-requests must be at least 1")
			}
			if o.Legacy, o.New, err = parityServers(*legacy, *replacement); err != nil {
				return err
			}
			report, err := parity.Run(ctx, o)
			if err != nil {
				return err
			}
			report.Print(s.Out)
			if n := report.Unexpected(); n > 0 {
				return fmt.Errorf("%d responses differ in a way that the Parity table does not explain", n)
			}
			return nil
		}
	})
}

// parityServers returns the servers of the flags -legacy and -new.
func parityServers(legacyAddress, newAddress string) (legacy, replacement parity.Server, err error) {
	web, scheme, err := certs.Web()
	if err != nil {
		return legacy, replacement, err
	}
	legacy.Client, replacement.Client = http.DefaultClient, web
	replacement.Token, _ = credentials.Find("", nil)
	if legacy.URL, err = httpAddress("legacy", legacyAddress, "http"); err != nil {
		return legacy, replacement, err
	}
	replacement.URL, err = httpAddress("new", newAddress, scheme)
	return legacy, replacement, err
}

// httpAddress parses the value of a flag. Its error omits the value, which may have a password.
func httpAddress(flag, address, defaultScheme string) (*url.URL, error) {
	if !strings.Contains(address, "://") {
		address = defaultScheme + "://" + address
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, usageError("-%s: expected host:port, or a URL that begins with http:// or https://", flag)
	}
	return u, nil
}
