package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

const attackFunctions = `
	back_up() { for task; do bcm backup run $task -q --wait >/dev/null || test $? = 3; done; }
	encrypt() { # FOLDER SUFFIX
		for f in $(find $1 -name '*.go'); do
			head -c $(($(stat -c %s $f) + 16)) /dev/urandom >draft; rm $f; mv draft $f$2
		done
	}
	newest() { bcm backup list --task $1 -q | head -n 1; }
	is_back() { diff -r --exclude '*.locked' --exclude notes "$GO/go/ast" $1/docs; }
	exits() { if "${@:2}"; then false; else test $? = $1; fi; }
	alerts() { { bcm alert list --json || true; } | jq -r '.[] | select(.severity == "critical") | .text'; }
	set_up() {
		for c; do
			mkdir $c; cp -r "$GO/go/ast" $c/docs; cp -r "$GO/bytes" "$GO/strings" $c; chmod -R u+w $c
			seq 99 >$c/docs/notes
			bcm client add $c --label team=$c; bcm task add $c --client $c --node backup-1 --path $PWD/$c --keep-last 1
			back_up $c; newest $c >$c.good
		done
	}
`

func TestAttackIsNoticedAndUndone(t *testing.T) {
	t.Parallel()

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := emptyKitchen(t, g)
	k.exports += fmt.Sprintf("set -e; GO=%q", testenv.GoSource(t)) + taskFunctions + attackFunctions

	k.steps(
		step{"set_up a b c d; encrypt a .locked; encrypt b; encrypt c; back_up a b c d a", ""},
		step{"alerts; test $(alerts | wc -l) = 1", "Files look encrypted on 3 clients: a, b, c. The first was a,"},
		step{"alerts | refused grep accept; alerts", ": bcm restore --encrypted --origin"},
		step{"bcm backup diff a --change encrypted --path $PWD/a/bytes", "/bytes/buffer.go.locked"},

		step{"exits 2 bcm restore a --target $PWD/out 2>said; grep $(<a.good) said", "the last one without that doubt"},
		step{"refused bcm backup restore a --node backup-1 --target $PWD/out --yes", "the last good backup"},
		step{"refused bcm backup drill a", "is suspicious"},
		step{"refused bcm backup download a -o a.zip", "is suspicious"},

		step{"seq 100 >a/docs/notes; exits 2 bcm restore --encrypted --origin; refused is_back a", "LATER WORK KEPT"},
		step{"bcm restore --encrypted --origin --where team=b --yes; is_back b; refused is_back c", ""},
		step{"exits 3 bcm restore --encrypted --origin --yes; is_back a; is_back c", "kept 1 changed file"},
		step{"grep 100 a/docs/notes; ls a/docs/ast.go.locked", ""},
		step{"bcm restore --encrypted a --origin --exact --yes; refused ls a/docs/*.locked", ""},
		step{"back_up a b c; alerts | refused grep .; refused bcm restore --encrypted --origin", "bcm backup reject"},

		// No rule sees files in hexadecimal.
		step{"for f in d/docs/*.go; do od -An -tx1 $f >draft; mv draft $f; done; bcm backup run d --wait", ""},
		step{"bcm backup reject d; back_up d; alerts", "Backups were rejected for 1 client: d"},
		step{"bcm restore --encrypted --origin --exact --yes; is_back d; back_up d; bcm backup accept d", ""},
		step{"bcm backup run d --wait; alerts | refused grep .", ""},
	)
}

// The files count as encrypted until they are back, whatever happens to their successors.
func TestAttackEndsOnlyWithEvidence(t *testing.T) {
	t.Parallel()

	const functions = `
		still() { back_up $1; bcm backup show $1 --json | jq -e '.flags == ["suspicious"]'; }
		recover() { bcm restore --encrypted $1 --origin --yes || test $? = 3; bcm backup run $1 --wait; is_back $1; }
	`

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := emptyKitchen(t, g)
	k.exports += fmt.Sprintf("set -e; GO=%q", testenv.GoSource(t)) + taskFunctions + attackFunctions + functions

	k.steps(
		step{"set_up twice; for i in 1 2; do encrypt twice .locked; still twice; recover twice; done", ""},
		step{"encrypt twice .locked.locked; rm twice/*/*.go.locked; still twice", ""},
		step{"for f in twice/*/*.locked; do echo pay >${f%%.locked*}; done; still twice", ""},

		step{"set_up gone; encrypt gone .locked; still gone", ""},
		step{"mkdir gone/aside; mv --backup=t gone/*/*.locked gone/aside; still gone", ""},
		step{"bcm task update gone --add-exclude '*.locked*'; still gone", ""},
		step{"bcm backup diff gone --change encrypted", "/docs/ast.go.locked"},
		step{"recover gone", ""},

		step{"set_up late; encrypt late .locked; still late; cp -r $GO/io late; chmod -R u+w late; still late", ""},
		step{"newest late >late.work; encrypt late/io; still late; bcm restore --encrypted late --origin --yes", ""},
		step{"still late; bcm backup restore $(<late.work) --origin --path /io --overwrite always --yes --wait", ""},
		step{"bcm backup run late --wait; diff -r $GO/io late/io", ""},

		step{"set_up slow; encrypt slow/bytes; bcm backup run slow --wait; encrypt slow/docs; still slow", ""},
		step{"recover slow; diff -r $GO/bytes slow/bytes", ""},

		step{"set_up lost; rm -r lost/docs lost/strings; still lost; bcm task update lost --add-exclude '*.tmp'", ""},
		step{"still lost; cp -r $GO/io $GO/fmt lost; chmod -R u+w lost; still lost", ""},
		step{"bcm task update lost --exclude docs; still lost; bcm backup accept lost; bcm backup run lost --wait", ""},
		step{"bcm task update lost --exclude fmt --exclude io --exclude bytes; seq 99 >lost/rest", ""},
		step{"bcm backup run lost --wait", ""},
	)
}

