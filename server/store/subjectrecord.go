package store

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// appendSubject appends the record of a subject, without its key: what counts from the beginning,
// and the dated versions.
func appendSubject(dst []byte, s *protocol.Subject, versions []protocol.SubjectVersion) []byte {
	switch {
	case len(versions) > 0:
		dst = append(dst, datedVersionOf(versions), s.FiscalYearEnd)
		dst = binary.AppendUvarint(dst, uint64(len(versions)))
		for i := range versions {
			dst = appendVersion(dst, &versions[i])
		}
	case s.FiscalYearEnd != 0:
		dst = append(dst, fiscalVersion, s.FiscalYearEnd)
	default:
		dst = append(dst, subjectVersion)
	}
	dst = appendText(dst, s.Name)
	dst = appendText(dst, s.Status)
	dst = appendText(dst, s.ListingDate)
	dst = appendText(dst, s.Category)
	return appendTags(appendTopics(dst, s.Topics), s.Tags)
}

// datedVersionOf returns the lowest record version that can represent some dated versions.
func datedVersionOf(versions []protocol.SubjectVersion) byte {
	for i := range versions {
		if versions[i].Set&protocol.FieldFiscalYearEnd != 0 {
			return yearEndsVersion
		}
	}
	return datedVersion
}

func appendTopics(dst []byte, topics []string) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(topics)))
	for _, topic := range topics {
		dst = appendText(dst, topic)
	}
	return dst
}

func appendTags(dst []byte, tags []protocol.Tag) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(tags)))
	for _, tag := range tags {
		dst = appendText(appendText(dst, tag.Kind), tag.Text)
	}
	return dst
}

// appendVersion appends a version: its day, and what it sets.
func appendVersion(dst []byte, v *protocol.SubjectVersion) []byte {
	dst = binary.AppendVarint(dst, v.Effective.Seconds/protocol.SecondsPerDay)
	dst = append(dst, byte(v.Set))
	for _, text := range []struct {
		field protocol.SubjectField
		text  string
	}{{protocol.FieldName, v.Name}, {protocol.FieldStatus, v.Status}, {protocol.FieldCategory, v.Category}} {
		if v.Set&text.field != 0 {
			dst = appendText(dst, text.text)
		}
	}
	if v.Set&protocol.FieldTopics != 0 {
		dst = appendTopics(dst, v.Topics)
	}
	if v.Set&protocol.FieldTags != 0 {
		dst = appendTags(dst, v.Tags)
	}
	if v.Set&protocol.FieldFiscalYearEnd != 0 {
		dst = append(dst, v.FiscalYearEnd)
	}
	return dst
}

// versionList reads the dated versions of a subject, of which there is at least one.
func (r *reader) versionList(a *subjectInterner) []protocol.SubjectVersion {
	n := r.count(protocol.MaxVersions, 3)
	if n == 0 {
		r.fail(errors.New("its format version requires dated versions, but it has none"))
		return nil
	}
	versions := make([]protocol.SubjectVersion, n)
	for i := range versions {
		v := &versions[i]
		day := r.varint()
		if day < protocol.MinTime/protocol.SecondsPerDay || day > protocol.MaxTime/protocol.SecondsPerDay {
			r.fail(fmt.Errorf("a version dated day %d, outside the years 1 to 9999", day))
			return nil
		}
		v.Effective = protocol.At(day * protocol.SecondsPerDay)
		if i > 0 && v.Effective.Seconds <= versions[i-1].Effective.Seconds {
			r.fail(errors.New("its versions are not in date order"))
			return nil
		}
		r.versionOf(v, a)
	}
	return versions
}

// versionOf reads what a version sets.
func (r *reader) versionOf(v *protocol.SubjectVersion, a *subjectInterner) {
	set := r.choice("fields of a version", uint64(protocol.AllSubjectFields))
	if v.Set = protocol.SubjectField(set); v.Set == 0 || v.Set&^protocol.DatedFields != 0 {
		r.fail(fmt.Errorf("a version with invalid fields %#x", set))
		return
	}
	if v.Set&protocol.FieldName != 0 {
		v.Name = a.text(r)
	}
	if v.Set&protocol.FieldStatus != 0 {
		v.Status = a.text(r)
	}
	if v.Set&protocol.FieldCategory != 0 {
		v.Category = a.text(r)
	}
	if v.Set&protocol.FieldTopics != 0 {
		v.Topics = r.topics(a)
	}
	if v.Set&protocol.FieldTags != 0 {
		v.Tags = r.tags(a)
	}
	if v.Set&protocol.FieldFiscalYearEnd != 0 {
		v.FiscalYearEnd = uint8(r.small("fiscal year end", 12))
	}
}

// checkSubject returns an error for a subject that could not be read back.
func checkSubject(s *protocol.Subject, versions []protocol.SubjectVersion) error {
	switch {
	case !validName(s.Key):
		return fmt.Errorf("%w: subject %q", ErrInvalid, s.Key)
	case len(s.Topics) > protocol.MaxTopics:
		return fmt.Errorf("%w: subject %q with %d topics", ErrInvalid, s.Key, len(s.Topics))
	case len(s.Tags) > protocol.MaxTags:
		return fmt.Errorf("%w: subject %q with %d tags", ErrInvalid, s.Key, len(s.Tags))
	case s.FiscalYearEnd > 12:
		return fmt.Errorf("%w: subject %q with a fiscal year that ends in month %d", ErrInvalid, s.Key, s.FiscalYearEnd)
	case len(versions) > protocol.MaxVersions:
		return fmt.Errorf("%w: subject %q with %d versions", ErrInvalid, s.Key, len(versions))
	}
	for i := range versions {
		v := &versions[i]
		if v.Set == 0 || v.Set&^protocol.DatedFields != 0 || len(v.Topics) > protocol.MaxTopics || len(v.Tags) > protocol.MaxTags ||
			v.FiscalYearEnd > 12 || v.Effective.Seconds%protocol.SecondsPerDay != 0 || i > 0 && v.Effective.Seconds <= versions[i-1].Effective.Seconds {
			return fmt.Errorf("%w: subject %q with the version %+v", ErrInvalid, s.Key, *v)
		}
	}
	return nil
}
