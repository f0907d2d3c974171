// Command gateway runs the stateless front before the nodes, as conf/gateway.ini or the file of
// -config says.
package main

import (
	"os"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/gatewayd"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/version"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

func main() {
	r := daemon.Role{Name: "gateway", Builtin: conf.GatewayFile, Mode: conf.Gateway, Serve: gatewayd.Serve, Check: gatewayd.Check}
	os.Exit(r.Main(os.Args[1:], command.System(version.String())))
}
