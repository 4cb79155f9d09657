package main

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/soak/simulation"
	"bcm/internal/test/testenv"
)

// soak runs the program, fails the test if that fails, and returns its output.
func soak(t *testing.T, args ...string) string {
	t.Helper()
	t.Parallel()

	_, err := exec.LookPath("ip")
	if err != nil || os.Geteuid() != 0 || runtime.GOARCH != "amd64" {
		t.Skip("needs root, the command ip, and amd64")
	}

	args = append(args, "-shrink", "0", "-parallel", "1", "-logs", "../../../.stamps/soak/"+t.Name())
	out, err := exec.Command(testenv.SimulationProgram(t, "soak"), args...).CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Error(err)
	}

	return string(out)
}

// soakWithFault takes steps, and fails the test also if their fault was not possible.
func soakWithFault(t *testing.T, steps string) {
	t.Helper()

	if strings.Contains(soak(t, "-steps", steps), "\n0 faults") {
		t.Error("the fault was not possible; see steps.log")
	}
}

func TestSeeds(t *testing.T) {
	for _, seed := range testenv.Size([]string{"6807", "6810"}, []string{"6807", "6810", "6401", "6506"}) {
		t.Run(seed, func(t *testing.T) { soak(t, "-seed", seed, "-rounds", "1") })
	}
}

func TestDatabase(t *testing.T) {
	testenv.Long(t, "backs up a real server for two weeks")
	soak(t, "-steps", "database:1")
}

// These steps have found faults.
func TestFindings(t *testing.T) {
	testenv.Long(t, "each needs a grid, and the faults have quicker tests of their own")

	for name, steps := range map[string]string{
		"an emptied placement":    "copies:6279 state-copies:1 heal:0",
		"damage in an only copy":  "blob-changed:2573 days:1 heal:0",
		"a state before a move":   "older-state:1 move:1 move:2 wait:1 swap-folders:1 older-state:1 heal:0",
		"a jump in a rotation":    "rotate-ca:838 time-server:2281 days:1 heal:0",
		"an emptied primary":      "older-state:1 move:1 move:2 wait:1 days:1 older-state:1 heal:0",
		"a bucket that refuses":   "bucket-full:818 repair:3076 bucket:3849 look:4800 heal:0",
		"a copy and a clock":      "move:5116 add-client:7138 clock:2313 look:7739",
		"no majority of disks":    "shut-down:3272 disk-full:1202 look:1952",
		"a jump on a full disk":   "disk-full:3373 time-server:9417 heal:0",
		"a kit before a failover": "recover:1 primary-dies:1 recover:1 look:0 heal:0",
		"a removed task":          "server-tasks:1 server-dies:4 server-tasks:4 look:0 heal:0",
	} {
		t.Run(name, func(t *testing.T) { soak(t, "-steps", steps) })
	}

	// Each of these has one fault that judges the grid itself. With the seed 14, no byte is left, and the operator
	// frees the space on the storage's host. With the others, the operator waits for the prunes.
	for name, steps := range map[string]string{
		"two storages on a machine":  "on-disks:0 small-disks:1 big-server:1 lose-machine:5",
		"a full primary":             "no-room:21",
		"a full primary at once":     "no-room:14",
		"a full copy":                "full-copy:5",
		"a full copy at once":        "full-copy:14",
		"a target that is too small": "small-branch:5",
		"a primary that dies ahead":  "primary-dies:1",
	} {
		t.Run(name, func(t *testing.T) { soakWithFault(t, steps+" look:0 heal:0") })
	}
}

// The seeds choose the client and the harm. client1 has one copy, the others have two.
func TestDamagedCopies(t *testing.T) {
	testenv.Long(t, "each needs a grid")

	for name, steps := range map[string]string{
		"a drain of a changed only copy":  "damaged-drain:50",
		"a drain meets a bad sector":      "damaged-drain:36",
		"a pack is missing after a prune": "damaged-prune:24",
		"a pack is changed after a prune": "damaged-prune:12",
		"an older image starts twice":     "image-twice:24",
		"a clone takes a backup":          "clone:24",
		"a bad sector in a pack":          "bad-sector:24",
		"a bad sector in a header":        "bad-sector:12",
		"a bad sector in an only copy":    "bad-sector:6",
		"stray files":                     "stray-files:24",
	} {
		t.Run(name, func(t *testing.T) { soakWithFault(t, "on-disks:0 "+steps+" look:0 heal:0") })
	}
}

func TestBalanceAndStripes(t *testing.T) {
	testenv.Long(t, "each needs a grid")

	for name, steps := range map[string]string{
		"moves":      "balance:1 shut-down:7 backup:1 look:0 heal:0 older-state:1 balance:2 older-state:1 heal:0",
		"stripes":    "stripes:1 stripes:2 stripes:3 days:1 disk-full:3 backup:2 look:0 heal:0 free:0",
		"at once":    "stripes:1 stripes:2 stripes:3 days:1 empty-bin:4 free-space:1 kill:1 free-space:2 heal:0",
		"a recovery": "state-copies:1 recover:1 stripes:1 stripes:2 stripes:3 recover:1 heal:0",
	} {
		t.Run(name, func(t *testing.T) { soak(t, "-steps", steps) })
	}
}

