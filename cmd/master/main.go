// Command master runs a node that may lead, as conf/master.ini or the file of -config says.
package main

import (
	"os"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/noded"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/version"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

func main() {
	r := daemon.Role{Name: "master", Builtin: conf.MasterFile, Mode: conf.Master, Serve: noded.Serve, Check: noded.Check}
	os.Exit(r.Main(os.Args[1:], command.System(version.String())))
}
