package xlsx

import (
	"fmt"
	"strconv"
	"strings"
)

// class is what a number format displays.
type class uint8

const (
	classNumber class = iota // including durations such as [h]:mm, which are numbers of days
	classDate                // a date, with or without a time of day
	classClock               // only a time of day
)

// style is what the number format of a cell says about its value.
type style struct {
	class class
	zeros int // the width to which an integer is padded, as in the stock code 000001

	currency string
}

// builtinStyle returns the style of a predefined format. Formats 27 to 36 and 50 to 58 are East
// Asian, and 71 to 81 Thai; 34, 35, 55 and 56 are dates or times depending on the locale.
func builtinStyle(id int) style {
	within := func(first, last int) bool { return first <= id && id <= last }
	switch {
	case id == 46, id == 79: // [h]:mm:ss
		return style{}
	case within(18, 21), within(32, 35), within(45, 47), within(55, 56), within(75, 76), within(78, 80):
		return style{class: classClock}
	case within(14, 22), within(27, 36), within(50, 58), within(71, 81):
		return style{class: classDate}
	}
	return style{}
}

// readStyles reads the number format of each cell style.
func (b *book) readStyles() error {
	custom := map[int]style{}
	var formats []int // of each cell style
	err := b.parse(b.stylesPart, func(p *parser, root element) {
		for list := range p.children(root) {
			for e := range p.children(list) {
				id, _ := strconv.Atoi(e.attr("numFmtId")) // the default is 0, General
				switch {
				case list.name == "numFmts" && e.name == "numFmt":
					custom[id] = styleOf(e.attr("formatCode"))
				case list.name == "cellXfs" && e.name == "xf":
					formats = append(formats, id)
				}
				if max(len(custom), len(formats)) > maxStyles {
					p.fail(fmt.Errorf("it has more than %d styles", maxStyles))
				}
			}
		}
	})
	for _, id := range formats {
		s, ok := custom[id]
		if !ok {
			s = builtinStyle(id)
		}
		b.styles = append(b.styles, s)
	}
	return err
}

// style returns the style with an index. Like a spreadsheet, it gives General for an unknown one.
func (b *book) style(index string) style {
	if index == "" {
		return style{}
	}
	if n, err := strconv.Atoi(index); err == nil && n >= 0 && n < len(b.styles) {
		return b.styles[n]
	}
	return style{}
}

// styleOf classifies a format code by its first section, that of positive numbers.
func styleOf(code string) style {
	symbols, literal, elapsed := scanFormat(strings.ToLower(code))
	symbols = strings.NewReplacer("general", "#", "am/pm", "h", "a/p", "h").Replace(symbols)
	switch {
	case elapsed:
		return style{}
	case strings.ContainsAny(symbols, "yd"):
		return style{class: classDate}
	case strings.ContainsAny(symbols, "hs"):
		return style{class: classClock}
	case strings.Contains(symbols, "m"): // a month, as there are no hours or seconds
		return style{class: classDate}
	case currencyOf(code) != "":
		return style{currency: currencyOf(code)}
	case !literal && strings.Trim(symbols, "0") == "":
		return style{zeros: len(symbols)}
	}
	return style{}
}

// scanFormat returns the symbols of the first section of a format code, without literal text,
// padding, colours, conditions and locales. It also reports whether the section has literal text,
// and a unit of elapsed time such as [h].
func scanFormat(code string) (symbols string, literal, elapsed bool) {
	var out []byte
	for code != "" && code[0] != ';' {
		c, inside := code[0], ""
		code = code[1:]
		switch c {
		case '\\', '_', '*':
			literal = literal || c == '\\' && !strings.HasPrefix(code, " ")
			code = code[min(1, len(code)):]
		case '"':
			inside, code, _ = strings.Cut(code, `"`)
			literal = literal || inside != ""
		case '[':
			inside, code, _ = strings.Cut(code, "]")
			elapsed = elapsed || inside != "" && strings.Trim(inside, "hms") == ""
		default:
			out = append(out, c)
		}
	}
	return string(out), literal, elapsed
}
