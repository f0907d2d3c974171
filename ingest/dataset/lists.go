package dataset

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// none is a list of topics or tags that is empty, which counts in rows with a day: the subject has
// none from then on. An empty field says nothing.
const none = ";"

// clearLists lets the topics and tags end that the row says there are none of.
func (a *assembler) clearLists() {
	if !a.update.Effective.Given { // Former keys have no dates, so only such a row can clear them.
		a.noTags = slices.DeleteFunc(a.noTags, func(tag protocol.Tag) bool { return tag.Kind != tagkind.FormerKey })
	} else if a.noTopics {
		a.update.Set |= protocol.FieldTopics
	}
	if len(a.noTags) > 0 && len(a.update.Tags)+len(a.noTags) <= protocol.MaxTags {
		a.update.Tags = append(a.update.Tags, a.noTags...)
		a.update.Set |= protocol.FieldTags
	}
}

func (a *assembler) topics(text string) error {
	a.noTopics = trim(text) == none
	for more := true; more; {
		var topic string
		topic, text, more = strings.Cut(text, ";")
		if topic = trim(topic); topic == "" {
			continue
		}
		if len(a.update.Topics) == protocol.MaxTopics {
			return ErrTooMany
		}
		if err := protocol.CheckName(topic); err != nil {
			return err
		}
		a.update.Topics = append(a.update.Topics, topic)
		a.update.Set |= protocol.FieldTopics
	}
	return nil
}

func (a *assembler) tags(kind, text string) error {
	if trim(text) == none {
		a.noTags = append(a.noTags, protocol.Tag{Kind: kind})
	}
	for more := true; more; {
		var tag string
		tag, text, more = strings.Cut(text, ";")
		if tag = trim(tag); tag == "" {
			continue
		}
		if len(a.update.Tags) == protocol.MaxTags {
			return ErrTooMany
		}
		if err := protocol.CheckText(tag); err != nil {
			return err
		}
		a.update.Tags = append(a.update.Tags, protocol.Tag{Kind: kind, Text: tag})
		a.update.Set |= protocol.FieldTags
	}
	return nil
}

// checkTagKind returns why a text cannot be the kind of a tag.
func checkTagKind(kind string) error {
	if kind == tagkind.Hidden {
		return nil
	}
	return protocol.CheckName(kind)
}

// ConstantTopics returns the topics that a mapping, which may be nil, gives to each row that has
// none of its own.
func (m *Mapping) ConstantTopics() []string {
	if m == nil {
		return nil
	}
	return m.constants.Topics
}
