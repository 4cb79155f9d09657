package e2e

import "testing"

// The commonest restore: a folder was deleted, and a backup has run since.
func TestRestoreByDate(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := newWorkloadKitchen(t, g, "wiki")
	k.exports += `export TZ=Asia/Tokyo
		exits() { code=0; "${@:2}" 2>&1 || code=$?; [ $code = $1 ]; }
		import() { bcm backup run --client web --path $PWD/wiki --wait -q --taken $1; }
	`

	k.steps(
		step{`mkdir -p wiki/old mail; echo first >wiki/page; echo gone >wiki/old/note; echo hello >mail/inbox
			bcm client add web; bcm task add wiki --client web --path $PWD/wiki 2>&1`, "see --standard"},
		step{"exits 1 bcm restore web --target $PWD/out", "has no good backup"},
		step{`import 2026-03-01T23:30:00+09:00; echo second >wiki/page; import 2026-03-02T00:30:00+09:00 >last
			rm -r wiki/old; echo third >wiki/page; back_up succeeded`, ""},

		step{"bcm restore web $PWD/wiki/page --target $PWD/now; cat now/page", "third"},
		step{"bcm restore web $PWD/wiki --at 2026-03-01 --target $PWD/day; grep first day/page", "2026-03-01 23:30"},
		step{"bcm restore web --at '2026-03-02 08:00' --target $PWD/hour; cat hour/page", "second"},
		step{"bcm restore web --at 7d --target $PWD/age; cat age/page", "second"},
		step{"exits 1 bcm restore web --at 2026-02-28 --target $PWD/out", "no good backup up to 2026-02-28"},
		step{"exits 2 bcm restore web --at tuesday --target $PWD/out", "--at"},
		step{"exits 3 bcm restore web $PWD/wiki/old --origin | grep $(cat last)", "the last backup that has it"},
		step{"bcm restore $(cat last) $PWD/wiki/old --origin; cat wiki/old/note", "gone"},

		step{"echo edited >wiki/page; exits 3 bcm restore web $PWD/wiki/page --origin", "--overwrite always"},
		step{"exits 3 bcm backup restore wiki --path $PWD/wiki/page --origin; cat wiki/page", "edited"},

		step{"bcm task add mail --client web --path $PWD/mail --standard 2>&1", "the schedule nightly is new"},
		step{"bcm task show mail --json | grep -A3 retention", `"daily": 14`},
		step{"bcm backup run mail --wait; exits 2 bcm restore web --target $PWD/out", "--task mail"},
		step{"bcm restore web $PWD/mail/inbox --target $PWD/out; cat out/inbox", "hello"},
		step{"bcm restore web $PWD/wiki --at yesterday --target $PWD/old; cat old/page", "second"},

		// The machine was installed anew, and its empty folder is backed up.
		step{`for i in $(seq 300); do seq 2000 >wiki/$i; done; back_up succeeded; echo $id >last
			rm -r wiki/*; back_up '(warning|succeeded)'; exits 2 bcm restore wiki --origin | grep $(cat last)`,
			"without that doubt"},
		step{"exits 2 bcm backup restore wiki --origin --overwrite always", "without that doubt"},
		step{"bcm backup hold wiki --until 1d --reason test 2>&1", "with 0 files, which was found suspicious"},
		step{"bcm backup accept wiki; exits 2 bcm restore wiki --origin", "is empty"},
		step{"bcm restore $(cat last) --origin; ls wiki", "300"},

		// One emptied folder among many files makes no backup suspicious.
		step{`mkdir wiki/photos; echo cat >wiki/photos/cat; back_up succeeded; echo $id >last
			rm wiki/photos/cat; back_up succeeded
			exits 2 bcm restore web $PWD/wiki/photos --origin | grep $(cat last)`,
			"the last one with files there"},

		step{"bcm task update mail --schedule hourly --max-age 2d; bcm schedule list", "hourly"},
		step{"refused bcm task update mail --schedule weekly --max-age soon; refused bcm schedule show weekly", ""},
	)
}
