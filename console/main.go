// Console builds the page that nodes and gateways serve at /console/, from src and lib into
// internal/console/dist. It is a module of its own, so that users of the Go SDK have no bundler in
// their module graph.
//
//	go run .              # builds it
//	npm ci && go run . -libraries   # first takes over new versions of the libraries of package.json
package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// dist is where the program takes the built files from.
const dist = "../internal/console/dist"

// libraries are the modules that src imports, and where their sources are in node_modules.
var libraries = []struct{ name, file, from string }{
	{"preact", "preact", "preact/dist/preact.mjs"},
	{"preact/hooks", "preact-hooks", "preact/hooks/dist/hooks.mjs"},
	{"eventsource-parser", "eventsource-parser", "eventsource-parser/dist/index.js"},
	{"lightweight-charts", "lightweight-charts", "lightweight-charts/dist/lightweight-charts.production.mjs"},
	{"@tanstack/virtual-core", "virtual-core", "@tanstack/virtual-core/dist/esm/index.js"},
}

// chartNotices are the notices that lightweight-charts requires, but that its packages lack.
const chartNotices = `
TradingView Lightweight Charts™
Copyright (c) 2026 TradingView, Inc. https://www.tradingview.com/
It contains fancy-canvas, Copyright (c) 2019 TradingView, Inc, under the MIT License as printed above,
and parts of tslib, Copyright (c) Microsoft Corporation, under the BSD Zero Clause License.
`

func main() {
	log.SetFlags(0)
	update := flag.Bool("libraries", false, "first take the libraries over from node_modules, which npm ci fills")
	flag.Parse()
	err := error(nil)
	if *update {
		err = takeLibraries()
	}
	if err == nil {
		err = write()
	}
	if err != nil {
		log.Fatal(err)
	}
}

// write builds the files and replaces those in dist.
func write() error {
	files, err := build()
	if err != nil {
		return err
	}
	if err := os.RemoveAll(dist); err != nil {
		return err
	}
	if err := os.MkdirAll(dist, 0o755); err != nil {
		return err
	}
	for name, body := range files {
		if err := os.WriteFile(filepath.Join(dist, name), body, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// build returns the built files by name. Equal sources give equal bytes.
func build() (map[string][]byte, error) {
	alias := map[string]string{"kamaitachi": "../clients/typescript/src/index.ts"}
	for _, l := range libraries {
		alias[l.name] = "./lib/" + l.file + ".js"
	}
	result := api.Build(api.BuildOptions{
		EntryPointsAdvanced: []api.EntryPoint{{InputPath: "src/main.jsx", OutputPath: "console"}, {InputPath: "src/index.css", OutputPath: "style"}},
		Bundle:              true,
		MinifySyntax:        true, MinifyWhitespace: true, MinifyIdentifiers: true,
		Charset: api.CharsetUTF8, Format: api.FormatESModule, Target: api.ES2022,
		JSXFactory: "h", JSXFragment: "Fragment",
		Alias: alias, Outdir: "dist", EntryNames: "[name]",
		Banner: map[string]string{"js": "/* Licences of the libraries in this file: licences.txt */"},
	})
	if err := problems(result); err != nil {
		return nil, err
	}
	page, err := os.ReadFile("src/index.html")
	if err != nil {
		return nil, err
	}
	licences, err := os.ReadFile("lib/licences.txt")
	if err != nil {
		return nil, err
	}
	icon, err := os.ReadFile("src/icon.svg")
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{"licences.txt": licences}
	add := func(name string, body []byte) {
		ext := filepath.Ext(name)
		lasting := fmt.Sprintf("%s-%.4x%s", strings.TrimSuffix(name, ext), sha256.Sum256(body), ext)
		files[lasting] = body
		page = []byte(strings.ReplaceAll(string(page), `"`+name+`"`, `"`+lasting+`"`))
	}
	add("icon.svg", icon)
	for _, f := range result.OutputFiles {
		add(filepath.Base(f.Path), f.Contents)
	}
	files["index.html"] = page
	return files, nil
}

// problems returns the errors and warnings of a build.
func problems(r api.BuildResult) error {
	var all []error
	for _, m := range append(r.Errors, r.Warnings...) {
		where := ""
		if m.Location != nil {
			where = fmt.Sprintf("%s:%d:%d: ", m.Location.File, m.Location.Line, m.Location.Column)
		}
		all = append(all, errors.New(where+m.Text))
	}
	return errors.Join(all...)
}

// takeLibraries writes lib from node_modules: each library as one small file, and their licences.
func takeLibraries() error {
	var licences strings.Builder
	licences.WriteString("The console of Kamaitachi contains these libraries.\n")
	for _, l := range libraries {
		r := api.Build(api.BuildOptions{
			EntryPoints: []string{"node_modules/" + l.from}, Bundle: true, Format: api.FormatESModule, Target: api.ES2022, Charset: api.CharsetUTF8,
			MinifySyntax: true, MinifyWhitespace: true, MinifyIdentifiers: true, External: []string{"preact"},
			Outfile: "lib/" + l.file + ".js", Write: true, LegalComments: api.LegalCommentsNone,
		})
		if err := problems(r); err != nil {
			return err
		}
		if l.name == "preact/hooks" {
			continue // has the licence of preact
		}
		text, err := os.ReadFile("node_modules/" + l.name + "/LICENSE")
		if err != nil {
			return err
		}
		fmt.Fprintf(&licences, "\n%s\n\n%s\n", l.name, strings.TrimSpace(string(text)))
	}
	if err := os.WriteFile("lib/licences.txt", []byte(licences.String()+chartNotices), 0o644); err != nil {
		return err
	}
	return takeAxe()
}

// takeAxe takes over the checks of accessibility, which only the test runs: as they are published,
// with their licence at the top.
func takeAxe() error {
	script, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		return err
	}
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return err
	}
	if _, err := w.Write(script); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	return os.WriteFile("testdata/axe.min.js.gz", packed.Bytes(), 0o644)
}
