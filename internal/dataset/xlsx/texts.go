package xlsx

import "fmt"

// texts are the texts that cells share, one after the other.
type texts struct {
	all  []byte
	ends []int
}

// of returns a text by its number; nil = there is none.
func (t *texts) of(n int) []byte {
	if n < 0 || n >= len(t.ends) {
		return nil
	}
	from := 0
	if n > 0 {
		from = t.ends[n-1]
	}
	return t.all[from:t.ends[n]:t.ends[n]]
}

// readTexts reads the shared texts: those of an item's runs together, without how they are
// pronounced.
func (b *book) readTexts() error {
	spoken := false
	return b.each(b.related["sharedStrings"], func(m *markup) error {
		switch {
		case m.is("rPh") && !m.self:
			spoken = true
		case m.ends("rPh"):
			spoken = false
		case m.end && string(m.name) == "t" && !spoken:
			b.texts.all = append(b.texts.all, m.text...)
		case m.ends("si"):
			b.texts.ends = append(b.texts.ends, len(b.texts.all))
		}
		if len(b.texts.all) > maxStringText {
			return fmt.Errorf("its shared strings exceed %d bytes", maxStringText)
		}
		return nil
	})
}
