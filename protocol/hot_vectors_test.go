package protocol

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// edgeWord returns a word near a limit of an integer form, or a missing value.
func edgeWord(rnd *rand.Rand) uint64 {
	edges := []uint64{0, 1 << 8, 1 << HeadYearBits, 1 << 16, 1 << 32, 1 << 63, MissingBits}
	return edges[rnd.IntN(len(edges))] + rnd.Uint64N(3) - 1
}

// usualWords returns n words from 1<<30 on, of which one in every few is an edgeWord.
func usualWords(rnd *rand.Rand, n int) []uint64 {
	words, every := make([]uint64, n), 1+rnd.IntN(40)
	for i := range words {
		if words[i] = 1<<30 | 1<<10 | rnd.Uint64N(1<<32); rnd.IntN(every) == 0 {
			words[i] = edgeWord(rnd)
		}
	}
	return words
}

func TestVectorLoopsEqualThePortableOnes(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for range 3_000 {
		rows, width := 1+rnd.IntN(20), HeadWords+rnd.IntN(8)
		apart := rows + rnd.IntN(3)
		p := PackedReports{Words: usualWords(rnd, rows*width), Width: width}
		for range rnd.IntN(6) {
			p.Places = append(p.Places, rnd.Int32N(int32(width)))
		}
		got, want := make([]byte, 8*apart*len(p.Places)+8), make([]byte, 8*apart*len(p.Places)+8)
		gotHeads, wantHeads := make([]uint64, HeadWords*apart+1), make([]uint64, HeadWords*apart+1)
		if p.transpose(got, gotHeads, apart) != p.transposeRows(want, wantHeads, apart) ||
			!bytes.Equal(got, want) || !slices.Equal(gotHeads, wantHeads) {
			t.Fatalf("transpose of %+v:\ngot  %x %x\nwant %x %x", p, got, gotHeads, want, wantHeads)
		}

		var values []byte
		for _, word := range usualWords(rnd, 8*rows) {
			values = binary.LittleEndian.AppendUint64(values, word)
		}
		got, want = bytes.Repeat([]byte{0xff}, rows), bytes.Repeat([]byte{0xff}, rows)
		if markMissing(got, values) != markMissingPortable(want, values) || !bytes.Equal(got, want) {
			t.Fatalf("missing among %x: got %x, want %x", values, got, want)
		}

		words := usualWords(rnd, rows+rnd.IntN(spareWords+3))
		for _, f := range []*integerForm{&uint32Dates, &usualYears} {
			got, want = make([]byte, rows*f.size+spareBytes), make([]byte, rows*f.size+spareBytes)
			n, m := f.put(got, words, 1, rows), f.putPortable(want, words, 1, rows)
			if n != m || !bytes.Equal(got[:n*f.size], want[:n*f.size]) {
				t.Fatalf("%d of %x: got %d, %x, want %d, %x", rows, words, n, got, m, want)
			}
		}
	}
}

func TestSeriesPageEncodesAsResultDoes(t *testing.T) {
	rnd, texts := rand.New(rand.NewPCG(3, 4)), make([]string, 100)
	for i := range texts {
		texts[i] = fmt.Sprintf("text %d", i)
	}
	page := SeriesPage{Types: texts, Periods: texts}
	for range 1_000 {
		page.Rows, page.Columns = 0, 1+rnd.IntN(6)
		page.Reports, page.Keys, page.Long, page.Groups = nil, nil, nil, nil
		r, columns, names := &Result{With: WithReports}, make([][]float64, page.Columns), 1+rnd.Uint64N(100)
		for g := range 1 + rnd.IntN(6) {
			s, rows, width := &Subject{Key: strings.Repeat("k", 1+4*g)}, 1+rnd.IntN(14), HeadWords+1+rnd.IntN(6)
			p := PackedReports{Words: usualWords(rnd, rows*width), Width: width}
			for range page.Columns {
				p.Places = append(p.Places, int32(min(1, rnd.IntN(20))*(HeadWords+rnd.IntN(width-HeadWords))))
			}
			for words := range slices.Chunk(p.Words, width) {
				typ, period, year := rnd.Uint64N(names), rnd.Uint64N(names), max(1, words[2]%(1<<HeadYearBits))
				words[2] = (typ<<HeadNameBits|period)<<HeadYearBits | year
				h := Head{ReportDate: int64(words[0]), Type: texts[typ], Period: texts[period], Year: int32(year)}
				if int64(words[1]) != NoDate {
					h.DeclareDate = At(int64(words[1]))
				}
				r.Subjects, r.Heads = append(r.Subjects, s), append(r.Heads, h)
				for c, offset := range p.Places {
					v := Missing
					if offset > 0 {
						if v = math.Float64frombits(words[offset]); math.IsNaN(v) { // the only NaN that is stored
							v, words[offset] = Missing, MissingBits
						}
					}
					columns[c] = append(columns[c], v)
				}
			}
			page.Rows += rows
			page.Reports, page.Groups = append(page.Reports, p), append(page.Groups, int32(rows))
			page.Keys, page.Long = append(page.Keys, ShortKeyOf(s.Key)), append(page.Long, s.Key)
			r.Groups = append(r.Groups, int32(page.Rows))
		}
		r.Values = slices.Concat(columns...)
		dirty := bytes.Repeat(binary.LittleEndian.AppendUint64(nil, MissingBits), rnd.IntN(1_000)+1)[rnd.IntN(8):]
		if got, want := page.AppendTo(dirty[:0]), r.AppendTo(nil); !bytes.Equal(got, want) {
			t.Fatalf("got  %x\nwant %x", got, want)
		}
	}
}
