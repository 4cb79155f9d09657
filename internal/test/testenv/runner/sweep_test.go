package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"
)

func TestSweepContinuesWhereItStopped(t *testing.T) {
	inNewClone(t)
	check(t, writeJSON(sweepFile, map[string]progress{"rested": {Spent: time.Hour}}))

	kinds := map[string][]turn{
		"rested": {always(script("never", ""))},
		"next":   {always(script("a", "")), always(script("b", "false")), always(script("c", ""))},
	}

	sweep := func(until string) (string, error) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		out := &cancelling{at: "start next: " + until, cancel: cancel}
		err := session{out, io.Discard}.takeTurns(ctx, kinds, time.Hour)

		return out.String(), err
	}

	out, err := sweep("c")
	if !errors.Is(err, errFailed) || !strings.Contains(out, "This has failed: sh -c") {
		t.Errorf("got %v and:\n%s\nwant the command that has failed", err, out)
	}

	_, _ = sweep("b") // an interruption counts as a failure
	if ran := takeRuns(); ran != "a b c a" {
		t.Errorf("got the turns %q, want them to go on with c", ran)
	}
}

func TestSweepHasEachKindOfTurns(t *testing.T) {
	kinds, err := turnsByKind(inRoot(t))
	check(t, err)

	for kind, want := range map[string]string{
		"seeds": "BCM_TEST_SEED=7 go test -count=1 -vet=off -timeout=50m -p=4 bcm/internal/test/rights",
		"large": "^TestStartWithMillionObjects$",
		"disks": "BCM_RAFT_HEARTBEAT= ",
		"race":  "-race bcm/api/rest",
		"fuzz":  "-fuzz='^FuzzGridFile$'",
	} {
		var commands string
		for _, next := range kinds[kind] {
			commands += next(7).commandLine() + "\n"
		}

		if !strings.Contains(commands, want) {
			t.Errorf("%s: got no turn with %q", kind, want)
		}
	}
}

func TestSweepLeavesOutSystems(t *testing.T) {
	source := "func TestPatroni(t *testing.T) {}\nfunc TestStoreIsABackend(t *testing.T) {}\n"

	got := pieces(e2e, source)[0].commandLine()
	want := "-run='^TestStoreIsABackend$' -skip='^TestStoreIsABackend$/^radosgw$' " + e2e
	if !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}
