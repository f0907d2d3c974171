package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/catalogfile"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/library"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// proposeWithSettings returns the sets together with the settings that they need.
func proposeWithSettings(ctx context.Context, r *destination.Remote, catalog []*protocol.Table, count library.Count, sets []library.Set,
	o library.Options) (*library.Proposal, error) {
	o.Presume = true
	settings, err := library.InferSettings(ctx, r.Source(), catalog, count, sets, o)
	if err != nil {
		return nil, err
	}
	return settings.Propose(count, sets, o)
}

// applyLibrary applies the file of a proposal in one write, and prints what it has done. It returns
// the resulting catalog.
func applyLibrary(ctx context.Context, l *link, r *destination.Remote, p *library.Proposal) ([]*protocol.Table, error) {
	var text bytes.Buffer
	if err := catalogfile.WriteDefinitions(&text, nil, p.Tables); err != nil {
		return nil, err
	}
	file, err := catalogfile.Read("the library", &text)
	if err != nil {
		return nil, err
	}
	var before, after []*protocol.Table
	err = file.Apply(ctx, r, catalogfile.Options{OnApplied: func(b, a []*protocol.Table) { before, after = b, a }}, io.Discard)
	if p.HasSettings() && errors.Is(err, protocol.ErrForbidden) {
		return nil, fmt.Errorf("%w; nothing was changed. -settings prints the file, and without either flag it has only formulas and screens", err)
	} else if err != nil {
		return nil, err
	}
	for _, line := range p.Explanation() {
		fmt.Fprintln(l.Out, line)
	}
	fmt.Fprintln(l.Out)
	printFigures(ctx, l, r, p)
	fmt.Fprintf(l.Out, "\n%s\n", describeApplied(before, after, p))
	if after != nil {
		warnOfLost(l.Err, shipped.Lost(before, after))
		afterCatalogChange(ctx, l.Err, r, before, after)
	}
	return catalogfile.Fetch(ctx, r.Client)
}

// printFigures prints the count and the median of each formula.
func printFigures(ctx context.Context, l *link, r *destination.Remote, p *library.Proposal) {
	figures, failed := p.Figures(ctx, r.Source())
	g := &grid{columns: []string{"table", "formula", "subjects", "median"}}
	for _, f := range figures {
		median := numberCell(f.Median)
		if format, err := protocol.ParseFormat(f.Formula.Format); err == nil && !median.none && f.Formula.Format != "" {
			median.text = format.Text(f.Median)
		}
		g.rows = append(g.rows, []cell{textCell(f.Table), textCell(f.Formula.ID), intCell(int64(f.Subjects)), median})
	}
	if len(figures) > 0 {
		failed = errors.Join(failed, g.print(l.Out, "table"))
	}
	if failed != nil {
		warnOfCatalog(l.Err, []string{fmt.Sprintf("the library is applied, but not all figures can be shown: %v", failed)})
	}
}

// describeApplied counts the new definitions, and names those that were replaced. It prints the old
// expression of a formula that the user wrote, since nothing else can restore it. after is nil if
// nothing has changed.
func describeApplied(before, after []*protocol.Table, p *library.Proposal) string {
	if after == nil {
		return "no changes"
	}
	var formulas, screens int
	var lines, replaced []string
	for _, t := range p.Tables {
		for _, f := range t.Formulas {
			if old := byname.Find(before, t.Name).Formula(f.ID); old == nil {
				formulas++
			} else if old.Expression != f.Expression {
				replaced = append(replaced, t.Name+"."+f.ID)
				if old.Title != f.Title {
					lines = append(lines, fmt.Sprintf("replaced formula %s.%s, which was: %s", t.Name, f.ID, old.Expression))
				}
			}
		}
		for i := range t.Screens {
			_, old, _ := protocol.FindSaved(before, t.Screens[i].Name)
			_, now, _ := protocol.FindSaved(after, t.Screens[i].Name)
			if old == nil {
				screens++
			} else if !reflect.DeepEqual(old, now) {
				replaced = append(replaced, "saved screen "+old.Name)
			}
		}
	}
	summary := fmt.Sprintf("applied: %d new formulas, %d new saved screens", formulas, screens)
	if len(replaced) > 0 {
		summary += fmt.Sprintf(", %d replaced (%s)", len(replaced), strings.Join(replaced, ", "))
	}
	return strings.Join(append(lines, summary), "\n")
}
