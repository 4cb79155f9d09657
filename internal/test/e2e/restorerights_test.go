package e2e

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
)

// Alice (4001) has a private home with a privileged program. Bob (4002) and Eve (4003) are further local users, and Eve
// tries to read, replace and run whatever each restore has written.
const localUsersFunctions = `
	as() { setpriv --reuid $1 --regid $1 --clear-groups "${@:2}"; }
	person() { BCM_TOKEN=$(<token) bcm "$@"; }
	set_up() {
		mkdir -p data/alice/docs bob; echo diary >data/alice/docs/diary; echo notes >bob/diary
		cp /usr/bin/id data/id; mknod -m 666 data/disk b 7 0; chown -R 4001:4001 data/alice; chown -R 4002:4002 bob
		chmod 4755 data/id; chmod 700 data/alice bob
		bcm client add office; bcm task add docs --client office --path $PWD/data --node backup-1; back_up succeeded
	}
	eve_gains_nothing() {
		for f in $(find $1 -name 'diary*'); do refused as 4003 cat $f; refused as 4003 mv $f $f.moved; done
		grep -x notes bob/diary
	}
	has_no_privileges() { find $1 -perm /6000 ! -type d -o -type b | refused grep .; }
`

func TestRestoresGiveLocalUsersNoMore(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: other user IDs need root")
	}
	t.Parallel()

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := emptyKitchen(t, g, "setpriv", "jq")
	k.exports += "set -e" + taskFunctions + undoFunctions + localUsersFunctions + "task=docs\n"
	k.must("set_up", "")

	for i, c := range []struct {
		group                string
		mayRestore, mayWrite bool
	}{
		{"Superusers", true, true},
		{"Administrators", true, true},
		{"Operators", true, true},
		{"Backup users", false, false},
		{"Restore users", true, false},
		{"Auditors", false, false},
	} {
		name := fmt.Sprint("person", i)
		user := object{"name": name, "password": "correct horse battery", "groups": []string{c.group}}
		k.mustCall(http.MethodPost, "/v1/users", user, nil)
		k.must("bcm token create -q --api --user "+name+" >token", "")

		all := []step{{"exits 1 person restore docs --origin", "backups:restore"}}
		if c.mayRestore {
			all = stepsOfAnyRestorer
		}
		if c.mayRestore && !c.mayWrite {
			all = append(all, stepsOfRestoreUsers...)
		}

		for _, s := range all {
			k.must("# "+c.group+"\n"+strings.ReplaceAll(s[0], "NEW", "$PWD/"+name), s[1])
		}
	}
}

// NEW is a folder that doesn't exist yet.
var stepsOfAnyRestorer = []step{
	{"person restore docs --target NEW/all; eve_gains_nothing NEW", ""},
	{"person restore docs $PWD/data/alice/docs --target NEW/docs; eve_gains_nothing NEW", ""},
	{"person restore docs $PWD/data/alice/docs/diary --target NEW/file; eve_gains_nothing NEW", ""},
	{"install -d -o 4003 NEW/eves; person restore docs $PWD/data/alice/docs --target NEW/eves", ""},
	{"as 4003 chmod 755 NEW/eves || true; refused as 4003 cat NEW/eves/diary", ""},
	{"install -d -o 4003 -m 1700 NEW/bait; person restore docs $PWD/data/alice/docs/diary --target NEW/bait", ""},
	{"as 4003 chmod 755 NEW/bait || true; refused as 4003 cat NEW/bait/diary", ""},
	{"echo work >data/alice/docs/diary; person restore docs --origin --exact --yes; eve_gains_nothing data", ""},
	{"person restore --undo $(last_restore) --yes; eve_gains_nothing data; cat data/alice/docs/diary", "work"},
}

var stepsOfRestoreUsers = []step{
	{"has_no_privileges NEW", ""},
	{"install -d -o 4002 -m 750 NEW/bobs; person restore docs --target NEW/bobs; stat -c '%u %a' NEW/bobs", "4002 750"},
	{"refused person restore docs $PWD/data/alice/docs --target $PWD/bob --overwrite always", "is not empty"},
	{"refused person restore docs --target /bcm-test-$$/x --dry-run", "restore_folders"},
	{"ln -s / NEW/top; refused person restore docs --target NEW/top/bcm-test-$$ --dry-run", "restore_folders"},
	{"refused person restore docs --target /var/tmp --dry-run", "restore_folders"},
	{"mv data aside; ln -s bob data; refused person restore docs --origin", "leads through a symlink"},
	{"rm data; mv aside data; ls bob | grep -vx diary | refused grep .", ""},

	// What an administrator has replaced in Bob's folder is nothing that she could read or write.
	{"bcm restore docs $PWD/data/alice/docs --target $PWD/bob --overwrite always; last_restore >job", ""},
	{"refused person restore --undo $(<job) --dry-run", "data:write"},
	{"refused person backup download $(bcm backup list --bin -q | head -1) -o -", "bcm restore --undo"},
	{`snapshot=$(bcm storage repository snapshots office --json | jq -r 'last.id')
		refused person storage repository restore office $snapshot --node backup-1 --target NEW/x`, "data:write"},
	{"bcm restore --undo $(<job) --yes; eve_gains_nothing bob", ""},
}
