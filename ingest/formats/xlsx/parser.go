package xlsx

import (
	"bufio"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"iter"
)

// Limits of XML. encoding/xml has none: it buffers a whole token and stacks every open element.
const (
	maxText  = 1 << 20 // bytes of a token or a cell; Excel allows 32,767 characters in a cell
	maxDepth = 64
)

var errLongText = fmt.Errorf("a string or tag is longer than %d bytes", maxText)

// parser walks the elements of a part, and skips those that the caller does not descend into.
// After an error every element appears to end, and err holds the cause.
type parser struct {
	decoder *xml.Decoder
	input   budget
	open    int // elements
	depth   int // open elements, not counting transparent ones
	err     error
}

// element is a start tag.
type element struct {
	name  string // without a namespace, which differs between strict and transitional workbooks
	attrs []xml.Attr
	depth int
}

// budget is a reader that fails after a number of bytes.
type budget struct {
	*bufio.Reader
	left int
}

// ReadByte is the only method that the decoder calls.
func (b *budget) ReadByte() (byte, error) {
	if b.left--; b.left < 0 {
		return 0, errLongText
	}
	return b.Reader.ReadByte()
}

// newParser returns a parser and the root element.
func newParser(r io.Reader) (*parser, element) {
	p := &parser{input: budget{Reader: bufio.NewReader(r)}}
	p.decoder = xml.NewDecoder(&p.input)
	// Some writers declare an encoding that they do not use. The decoder rejects invalid UTF-8.
	p.decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	root, _ := p.child(element{}) // p.err is set if there is none
	return p, root
}

// fail records the first error.
func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

// transparent reports whether the children of an element count as children of its parent. That
// selects the fallback of alternate content, since no caller descends into a Choice.
func transparent(name xml.Name) bool {
	return name.Local == "AlternateContent" || name.Local == "Fallback"
}

// token returns the next token, or nil after an error.
func (p *parser) token() xml.Token {
	p.input.left = maxText
	token, err := p.decoder.Token()
	if err == io.EOF {
		err = errors.New("it has no XML element")
	}
	p.fail(err)
	switch t := token.(type) {
	case xml.StartElement:
		if p.open++; p.open > maxDepth {
			p.fail(fmt.Errorf("elements are nested more than %d deep", maxDepth))
		}
		if !transparent(t.Name) {
			p.depth++
		}
	case xml.EndElement:
		if p.open--; !transparent(t.Name) {
			p.depth--
		}
	}
	if p.err != nil {
		return nil
	}
	return token
}

// child returns the next child of parent, or false at the end of parent.
func (p *parser) child(parent element) (element, bool) {
	for p.err == nil && p.depth >= parent.depth {
		if t, ok := p.token().(xml.StartElement); ok && p.depth == parent.depth+1 && !transparent(t.Name) {
			return element{t.Name.Local, t.Attr, p.depth}, true
		}
	}
	return element{}, false
}

// children iterates over the remaining children of parent.
func (p *parser) children(parent element) iter.Seq[element] {
	return func(yield func(element) bool) {
		for {
			if e, ok := p.child(parent); !ok || !yield(e) {
				return
			}
		}
	}
}

// named iterates over the remaining children of parent that have a name.
func (p *parser) named(parent element, name string) iter.Seq[element] {
	return func(yield func(element) bool) {
		for e := range p.children(parent) {
			if e.name == name && !yield(e) {
				return
			}
		}
	}
}

// text reads e to its end and returns its character data.
func (p *parser) text(e element) string {
	var text []byte
	for p.err == nil && p.depth >= e.depth {
		if data, ok := p.token().(xml.CharData); ok {
			if text = append(text, data...); len(text) > maxText {
				p.fail(errLongText)
			}
		}
	}
	return string(text)
}

// attr returns the value of an attribute, or "" if it is absent.
func (e element) attr(name string) string {
	for _, a := range e.attrs {
		if a.Name.Local == name && a.Name.Space != "xmlns" {
			return a.Value
		}
	}
	return ""
}

// flag reports whether a Boolean attribute is true.
func (e element) flag(name string) bool { return isTrue(e.attr(name)) }

func isTrue(value string) bool { return value == "1" || value == "true" }
