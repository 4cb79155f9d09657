package e2e

import "testing"

// accessFunctions has op, a member of Operators, and root, who has no session but can read the manager's directory.
const accessFunctions = `
	op() { BCM_TOKEN=$(<op.token) bcm "$@"; }
	root() { env -u BCM_ADDR -u BCM_TOKEN -u BCM_CACERT XDG_CONFIG_HOME=$PWD/none BCM_DATA_DIR=$MANAGER bcm "$@"; }
	set_up() {
		echo 'a long and rare password' | bcm user create olga --group Operators --password-file -
		bcm token create -q --api --user olga >op.token
		mkdir data; echo plain >data/plain; bcm client add web
		bcm task add web --client web --path $PWD/data --node backup-1
	}
`

func newAccessKitchen(t *testing.T) *kitchen {
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := emptyKitchen(t, g)
	k.exports += "set -e; MANAGER=" + g.dir + "/manager-1" + taskFunctions + accessFunctions
	k.must("set_up", "")

	return k
}

func TestManagersMachine(t *testing.T) {
	t.Parallel()

	const needsRight = "because that is the machine of a manager"

	newAccessKitchen(t).steps(
		step{"op backup run web --wait; op node files backup-1 $PWD/data", "plain"},
		step{"bcm node update manager-1 --label ''; refused op node files backup-1 /", needsRight},
		step{"refused op task add x --client web --shell 'cat $MANAGER/secrets.json' --file x", needsRight},
		step{"refused op task update web --pre id", needsRight},
		step{"refused op backup run --client web --path /etc", needsRight},
		step{"refused op restore web --node backup-1 --target $PWD/out", needsRight},
		step{"refused op backup download web -o all.tgz", needsRight},
		step{"refused op node update manager-1 --label bcm-dev=true", "cluster:write"},
		step{"op backup run web --wait; op task update web --keep-daily 7; op backup files web", "plain"},
		step{"root restore web --node backup-1 --target $PWD/out; cat out/plain", "plain"},
		step{"root session list --json | grep -c 'root@manager-1'", "1"},
		step{"root logout; root session revoke $(root session list -q | head -1) --yes || true; root task list", "web"},
	)
}

func TestCredentialsReachOnlyTheirOrigin(t *testing.T) {
	t.Parallel()

	newAccessKitchen(t).steps(
		step{`echo "TOKEN=$BCM_TOKEN" >data/inventory.yml; cp data/inventory.yml original
			{ head -c 5M /dev/urandom; cat original; } >data/large.log; bcm backup run web --wait`, "3 files"},
		step{"op restore web --node backup-1 --target $PWD/out || echo exit $?", "exit 3"},
		step{"ls out; test $(ls -A out) = plain", "plain"},
		step{"op backup download web -o all.tgz || echo exit $?", "withheld 2 files"},
		step{"mkdir all; tar -C all -xf all.tgz; refused grep -r bcmt_ all; cat all/WITHHELD*",
			`"inventory.yml" is left out`},
		step{"cmp all/plain data/plain; test $(stat -c %s all/large.log) = $(stat -c %s data/large.log)", ""},
		step{"bcm backup download web -o - | tar -xzO inventory.yml | cmp - original", ""},
		step{"rm data/inventory.yml; op restore web --origin --yes; cmp original data/inventory.yml", ""},
	)
}

func TestLocalPathsOfAnotherMachineAreRefused(t *testing.T) {
	t.Parallel()

	newAccessKitchen(t).steps(
		step{"bcm client add db-7 --address db-7.example.org", ""},
		step{"refused bcm task add db --client db-7 --path /etc", "--node"},
		step{"bcm task add db --client db-7 --path /etc --node backup-1", "is added"},
		step{"refused bcm task update db --node ''", "--node"},
		step{"bcm client add db-8; bcm task add db-8 --client db-8 --path /opt/db-8", "is added"},
		step{"refused bcm client update db-8 --address db-8.example.org", "task db-8 would back up"},
		step{"TZ=Europe/Berlin bcm schedule add late --cron '0 23 * * *'; bcm schedule show late", "Europe/Berlin"},
		step{"refused bcm client enroll a/b", "name"},
	)
}
