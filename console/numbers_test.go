package main

import (
	"fmt"
	"os"

	"github.com/evanw/esbuild/pkg/api"
)

// compareCases returns the cases of the command line's tables that the console displays otherwise.
const compareCases = `((numbers, {cases, ...table}) => [
	...numbers.flatMap(c => ["en", "zh"].map(language => [c, tested.formatNumber(c.value, c, language), c[language]])),
	...cases.map(c => [c, tested.styleOf(c.of, {catalog: [table], table, columns: []})]).map(([c, s]) => [c, [s.unit, s.format].join(), [c.unit, c.format].join()]),
].filter(([, got, want]) => got !== want).map(([c, got]) => JSON.stringify(c) + " gives " + got))(%s, %s)`

// compactCases returns the amounts that the console does not shorten as it should.
const compactCases = `;[
	[769123456700, "#,##0M", "769B"], [-769123456700, "", "-769B"], [27060000000, "", "27.1B"], [2345000000001, "0M", "2.35T"],
	[999400000, "#,##0M", "999M"], [999600000, "#,##0M", "1.00B"], [999600000, "", "1.00B"], [999.6e12, "", "9.996e+14"],
	[2600000, "0.0K", "2.60M"], [27061000000, "0.00B", "27.06B"], [1234567, "#,##0", "1,234,567"], [123456, "", "123,456"],
].map(([v, format, want]) => [v, format, tested.formatCompact(v, {format}, "en", 3), want])
	.filter(([, , got, want]) => got !== want).map(([v, format, got]) => v + " in the format '" + format + "' gives " + got)`

// testNumbers checks that the console and the command line format numbers alike, and how the console then shortens amounts.
func (node) testNumbers(p *page) {
	built := api.Build(api.BuildOptions{Bundle: true, Format: api.FormatIIFE, GlobalName: "tested",
		Stdin: &api.StdinOptions{ResolveDir: "src", Contents: `export * from "./numbers.ts"; export * from "./styles.ts"`}})
	if err := problems(built); err != nil {
		p.t.Fatal(err)
	}
	var tables []any
	for _, name := range []string{"numbers.json", "expressions.json"} {
		text, err := os.ReadFile("../internal/query/display/testdata/" + name)
		if err != nil {
			p.t.Fatal(err)
		}
		tables = append(tables, text)
	}
	for _, wrong := range value[[]string](p, string(built.OutputFiles[0].Contents)+fmt.Sprintf(compareCases, tables...)) {
		p.t.Error(wrong)
	}
	for _, wrong := range value[[]string](p, string(built.OutputFiles[0].Contents)+compactCases) {
		p.t.Error(wrong)
	}
}
