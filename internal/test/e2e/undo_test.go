package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
)

const undoFunctions = `
	exits() { local code=0; "${@:2}" || code=$?; test $code = $1; }
	last_restore() { bcm job list -q --kind restore | head -1; }
	listing() { find data -type f -exec sha256sum {} + | sort; find data ! -type d -printf '%p %m %U %T@\n' | sort; }
	judgement() {
		bcm task retention docs --json; bcm backup show docs --json | jq .id; bcm history --json | jq .total.good
	}
`

func newUndoKitchen(t *testing.T, fill string) *kitchen {
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := emptyKitchen(t, g, "jq")
	k.exports += "set -e -o pipefail" + taskFunctions + undoFunctions + "task=docs\n"
	k.must(fill+`
		bcm client add office; bcm task add docs --client office --path $PWD/data --node backup-1
		back_up succeeded`, "")

	return k
}

func TestRestoreIsUndone(t *testing.T) {
	t.Parallel()

	k := newUndoKitchen(t, "mkdir -p data/sub; echo stored | tee data/a data/b data/sub/c")
	k.steps(
		step{"listing >stored; judgement >judged", ""},
		step{"bcm restore docs --origin --exact --yes | refused grep undo", ""},
		step{"refused bcm restore --undo $(last_restore) --yes", "has replaced and removed no file"},
		step{"echo work >data/a; mkdir data/new; echo work >data/new/d; chmod 600 data/b; listing >work", ""},
		step{"bcm restore docs --origin --exact --yes", "bcm restore --undo "},
		step{"last_restore >first; listing | diff stored -; judgement | diff judged -", ""},
		step{"bcm backup list --client office -q | wc -l", "1"},
		step{"bcm job show $(<first)", "with: bcm restore --undo"},
		step{"bcm backup list --bin -q >undo; bcm backup list --bin", "has the files for: bcm restore --undo"},
		step{"bcm backup show $(<undo) --json | jq .stats.files", "3"},
		step{"refused bcm backup undelete $(<undo)", "bcm restore --undo"},
		step{"refused bcm backup download $(<undo) -o -; refused bcm backup files $(<undo)", "bcm restore --undo"},
		step{"exits 2 bcm restore --undo $(<first) --target /tmp/x", "leave out --target"},
		step{"exits 2 bcm restore --undo $(<first); listing | diff stored -", "data/new/d"},
		step{"bcm restore --undo $(<first) --yes; listing | diff work -", "3 files"},
		step{"bcm restore --undo $(last_restore) --yes; cat data/a data/new/d", "stored\nwork"},
		step{"bcm storage repository verify office --percent 100", "succeeded"},
		step{"exits 2 bcm backup empty-bin --client office", "the undo of 3 restores"},
		step{"bcm backup empty-bin --client office --yes; refused bcm restore --undo $(<first) --yes", "left the bin"},
		step{"echo work >data/a; bcm restore docs --origin --overwrite always --no-undo; cat data/a", "stored"},
		step{"refused bcm restore --undo $(last_restore) --yes", "started with --no-undo"},
		step{"echo work >data/a; exits 3 bcm restore docs --origin", "not restored"},
		step{"exits 3 bcm job watch $(last_restore)", "not restored"},
	)
}

func TestRestoreThatCannotStoreChangesNothing(t *testing.T) {
	t.Parallel()

	k := newUndoKitchen(t, "mkdir data; echo stored | tee data/a data/b")
	k.steps(
		step{"bcm storage repository update office --quota 1MiB; head -c 30M /dev/urandom >data/a; rm data/b", ""},
		step{"listing >work; exits 3 bcm restore docs --origin --overwrite always", "add --no-undo"},
		step{"listing | diff work -; test -z $(bcm backup list --bin -q)", ""},
		step{"bcm restore docs --origin --overwrite always --no-undo; cat data/a data/b", "stored\nstored"},
	)
}

// A client's agent has the key of its repository.
func TestUndoBackupGivesAnAgentNoFilesOfOthers(t *testing.T) {
	t.Parallel()

	k := newUndoKitchen(t, "mkdir data; echo stored >data/a")
	web := k.enrol("web")
	check(t, os.WriteFile(web.files+"/a", []byte("web's"), 0o644))
	web.start()
	k.statusOf("web", "online")
	k.waitFor(k.backup("web"), "succeeded")

	const elsewhere = "bcm restore web --node backup-1 --target $PWD/data --overwrite always "
	k.steps(
		step{"echo work >" + web.files + "/a; bcm restore web --origin --overwrite always", "bcm restore --undo"},
		step{"bcm restore --undo $(last_restore) --yes; cat " + web.files + "/a", "work"},
		step{elsewhere + "--dry-run", "will fail without --no-undo"},
		step{"refused " + elsewhere + "; grep stored data/a", "the machine of client web could read them"},
	)
}

func TestKilledRestoresAreUndone(t *testing.T) {
	t.Parallel()

	for seed := range testenv.Seeds(1, 8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 105))
			k := newUndoKitchen(t, "mkdir data; seq 6000 | split -l 1 -a 4 -d - data/f")
			k.must(`seq 2 6001 | split -l 1 -a 4 -d - data/f; seq 500 | split -l 1 -d - data/later; listing >work
				bcm restore docs --origin --exact --yes --wait=false`, "")

			for range 2 {
				moments := []string{
					"bcm job show $(last_restore) --json | grep -q 'undo backup'",
					"bcm backup list --bin -q | grep -q .",
					"compgen -G 'data/.bcm-restore*'",
					"grep -qx 1 data/f0000",
				}
				k.must("until "+moments[random.IntN(len(moments))]+" || test ! -e data/later00; do :; done", "")
				k.end(syscall.SIGKILL, "backup-1")
				k.restart("backup-1")
			}

			k.must("bcm job watch $(last_restore); grep -x 1 data/f0000; test ! -e data/later00", "")
			k.must("bcm restore --undo $(last_restore) --yes; listing | diff work -", "")
		})
	}
}
