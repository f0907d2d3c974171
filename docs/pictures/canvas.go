package main

import (
	"fmt"
	"html"
	"strings"
)

// Colors of the pictures.
const (
	ink   = "#1f2933"
	faint = "#616e7c"
	ours  = "#0a7d32"
	loss  = "#c2410c"
	line  = "#cbd2d9"
	fill  = "#f5f7fa"
)

// canvas collects an SVG.
type canvas struct{ strings.Builder }

// newCanvas begins a picture on white, so that it can be read on dark pages too.
func newCanvas(width, height int, title string) *canvas {
	c := &canvas{}
	fmt.Fprintf(c, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" width="%d" height="%d" role="img" font-family="system-ui, 'Segoe UI', 'Noto Sans', 'Noto Sans CJK SC', 'Microsoft YaHei', 'PingFang SC', sans-serif">
<title>%s</title>
<rect width="%d" height="%d" rx="8" fill="#ffffff"/>
<defs><marker id="tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto-start-reverse"><path d="M0 0L8 4L0 8z" fill="%s"/></marker></defs>
`, width, height, width, height, html.EscapeString(title), width, height, faint)
	return c
}

func (c *canvas) text(x, y, size int, color, anchor, text string) {
	fmt.Fprintf(c, `<text x="%d" y="%d" font-size="%d" fill="%s" text-anchor="%s">%s</text>`+"\n", x, y, size, color, anchor, html.EscapeString(text))
}

// border is the style of the outline of a box, as attributes of SVG.
type border string

const (
	dashed       border = ` stroke-dasharray="6 4"`
	plain        border = `stroke="` + faint + `"`
	requiredNode border = `stroke="` + ours + `"`
	optional            = plain + dashed
	optionalNode        = requiredNode + dashed
)

// frame draws a line around a group of boxes.
func (c *canvas) frame(x, y, width, height int) {
	fmt.Fprintf(c, `<rect x="%d" y="%d" width="%d" height="%d" rx="10" fill="none" stroke="%s"/>`+"\n", x, y, width, height, line)
}

// box draws a box with a heading and lines below it.
func (c *canvas) box(x, y, width, height int, style border, heading string, lines ...string) {
	fmt.Fprintf(c, `<rect x="%d" y="%d" width="%d" height="%d" rx="6" fill="%s" %s stroke-width="1.5"/>`+"\n", x, y, width, height, fill, style)
	c.text(x+width/2, y+22, 14, ink, "middle", heading)
	for i, text := range lines {
		c.text(x+width/2, y+42+18*i, 12, faint, "middle", text)
	}
}

func (c *canvas) arrow(x1, y1, x2, y2 int, both bool) {
	start := ""
	if both {
		start = ` marker-start="url(#tip)"`
	}
	fmt.Fprintf(c, `<path d="M%d %dL%d %d" stroke="%s" stroke-width="1.5" fill="none" marker-end="url(#tip)"%s/>`+"\n", x1, y1, x2, y2, faint, start)
}

// end returns the picture.
func (c *canvas) end() string { return c.String() + "</svg>\n" }
