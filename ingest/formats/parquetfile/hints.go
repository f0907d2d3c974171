package parquetfile

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	flatbuffers "github.com/google/flatbuffers/go"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// hint is what Arrow and pandas record of a column in the metadata of a file, because Parquet's own
// types cannot express it.
type hint struct {
	zone   string // of timestamps: a name or an offset; "" = not recorded
	naive  bool   // timestamps are wall-clock times, even if their Parquet type says UTC
	period string // the frequency of pandas periods, which are stored as ordinals
}

// hints returns the hints of a file by column name.
func (f *footer) hints() (map[string]hint, error) {
	hints := map[string]hint{}
	if text, ok := f.lookup("ARROW:schema"); ok {
		if err := arrowHints(hints, text); err != nil {
			return nil, fmt.Errorf("its Arrow schema is invalid: %w", err)
		}
	}
	if text, ok := f.lookup("pandas"); ok {
		pandasHints(hints, text)
	}
	return hints, nil
}

// Field numbers and constants of Arrow's Message.fbs and Schema.fbs.
const (
	messageHeader  = 2
	schemaFields   = 1
	fieldName      = 0
	fieldTypeID    = 2
	fieldType      = 3
	fieldMetadata  = 6
	timestampZone  = 1
	metadataKey    = 0
	metadataValue  = 1
	timestampID    = 10
	continuationID = "\xff\xff\xff\xff"
)

// arrowHints reads an Arrow IPC schema message in base64. The reader of arrow-go is not used,
// because it allocates by the counts in the message, and a damaged count would end the process.
func arrowHints(hints map[string]hint, text string) (err error) {
	defer func() {
		if fault := recover(); fault != nil { // flatbuffers checks no offset
			err = fmt.Errorf("%v", fault)
		}
	}()
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return err
	}
	data = bytes.TrimPrefix(data, []byte(continuationID))[lengthBytes:]
	message := flatTable{flatbuffers.Table{Bytes: data, Pos: flatbuffers.GetUOffsetT(data)}}
	for _, f := range message.child(messageHeader).children(schemaFields) {
		var h hint
		if f.GetUint8Slot(slot(fieldTypeID), 0) == timestampID {
			h.zone = f.child(fieldType).text(timestampZone)
			h.naive = h.zone == ""
		}
		metadata := map[string]string{}
		for _, kv := range f.children(fieldMetadata) {
			metadata[kv.text(metadataKey)] = kv.text(metadataValue)
		}
		if metadata["ARROW:extension:name"] == "pandas.period" {
			var period struct{ Freq string }
			if err := json.Unmarshal([]byte(metadata["ARROW:extension:metadata"]), &period); err != nil {
				return err
			}
			h.period = period.Freq
		}
		hints[f.text(fieldName)] = h
	}
	return nil
}

// flatTable reads the fields of a flatbuffers table by number.
type flatTable struct{ flatbuffers.Table }

// slot returns the position of a field in the vtable, after its two size fields.
func slot(field flatbuffers.VOffsetT) flatbuffers.VOffsetT { return 2 * (field + 2) }

func (f flatTable) offset(field flatbuffers.VOffsetT) flatbuffers.UOffsetT {
	return flatbuffers.UOffsetT(f.Offset(slot(field)))
}

func (f flatTable) at(pos flatbuffers.UOffsetT) flatTable {
	return flatTable{flatbuffers.Table{Bytes: f.Bytes, Pos: f.Indirect(pos)}}
}

func (f flatTable) child(field flatbuffers.VOffsetT) flatTable { return f.at(f.Pos + f.offset(field)) }

func (f flatTable) children(field flatbuffers.VOffsetT) (list []flatTable) {
	if o := f.offset(field); o != 0 {
		for i := range flatbuffers.UOffsetT(f.VectorLen(o)) {
			list = append(list, f.at(f.Vector(o)+i*flatbuffers.SizeUOffsetT))
		}
	}
	return list
}

func (f flatTable) text(field flatbuffers.VOffsetT) string {
	if o := f.offset(field); o != 0 {
		return f.String(f.Pos + o)
	}
	return ""
}

// pandasHints adds what pandas records, which is all there is in files of fastparquet. Python
// writes NaN into JSON, so metadata that does not parse is no sign of damage.
func pandasHints(hints map[string]hint, text string) {
	var pandas struct {
		Columns []struct {
			Name     any    `json:"name"`
			Field    any    `json:"field_name"`
			Type     string `json:"numpy_type"`
			Metadata struct{ Timezone string }
		}
	}
	if json.Unmarshal([]byte(text), &pandas) != nil {
		return
	}
	for _, c := range pandas.Columns {
		name, ok := c.Field.(string)
		if !ok {
			name, _ = c.Name.(string)
		}
		h := hints[name]
		if !h.naive {
			h.zone = cmp.Or(h.zone, c.Metadata.Timezone)
		}
		if freq, ok := strings.CutPrefix(c.Type, "period["); ok {
			h.period = strings.TrimSuffix(freq, "]")
		}
		hints[name] = h
	}
}

// timeWriter returns the writer of timestamps; adjusted says that Parquet's type declares UTC.
func (h hint) timeWriter(adjusted bool, seconds func(value []byte) int64) writer {
	if h.zone == "" && (h.naive || !adjusted) {
		return func(dst, v []byte) ([]byte, cells.Type) { return cells.AppendLocal(dst, seconds(v)) }
	}
	zone, err := loadZone(h.zone)
	if err != nil {
		return unsupported(fmt.Sprintf("the time zone %q", h.zone))
	}
	return func(dst, v []byte) ([]byte, cells.Type) { return cells.AppendInstant(dst, seconds(v), zone) }
}

// loadZone returns the zone of a name or an offset, and nil for "".
func loadZone(name string) (zone *time.Location, err error) {
	for _, layout := range []string{"-07:00", "-0700", "-07"} {
		if t, err := time.Parse(layout, strings.TrimPrefix(name, "UTC")); err == nil {
			_, offset := t.Zone()
			return time.FixedZone(name, offset), nil
		}
	}
	switch {
	case strings.EqualFold(name, "UTC"):
		return time.UTC, nil
	case name != "":
		return time.LoadLocation(name)
	}
	return zone, nil
}

// unnamedIndex matches the column in which pandas stores an index without a name.
var unnamedIndex = regexp.MustCompile(`^__index_level_\d+__$`)