func TestTroubleWithShares(t *testing.T) {
	testenv.Long(t, "needs a grid")
	soak(t, "-steps", "swap-folders:1 new-inodes:2 same-times:3 share-fails:4 backup:5 change:6 days:0 heal:0")
}

func TestRetentionBinAndRestores(t *testing.T) {
	testenv.Long(t, "each needs a grid")

	for name, steps := range map[string]string{
		"an unreadable folder": "unreadable:13 days:1 look:0 accept:1 days:8 look:0 heal:0",
		"suspicious backups":   "path-gone:4 retention:4 shrink:1 days:4 accept:1 advice:1 look:0 heal:0",
		"a partial image":      "half-image:1 days:3 look:0 heal:0 free:0",
		"the bin":              "delete:1 change:1 days:7 undelete:1 empty-bin:4 days:8 undelete:3 heal:0 free:0",
		"the bin and prunes":   "bin-prunes:1 free:0",
		"the only backup":      "empty-bin:3887 look:9595",
		"mounts and imports":   "mount:1 import:1 days:3 mount:2 import:2 look:0 heal:0",
		"killed restores":      "kill-restore:1 kill-restore:0 kill-restore:4 attributes:1 heal:0",
	} {
		t.Run(name, func(t *testing.T) { soak(t, "-steps", steps) })
	}
}

// With this seed, rotate-ca takes one step forward.
func TestLeaversAndRecoveriesDuringARotation(t *testing.T) {
	testenv.Long(t, "needs a grid")
	soak(t, "-steps", "backup:1 leaver:1 "+strings.Repeat("rotate-ca:3 recover:1 recover:2 ", 3)+"leaver:2 heal:0")
}

func TestMachineThatNeverJoins(t *testing.T) {
	testenv.Long(t, "needs a grid")
	soakWithFault(t, "never-joins:1 look:0")
}

// The seeds of cloned-host choose a client's agent and a backup manager.
func TestBackupsComeFromTheRightMachine(t *testing.T) {
	testenv.Long(t, "needs a grid")

	out := soak(t, "-steps", "host-away:1 cloned-host:1 cloned-host:3 days:1 look:0 heal:0")
	if !strings.Contains(out, "\n3 faults") {
		t.Error("a fault was not possible; see steps.log")
	}
}

func TestDisturbedServers(t *testing.T) {
	testenv.Long(t, "needs a grid")
	soak(t, "-steps", "server:1 server:2 server:3 server:4 days:1 look:0 heal:0 server:5 server:6 look:0 heal:0 "+
		"server:7 server:8 look:0 heal:0 server:9 server:10 server:11 server:12 days:2 look:0 heal:0")
}

// A client moves there and back. Its server dies and returns, is installed anew and refilled, and is installed anew
// after a rescue.
func TestMovesAndDeadServers(t *testing.T) {
	testenv.Long(t, "needs a grid")

	out := soak(t, "-steps", "server-tasks:1 server-tasks:4 server-move:1 server-move:4 server-dies:4 heal:0 "+
		"server-dies:6 repair:1 look:0 heal:0 server-dies:5 heal:0")
	if !strings.Contains(out, "2 server-move, 2 server-tasks") || !strings.Contains(out, "\n3 faults") {
		t.Error("a step was not possible; see steps.log")
	}
}

func TestNamesakesOnServers(t *testing.T) {
	testenv.Long(t, "needs a grid")
	soak(t, "-steps", "users:1 people:1 people:2 older-state:1 people:3 people:4 look:0 older-state:1 people:5 heal:0")
}

// Each step fails if it leaves an alert, or sends other messages than it should.
func TestHarmlessEvents(t *testing.T) {
	t.Run("weekends", func(t *testing.T) { soak(t, "-steps", "laptop-sleeps:1 laptop-weekend:1 all-off:1") })
	t.Run("changes", func(t *testing.T) {
		testenv.Long(t, "each event waits for messages")
		soak(t, "-steps", "rolling-restart:1 reboots:1 leader-cable:1 five-managers:1 retire-storage:1 "+
			"retire-server:1 renumber:1 move-manager:1")
	})
}

func TestShrink(t *testing.T) {
	steps := simulation.Plan(1, 3)
	needed := []simulation.Step{steps[3], steps[40], steps[41], steps[len(steps)-1]}

	got := shrink(steps, time.Now().Add(time.Hour), func(fewer []simulation.Step) bool {
		return !slices.ContainsFunc(needed, func(s simulation.Step) bool { return !slices.Contains(fewer, s) })
	})
	if !slices.Equal(got, needed) {
		t.Errorf("got %v, want %v", got, needed)
	}
}

func TestPrintedStepsCanBeRepeated(t *testing.T) {
	for seed := range uint64(50) {
		want := simulation.Plan(seed, 2)
		got, err := simulation.ParseSteps(simulation.FormatSteps(want))
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("seed %d: got %v and %v, want %v", seed, got, err, want)
		}
	}

	for _, text := range []string{"backup", "backup:x", "dance:1"} {
		if _, err := simulation.ParseSteps(text); err == nil {
			t.Errorf("%q: got no error", text)
		}
	}
}
