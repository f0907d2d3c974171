package archtest

import (
	"fmt"
	"go/ast"
	"path"
	"slices"
	"strconv"
)

// boundaryFiles are the only files of the engine whose code may wait for other shards.
var boundaryFiles = []string{
	"server/engine/request.go", "server/engine/shards.go", "server/engine/shardjobs.go",
	"server/engine/splitquery.go", "server/engine/splitranking.go", "server/engine/internal/screen/plan*.go",
	"server/engine/internal/scatter/*.go", "server/engine/internal/survey/*.go", "server/engine/internal/exchange/*.go",
}

// boundaryImports are the packages that lead to other shards.
var boundaryImports = []string{
	strconv.Quote(Module + "/server/engine/internal/exchange"),
	strconv.Quote(Module + "/server/engine/internal/scatter"),
}

// boundaryNames are the types, functions and fields that lead to other shards during a read.
var boundaryNames = []string{"Plan", "splitQuery", "queryOnShards", "coordinate", "jobs", "Peers"}

// boundary returns the places where other files of the engine could reach the network: imports of
// the exchange or of jobs, and uses of what holds them. In a plan's file, it also finds code that
// local steps could call.
func boundary(s *Source) (faults []Fault) {
	if s.Test() || !matches("server/engine/...", s.Dir()) {
		return nil
	}
	inside := slices.ContainsFunc(boundaryFiles, func(pattern string) bool {
		ok, _ := path.Match(pattern, s.Path) // the patterns are valid
		return ok
	})
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		var crosses bool
		switch n := n.(type) {
		case *ast.ImportSpec:
			crosses = !inside && slices.Contains(boundaryImports, n.Path.Value)
		case *ast.Ident:
			crosses = !inside && slices.Contains(boundaryNames, n.Name)
		case *ast.FuncDecl:
			crosses = inside && s.Syntax.Name.Name == "screen" && n.Recv != nil && fmt.Sprint(n.Recv.List[0].Type) != "Plan"
		}
		if crosses {
			faults = append(faults, Fault{s.Path, s.line(n.Pos()), "crosses the boundary of sharded reads: compute a local value, " +
				"and merge it in a stage of the plan (server/engine/DESIGN.md)"})
		}
		return true
	})
	return faults
}
