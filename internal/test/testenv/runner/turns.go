package main

import (
	"fmt"
	"regexp"
	"slices"

	"bcm/internal/test/testenv"
)

// turn returns a suite that takes some minutes. It may use a seed that no earlier turn had.
type turn func(seed uint64) suite

func always(s suite) turn { return func(uint64) suite { return s } }

// These find the packages that a kind of turns can teach something new.
var (
	usesSeeds = regexp.MustCompile(`testenv\.(Seeds|FirstSeed)\(`)
	usesSizes = regexp.MustCompile(`testenv\.(Seeds|Size|Large)\b`)
	usesFiles = regexp.MustCompile(`\.TempDir\(`)
)

// sequentialPackages start no goroutines, and the race detector makes their many seeds take minutes.
var sequentialPackages = []string{
	"bcm/agent/storage/contents",
	"bcm/api/configapi",
	"bcm/cluster/plan",
	"bcm/fsm/command",
}

// turnsByKind returns all turns of "make sweep".
func turnsByKind(all packages) (map[string][]turn, error) {
	kinds := map[string][]turn{"large": {always(chromium().withLongTests().withEnv(testenv.LargeVariable + "=1"))}}
	add := func(kind string, turns ...turn) { kinds[kind] = append(kinds[kind], turns...) }
	withRaces := all.except(all.below("bcm/internal/test")...).except(deploy).except(sequentialPackages...)

	for _, pkg := range all {
		source, err := testSource(pkg)
		if err != nil {
			return nil, err
		}

		for _, fuzzer := range declared(source, "Fuzz") {
			add("fuzz", always(fuzz(pkg, fuzzer)))
		}
		if usesSeeds.MatchString(source) {
			add("seeds", newGrids, newSeeds(pkg)) // the simulation finds the most, so it has every other turn
		}
		if slices.Contains(withRaces, pkg) {
			add("race", always(goTest(folderOf(pkg), pkg).withRaceDetector()))
		}

		for _, piece := range pieces(pkg, source) {
			if usesSizes.MatchString(source) {
				add("large", always(piece.withEnv(testenv.LargeVariable+"=1")))
			}
			if usesFiles.MatchString(source) {
				add("disks", always(withDefaultTimeouts(piece.onDisk())))
			}
		}
	}

	return kinds, nil
}

// pieces divides the tests of a package, long ones included, so that a sweep can end soon after its time.
func pieces(pkg, source string) (all []suite) {
	size := 40
	if pkg == e2e {
		size = 6
	}

	isOfSystem := func(test string) bool { return slices.Contains(systemTests(), test) }
	for tests := range slices.Chunk(slices.DeleteFunc(declared(source, "Test"), isOfSystem), size) {
		piece := goTest(folderOf(pkg)+" from "+tests[0], pkg).withFlags("-run=" + patternOf(tests...))
		if subtests := systemSubtests(tests); len(subtests) > 0 {
			piece = piece.skipping(subtests...)
		}

		all = append(all, piece.withLongTests())
	}

	return all
}

func withDefaultTimeouts(s suite) suite {
	for _, name := range testenv.RaftVariables {
		s = s.withEnv(name + "=")
	}

	return s
}

func fuzz(pkg, fuzzer string) suite {
	return goTest(folderOf(pkg)+" "+fuzzer, pkg).withFlags("-run=^$", "-fuzz="+patternOf(fuzzer), "-fuzztime=1m")
}

func newSeeds(pkg string) turn {
	return func(seed uint64) suite {
		return goTest(folderOf(pkg), pkg).withEnv(fmt.Sprint(testenv.SeedVariable, "=", seed))
	}
}

func newGrids(seed uint64) suite {
	s := makeTarget("soak").withFlags(fmt.Sprint("SEED=", seed), "SEEDS=2", "TIME=")
	s.name = "the simulation"

	return s
}
