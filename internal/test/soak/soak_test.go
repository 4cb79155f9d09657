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

// tell takes the steps of a story, and returns the output.
func tell(t *testing.T, story string) string {
	t.Helper()

	steps, err := simulation.ParseSteps(story)
	if err != nil || slices.ContainsFunc(steps, simulation.Step.IsSeeded) {
		t.Fatalf("got %v; a story names its choices, as make soak prints them after \"by name\"", err)
	}

	return soak(t, "-steps", story)
}

// tellWithFault fails the test also if the story's fault was not possible.
func tellWithFault(t *testing.T, story string) {
	t.Helper()

	if strings.Contains(tell(t, story), "\n0 faults") {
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
	tell(t, "database")
}

func TestAttack(t *testing.T) {
	testenv.Long(t, "nobody looks for days")
	tell(t, testenv.Size("attack:clients=4,days=15 heal", "attack:clients=20,days=60 heal"))
}

const twoMoves = "move:client=client3,storage=bucket1 move:client=client1,storage=disk2 wait:seconds=119"

// These steps have found faults.
func TestFindings(t *testing.T) {
	testenv.Long(t, "each needs a grid, and the faults have quicker tests of their own")

	for name, story := range map[string]string{
		"a link to the leader":    "cut:from-leader=yes backup look heal",
		"an emptied placement":    "copies:client=client1,copies=3 state-copies heal",
		"a state before a move":   "older-state " + twoMoves + " swap-folders:source=task3 older-state heal",
		"a jump in a rotation":    "rotate-ca:steps=2 time-server:during-backup,by=400d days:hours=84 heal",
		"an emptied primary":      "older-state " + twoMoves + " days:hours=84 older-state heal",
		"a bucket that refuses":   "bucket-full:during-backup,task=task3 repair bucket:answer=403 look heal",
		"no majority of disks":    "shut-down:during-backup,of=task2,machine=manager3 disk-full:machine=manager2 look",
		"a kit before a failover": "recover primary-dies:during-backup,task=task3 recover look heal",
		"a pack lost in a prune":  "damaged-prune:repository=client1,harm=missing look heal",
		"a removed task":          "server-tasks:new-client,server=sesam3 server-dies server-tasks look heal",

		"damage in an only copy": `move:client=client1,storage=bucket1 wait:seconds=60
			blob-changed:machine=bucket1,blob=p,client=client1 days:hours=84 heal`,
		"a bad sector after a bucket's purge": `move:client=client1,storage=bucket1 move:client=client1,storage=disk2
			wait:seconds=60 days:hours=30 wait:seconds=60 change:files=3
			bad-sector:repository=client1,harm=wholly-unreadable days:hours=66 heal`,
		"old copies of a given-up backup": `on-disks move:client=client1,storage=disk2 wait:seconds=60
			move:client=client1,storage=disk3 wait:seconds=60 change:files=3 pack-changed:repository=client1
			repair-yes:repository=client1,scrub heal`,
		"a changed key in one of two copies": `move:client=client1,storage=bucket1 wait:seconds=60
			copies:client=client1,copies=2 wait:seconds=60
			blob-changed:machine=bucket1,blob=kopia.repository,client=client1 days:hours=84 heal`,
		"a copy and a clock": `move:client=client1,storage=bucket1 add-client:copies=3,task=task4
			clock:during-backup,machine=bucket1,by=30d look`,
		"a leader that its clock locks out": `on-disks wait:seconds=100
			clock:machine=leader,by=30d look heal`,
		"a lost backup in the bin of a full disk": `on-disks clone:repository=client1 change:files=3 heal
			no-room:task=task1,on-host,no-byte-left look heal`,
		"a jump on a full disk": `disk-full:during-backup,of=task3,machine=manager2
			time-server:during-backup,of=task2,by=400d heal`,
	} {
		t.Run(name, func(t *testing.T) { tell(t, story) })
	}

	// Each of these has one fault that judges the grid itself.
	for name, story := range map[string]string{
		"two storages on a machine":  "on-disks small-disks:mib=128,mib2=1024,mib3=128 big-server lose-machine",
		"a full primary":             "no-room:task=task1",
		"a full primary at once":     "no-room:task=task3,on-host,no-byte-left",
		"a full copy":                "full-copy:task=task2",
		"a full copy at once":        "full-copy:task=task3,on-host,no-byte-left",
		"a target that is too small": "small-branch:task=task2",
		"a primary that dies ahead":  "primary-dies:during-backup,task=task3",
	} {
		t.Run(name, func(t *testing.T) { tellWithFault(t, story+" look heal") })
	}
}

// The nodes rely on their caches when the faults come.
func TestLongHistories(t *testing.T) {
	testenv.Long(t, "needs a grid")
	tell(t, `on-disks older-image:role=backup-storage many-runs:task=task2 blob-missing:blob=p backup:task=task2
		look heal many-runs:task=task2 older-image backup:task=task2 blob-missing:blob=xn
		clock:machine=leader,by=30d look heal`)
}

// The storage no longer reads each of so many indexes, and the node has good ones in its cache.
func TestChangedIndexInALongHistory(t *testing.T) {
	testenv.Long(t, "needs a grid")
	tellWithFault(t, "on-disks many-runs:task=task1 many-runs:task=task1 index-changed:repository=client1 look heal")
}

// client1 has one copy, and client2 has two.
func TestDamagedCopies(t *testing.T) {
	testenv.Long(t, "each needs a grid")

	for name, story := range map[string]string{
		"a drain of a changed only copy":  "damaged-drain:repository=client1,harm=changed,scrub",
		"a drain meets a bad sector":      "damaged-drain:repository=client1,harm=unreadable",
		"a pack is missing after a prune": "damaged-prune:repository=client2,harm=missing",
		"a pack is changed after a prune": "damaged-prune:repository=client2,harm=changed",
		"an older image starts twice":     "image-twice:repository=client2,only-storage",
		"a clone takes a backup":          "clone:repository=client2",
		"a bad sector in a pack":          "bad-sector:repository=client2,harm=unreadable",
		"a bad sector in a header":        "bad-sector:repository=client2,harm=wholly-unreadable",
		"a bad sector in an only copy":    "bad-sector:repository=client1,harm=unreadable",
		"stray files":                     "stray-files:repository=client2,file=.DS_Store",
	} {
		t.Run(name, func(t *testing.T) { tellWithFault(t, "on-disks "+story+" look heal") })
	}
}

// An operator does the most dangerous thing at the worst time.
func TestLastGoodCopy(t *testing.T) {
	testenv.Long(t, "each needs a grid")

	// A first give-up ends the minimum age of the blobs.
	const silentDamage = "pack-changed:repository=client2 "
	const noRoom = "no-healing:repository=client2,by=full-disk,harm=changed give-up"
	const repair = " repair-yes:repository=client2,scrub "

	for name, story := range map[string]string{
		"a trim during a refill":     "new-disk:repository=client2 give-up trim:repository=client2 give-up",
		"a removal during a refill":  "new-disk:repository=client2 retire:repository=client2",
		"a removal after damage":     silentDamage + "retire:repository=client2",
		"a repair without room":      noRoom + repair + "give-up",
		"a repair without a route":   "no-healing:repository=client2,by=cut" + repair + "days:hours=48",
		"fewer copies for days":      silentDamage + "copies:client=client2,copies=1 wait:seconds=60 days:hours=48",
		"fewer copies and a give-up": silentDamage + "copies:client=client2,copies=1 wait:seconds=60 give-up",
		"a damaged rewrite for days": "damaged-rewrite:repository=client1,harm=changed days:hours=48",
		"a given-up damaged rewrite": "damaged-rewrite:repository=client1,harm=changed give-up",

		"a disk behind its cache":      "damaged-rewrite:repository=client1,harm=changed-behind-the-cache give-up",
		"data that is stored again":    "stored-again:repository=client1 give-up",
		"older images of all managers": "older-managers:repository=client1 advice days:hours=48",
	} {
		t.Run(name, func(t *testing.T) { tellWithFault(t, "on-disks "+story+" look heal") })
	}

	// The give-up removes the old copy, for which the gate would read the whole bucket.
	for name, story := range map[string]string{
		"a damaged rewrite in a bucket": "damaged-rewrite:repository=client1,harm=changed,pack=q days:hours=84",
		"a bucket behind its cache":     "give-up wait:seconds=60 idle-rewrite:repository=client1",
	} {
		t.Run(name, func(t *testing.T) {
			tellWithFault(t, "move:client=client1,storage=bucket1 wait:seconds=60 "+story+" look heal")
		})
	}
}

// Two disks take turns while prunes move data, and are pulled. One then heals the only fixed copy of client1.
func TestRemovableDisks(t *testing.T) {
	testenv.Long(t, "needs a grid")

	out := tell(t, `on-disks state-copies add-removable change:files=3 add-removable days:hours=48 unmount-removable
		pull-removable:disk=offsite1,files=30,source=task1 look
		pull-removable:disk=offsite2,files=20,linger=40,source=task2 look
		mount-removable:disk=offsite1 unmount-removable bad-sector:repository=client1,harm=unreadable heal
		unmount-removable days:hours=84 days:hours=84 days:hours=84 look heal free`)
	if !strings.Contains(out, "2 add-removable") || !strings.Contains(out, "\n3 faults") {
		t.Error("a step was not possible; see steps.log")
	}
}

func TestBalanceAndStripes(t *testing.T) {
	testenv.Long(t, "each needs a grid")

	const stripes = "stripes:task=task3,stripes=3 stripes:task=task1,stripes=2 stripes:task=task1,stripes=2"
	for name, story := range map[string]string{
		"moves": `balance:disk=disk3,copies=2 shut-down:machine=disk1,passes,seconds=53 backup:task=task3 look heal
			older-state balance older-state heal`,
		"stripes": stripes + ` days:hours=84 disk-full:during-backup,of=task3,machine=leader,passes,seconds=71
			backup:task=task1 look heal free`,
		"at once": stripes + ` days:hours=84 empty-bin:all-of=client free-space:task=task3
			kill:during-backup,machine=leader free-space:task=task1 heal`,
		"a recovery": "state-copies recover " + stripes + " recover heal",
	} {
		t.Run(name, func(t *testing.T) { tell(t, story) })
	}
}

func TestTroubleWithShares(t *testing.T) {
	testenv.Long(t, "needs a grid")
	tell(t, `swap-folders:source=task3 new-inodes:source=task1 same-times:source=task1 share-fails:source=task2
		backup:task=task3 change:files=1,files2=1 days:hours=12 heal`)
}

func TestRetentionBinAndRestores(t *testing.T) {
	testenv.Long(t, "each needs a grid")

	for name, story := range map[string]string{
		"a partial image":    "half-image:source=task3 days:hours=18 look heal free",
		"the bin and prunes": "bin-prunes:source=task3 free",
		"the only backup":    "empty-bin:all-of=client look",
		"mounts and imports": "mount:backup=3 import:task=task3 days:hours=18 mount import:task=task1 look heal",

		"an unreadable folder": `unreadable:during-backup,of=task3,source=task3 days:hours=84 look
			accept days:hours=24 look heal`,
		"suspicious backups": `path-gone:source=task2 retention:task=task3,last=3,hourly=1,daily=5,monthly=1,yearly=1
			shrink:source=task3 days:hours=66 accept advice look heal`,
		"the bin": `delete:backup=3 change:files2=3,files3=1 days:hours=54 undelete:all-of=task
			empty-bin:all-of=none days:hours=24 undelete:all-of=none heal free`,
		"killed restores": `kill-restore:during-backup,backup=3,overwrite=never
			kill-restore:during-backup,backup=1,overwrite=always kill-restore:backup=3,overwrite=beside
			attributes:source=task3 heal`,
	} {
		t.Run(name, func(t *testing.T) { tell(t, story) })
	}
}

func TestLeaversAndRecoveriesDuringARotation(t *testing.T) {
	testenv.Long(t, "needs a grid")

	rotation := strings.Repeat("rotate-ca:steps=1 recover recover ", 3)
	tell(t, "backup:task=task3 leaver:manager=3 "+rotation+"leaver:manager=1 heal")
}

// The quota is a fault, so the step doesn't wait until the leaver is refused.
func TestLeaverJustBeforeARecovery(t *testing.T) {
	testenv.Long(t, "needs a grid")

	tell(t, "backup:task=task3 quota leaver:manager=2 lose-managers look heal")
}

func TestMachineThatNeverJoins(t *testing.T) {
	testenv.Long(t, "needs a grid")
	tellWithFault(t, "never-joins:during-backup look")
}

func TestBackupsComeFromTheRightMachine(t *testing.T) {
	testenv.Long(t, "needs a grid")

	out := tell(t, `host-away:during-backup,machine=backup2 cloned-host:during-backup,of=task4,role=backup-client
		cloned-host:during-backup,of=task4,role=backup-manager days:hours=84 look heal`)
	if !strings.Contains(out, "\n3 faults") {
		t.Error("a fault was not possible; see steps.log")
	}
}

func TestDisturbedServers(t *testing.T) {
	testenv.Long(t, "needs a grid")
	tell(t, `server:during-backup,fault=full,user=bob,server=sesam3
		server:during-backup,fault=disabled,user=bob,change=group,enabled,server=sesam2
		server:fault=away,user=bob,change=group,server=sesam1,kill days:hours=84 look heal
		server:fault=disabled,user=bob,change=password,server=sesam1 server:fault=image,user=ada,server=sesam2 look heal
		server:fault=refused,user=bob,change=user,server=sesam1,passes,seconds=55
		server:during-backup,fault=image,user=bob,change=password,server=sesam2 look heal
		server:fault=disabled,user=bob,change=user,server=sesam1,passes,seconds=115
		server:fault=garbled,user=bob,change=password,server=sesam1,answer=500,list=backups,passes,seconds=2
		server:fault=full,user=bob,change=password,server=sesam1
		server:fault=garbled,user=bob,change=password,server=sesam3,answer=html,list=backups,passes,seconds=109
		days:hours=6 look heal`)
}

// A client moves there and back. Its server dies and returns, is installed anew and refilled, and is installed anew
// after a rescue.
func TestMovesAndDeadServers(t *testing.T) {
	testenv.Long(t, "needs a grid")

	out := tell(t, `server-tasks:new-client,server=sesam3 server-tasks server-move:watch=10 server-move:watch=10
		server-dies heal server-dies:erased,no-rescue repair look heal server-dies:erased heal`)
	if !strings.Contains(out, "2 server-move, 2 server-tasks") || !strings.Contains(out, "\n3 faults") {
		t.Error("a step was not possible; see steps.log")
	}
}

func TestNamesakesOnServers(t *testing.T) {
	testenv.Long(t, "needs a grid")
	tell(t, `users:user=ada people:namesakes,account=1,do=leave,do2=take-over,do3=restrict,do4=link
		people:namesakes,account=3,do=disable,do2=password,do3=link,do4=rename-group older-state
		people:namesakes,account=6,do=disable,do2=rename-group,do3=take-over,do4=restrict
		people:account=4,do=rename-group,do2=take-over,do3=password,do4=restrict look older-state
		people:account=3,do=restrict,do2=rename-group,do3=disable,do4=link heal`)
}

func TestChainsAndClientsOfServers(t *testing.T) {
	testenv.Long(t, "needs a grid")

	out := tell(t, `same-name:server=sesam1 same-name:server=sesam3,waits
		server:fault=chain,user=bob,server=sesam1 look
		server:fault=chain,user=bob,change=password,server=sesam2 look heal`)
	if !strings.Contains(out, "2 same-name") || !strings.Contains(out, "\n2 faults") {
		t.Error("a step was not possible; see steps.log")
	}
}

// The older state names an earlier process of the storage, so this one must wait. Meanwhile, the only manager that it
// still knows stops.
func TestNodeMissesTheNewManagers(t *testing.T) {
	testenv.Long(t, "needs a grid")

	tell(t, `recover reboots:machine3=disk2 reboots:machine3=disk2 quota recover
		shut-down:machine=manager1 look heal`)
}

// Each step fails if it leaves an alert, or sends other messages than it should.
func TestHarmlessEvents(t *testing.T) {
	t.Run("weekends", func(t *testing.T) { tell(t, "laptop-sleeps laptop-weekend all-off:minutes=3") })
	t.Run("changes", func(t *testing.T) {
		testenv.Long(t, "each event waits for messages")
		tell(t, `rolling-restart reboots:machine=leader,kill,machine2=backup1,kill2,machine3=disk3,kill3 leader-cable
			five-managers retire-storage:disk=disk3 retire-server renumber move-manager`)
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

	for _, text := range []string{"dance", "dance:1"} {
		if _, err := simulation.ParseSteps(text); err == nil {
			t.Errorf("%q: got no error", text)
		}
	}
}
