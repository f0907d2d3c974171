package compare

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// otherSuffix ends the label of the side that runs Options.Against.
const otherSuffix = " (other build)"

// againstKey is the key of the ratio between the two builds.
const againstKey = "against"

// baseRelease is the release against which all floors are set, so that a run builds only one.
const baseRelease = "0.7.0"

// noWorse returns the ratio to baseRelease that guards a metric against regressions.
func noWorse(of metric) ratio {
	if of.higherIsBetter {
		return ratio{of: of, floor: 0.95, aim: 1}
	}
	return ratio{of: of, floor: 1.05, aim: 1}
}

// alsoAgainst returns a second ratio to baseRelease, for a benchmark that is measured in slices.
func alsoAgainst(key string, r ratio) ratio {
	r.key, r.peers = key, []string{subject + otherSuffix}
	return inSlices(r)
}

// openOther opens the lab of Options.Against, which closes with l, and returns that build's
// version.
func (l *lab) openOther(ctx context.Context) (string, error) {
	version, err := l.versionOf(ctx, l.o.Against)
	if err != nil {
		return "", err
	}
	if l.other, err = openLab(l.o); err != nil {
		return "", err
	}
	l.other.markets, l.other.daily.files, l.other.app.markets = l.markets, l.daily.files, l.app.markets
	l.closers = append(l.closers, l.other.close)
	l.other.release, _, _ = strings.Cut(version, " ")
	return versionPrefix + version, nil
}

// versionPrefix begins the output of kamaitachi version.
const versionPrefix = "kamaitachi "

// versionOf returns the version of a build, such as "0.7.0 (ae70b3f3)".
func (l *lab) versionOf(ctx context.Context, program string) (string, error) {
	out, err := l.output(ctx, program, "version")
	if err != nil {
		return "", err
	}
	line, _, _ := strings.Cut(out, "\n")
	version, found := strings.CutPrefix(line, versionPrefix)
	if !found {
		return "", fmt.Errorf("%s is not a build of kamaitachi: its version is %.80q", program, line)
	}
	return version, nil
}

// planned returns the benchmark as a run measures it: the subject is followed by its twin of the
// other build, and the ratio of the two is added. With Options.Floors, only the ratios
// of the two remain.
func (b *benchmark) planned(l *lab) *benchmark {
	p := *b
	p.ratios = slices.Clone(b.ratios)
	p.builds = ratio{}
	if b.hasTwin(l.other) {
		twin := otherBuild{b.sides[0]}
		builds := b.ratioToOther()
		builds.key, builds.peers = againstKey, []string{twin.label()}
		builds.sliced = builds.sliced && l.other != nil
		p.builds = builds
		p.sides = []side{b.sides[0], twin}
		if l.o.Floors {
			p.ratios = slices.DeleteFunc(p.ratios, func(r ratio) bool { return !r.comparesBuilds() })
		} else {
			p.sides = append(p.sides, b.sides[1:]...)
		}
		p.ratios = append(p.ratios, builds)
	}
	for i := range p.ratios {
		r := &p.ratios[i]
		r.sliced = r.sliced && p.builds.sliced
		if r.comparesBuilds() && r.floor != 0 && !r.anyBuild && l.other != nil && l.other.release != baseRelease {
			r.floor, r.aim = 0, 0
			r.unjudged = "not judged: the floor is against release " + baseRelease + ", and the other build is " + l.other.release
		}
	}
	return &p
}

// hasTwin reports whether the benchmark has a side for another build, which may be nil. Without a
// build, that side shows that a floor was not judged.
func (b *benchmark) hasTwin(other *lab) bool {
	if b.alone {
		return b.hasFloor() && (other == nil || other.release == baseRelease)
	}
	return other != nil || b.hasFloor() || len(b.ratios) == 0
}

func (r *ratio) comparesBuilds() bool { return strings.HasSuffix(r.peers[0], otherSuffix) }

// ratioToOther selects the metric and the targets of the ratio to another build.
func (b *benchmark) ratioToOther() ratio {
	if b.builds.of.take != nil {
		return b.builds
	}
	return ratio{of: b.ratios[0].of}
}

// hasFloor reports whether Options.Floors can run the benchmark.
func (b *benchmark) hasFloor() bool { return b.builds.floor != 0 }

// otherBuild is a side whose programs are those of Options.Against. The load generator stays that
// of this build.
type otherBuild struct{ side }

func (o otherBuild) label() string { return o.side.label() + otherSuffix }

func (o otherBuild) open(ctx context.Context, t *trial) (meter, error) {
	if t.other == nil {
		return nil, absent("floors are judged with -against")
	}
	options := *t.o
	options.Program = options.Against
	t.other.o, t.other.core, t.other.sampleFile = &options, t.core, t.sampleFile
	t.ends = append(t.ends, t.other.endTrial)
	// The builds share the rate of an open loop, the results to agree on, and the size of a slice.
	return o.side.open(ctx, &trial{lab: t.other, name: t.name, half: t.half, screened: t.screened, slices: t.slices})
}