// backUpDocuments lets the released version store files, which therefore have no class.
func (u *upgradeEnv) backUpDocuments() {
	u.documents = u.t.TempDir()
	check(u.t, os.CopyFS(u.documents, os.DirFS(testenv.GoSource(u.t)+"/go/types")))
	u.documentsTask = u.newTask(u.documents)
	u.waitFor(u.backup(u.documentsTask), "succeeded")
}

func (u *upgradeEnv) noticesFirstAttack() {
	u.t.Helper()

	files, err := filepath.Glob(u.documents + "/*.go")
	check(u.t, err)
	for _, file := range files {
		noise := make([]byte, 10_000)
		_, _ = rand.Read(noise) // it never fails
		check(u.t, os.WriteFile(file, noise, 0o600))
	}

	if got := u.waitFor(u.backup(u.documentsTask), "warning"); !strings.Contains(got.Error, "files look encrypted") {
		u.t.Errorf("got %q, want encrypted files", got.Error)
	}
}

// A recovery takes the newest version of each file, but nothing of the attacker's.
func TestRecoveryChoosesItsFiles(t *testing.T) {
	t.Parallel()

	const functions = `
		recover() { bcm restore --encrypted $1 --origin --yes "${@:2}" || test $? = 3; }
		add() { cp -r $GO/$2 $1; chmod -R u+w $1; }
	`

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := emptyKitchen(t, g)
	k.exports += fmt.Sprintf("set -e; GO=%q", testenv.GoSource(t)) + taskFunctions + attackFunctions + functions

	k.steps(
		step{"set_up anew; encrypt anew .locked; add anew io; seq 99 >anew/planted.go; back_up anew", ""},
		step{"encrypt anew .locked; back_up anew; rm -r anew/*; recover anew", "bcm backup diff"},
		step{"is_back anew; refused ls anew/planted.go; refused ls anew/*/*.locked; bcm backup run anew --wait", ""},

		step{"set_up early; head -c 999 /dev/urandom >early/docs/notes; back_up early", ""},
		step{"add early io; back_up early; encrypt early .locked; back_up early; recover early --exact", ""},
		step{"is_back early; diff -r $GO/io early/io; seq 99 | cmp - early/docs/notes", ""},

		step{"set_up two; bcm task add part --client two --node backup-1 --path=$PWD/two/{docs,bytes}", ""},
		step{"for f in two/{docs,bytes}/*.go; do echo // new >>$f; done; back_up part", ""},
		step{"encrypt two; back_up two part; recover two; grep -L '// new' two/{docs,bytes}/*.go | refused grep .", ""},
		step{"back_up two part; echo // newer >>two/docs/ast.go; back_up part; encrypt two; back_up two", ""},
		step{"recover two; grep newer two/docs/ast.go", ""},

		step{"set_up cache; add cache net; mv cache/net cache/.cache; back_up cache; rm -r cache/.cache", ""},
		step{"bcm backup run cache --wait", ""},

		step{"set_up hidden; encrypt hidden .locked; back_up hidden", ""},
		step{"refused bcm task remove hidden --yes", "is needed until"},
		step{"refused bcm backup remove $(<hidden.good) --yes", "is needed until"},
		step{"refused bcm backup remove $(newest hidden) --yes", "is needed until"},
		step{"recover hidden; bcm backup run hidden --wait; seq 9 | tee hidden/ransom{1,2}; back_up hidden", ""},
		step{"find hidden -name '*.locked' -delete; rm hidden/ransom?; bcm backup run hidden --wait", ""},

		step{"set_up folder; add folder go/types; add folder sync/atomic; back_up folder; encrypt folder", ""},
		step{"back_up folder; recover folder; rm -r folder/atomic; exits 3 bcm backup run folder --wait", "/atomic/"},
	)
}
