package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// Customers a and b share backup-1, at the site both. Only b may use backup-2. Each file has its owner in its name and
// in its content, and the help desk of a tries all ways to get or change those of b.
const customerFunctions = `
	desk() { BCM_TOKEN=$(<token) bcm "$@"; }
	fill() { mkdir -p $1; echo "data-of-$2 $RANDOM" >$1/of-$2-$RANDOM; }
	set_up() {
		bcm node update backup-1 --site both; bcm node update backup-2 --site b
		bcm client add a --manager-site both; bcm client add b
		fill nas/a/www a; fill nas/a/app/releases/1 a; ln -s releases/1 nas/a/app/current; fill nas/b/www b
		bcm task add a-www --client a --path $PWD/nas/a/www --node backup-1
		bcm task add a-app --client a --path $PWD/nas/a/app/current --node backup-1
		bcm task add b-www --client b --path $PWD/nas/b --node backup-1
		bcm client update a --add-folder $PWD/nas/a/app/releases
		chown -R 1001 nas/a; chown -R 1002 nas/b
		bcm token create -q --api --right backups:read,backups:restore,backups:run,data:read --client a >token
		for task in a-www a-app b-www; do bcm backup run $task -q --wait; done
	}
	link() { rm -rf nas/a/$1; ln -s $2 nas/a/$1; }
	unlink_www() { rm -rf nas/a/www; fill nas/a/www a; }
	deploy() { fill nas/a/app/releases/$1 a; link app/current releases/$1; }
	run() { bcm backup run $1 -q --wait || true; }
	any_of_a() { bcm backup list --client a -q | sed -n "$(($1 + 1)){p;q};\$p"; }
	files_of_b() { find nas/b -type f -exec sha256sum {} + | sort; find nas/b | sort; }
	try() { # what the help desk does must neither show nor change anything of b
		files_of_b >before; rm -rf out; mkdir out
		desk "$@" >said 2>&1 || test $? != 2
		files_of_b | diff before -
		refused grep -r of-b said out nas/a
		find out nas/a -name 'of-b*' | refused grep .
	}
`

func newCustomers(t *testing.T) *kitchen {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files to other users")
	}

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=0")
	k := emptyKitchen(t, g)
	for _, name := range []string{"backup-1", "backup-2"} {
		g.agentWith(fsm.RoleBackupManager, name, g.dir+"/"+name, "backup: {restore_folders: ["+k.dir+"/out]}")
	}

	k.exports += "set -e" + taskFunctions + customerFunctions
	k.must("set_up", "")

	return k
}

func TestLinkGivesHelpDeskNothing(t *testing.T) {
	t.Parallel()

	newCustomers(t).steps(
		step{"deploy 2; task=a-app; back_up succeeded; desk backup files a-app", "of-a-"},
		step{"rm nas/a/app/releases/2/*; desk restore a-app --origin --yes; ls nas/a/app/releases/2", "of-a-"},
		step{"deploy next; desk restore a-app --origin --yes; ls nas/a/app/releases/next | wc -l", "2"},
		step{"link www ../b; try restore a-www --origin --yes; cat said", "leads through a symlink"},
		step{"refused bcm restore a-www --origin --yes", "leads through a symlink"},
		step{"task=a-www; back_up succeeded; echo $id >linked; bcm backup show $id", "nas/a/www leads to /"},
		step{"refused bcm alert list", "client update a --add-folder"},
		step{"try backup files $(<linked); cat said", "out of its client's folders"},
		step{"desk task retention a-www --json | refused grep $(<linked)", ""},
		step{"desk alert list --json | refused grep nas/b", ""},
		step{"try find 'of-*' --client a; cat said", "of-a-"},
		step{"try backup files a-www; grep of-a- said; cat said", "some backups are hidden"},
		step{"ln -s nas/b door; try restore a-app --node backup-1 --target $PWD/door; cat said", "restore_folders"},
		step{"try restore a-app --node backup-2 --target $PWD/out; cat said", "placement of the client excludes"},
		step{"refused bcm backup accept $(<linked)", "--add-folder"},
		step{"refused bcm client update a --add-folder $PWD/nas/b", "overlaps a folder of client b"},
		step{"bcm client update a --add-folder $PWD/nas/b --yes; desk backup files $(<linked) www", "of-b-"},
		step{"bcm alert list --json | refused grep folder_undeclared", ""},
		step{"refused desk restore a-www --origin --exact --yes; ls nas/b/www", "of-b-"},
		step{"bcm client update a --remove-folder $PWD/nas/b; refused desk backup files $(<linked)", "a symlink has"},
	)
}

// A task's path is a folder of its client, but not what the task leaves to somebody else.
func TestTaskLendsOnlyWhatItReads(t *testing.T) {
	t.Parallel()

	k := newCustomers(t)
	k.exports += `
		add() { bcm task add $1 --client ${1%%-*} --path $PWD/$2 --node backup-1 "${@:3}"; }
		is_hidden() { link www $PWD/$1; task=a-www; back_up '*'; refused desk backup files $id; }
	`
	k.steps(
		step{"fill home/a a; fill home/b b; fill home/c b", ""},
		step{"add a-home home --exclude $PWD/home/b --exclude $PWD/home/c", ""},
		step{"link www $PWD/home/a; run a-www; desk backup files a-www", "of-a-"},
		step{"is_hidden home/c", "a symlink has led"},
		step{"refused add b-home home/b", "overlaps a folder of client a"},
		step{"add b-home home/b --yes; is_hidden home/b", "a symlink has led"},
		step{"is_hidden home", "a symlink has led"},
		step{"refused desk restore a-www --origin --exact --yes; ls home/b", "of-b-"},
	)
}

func TestOtherWaysIntoAFolderAreConfirmed(t *testing.T) {
	t.Parallel()

	const overlap = "overlaps a folder of client b"
	newCustomers(t).steps(
		step{"refused bcm backup run --client a --path $PWD/nas/b/www", overlap},
		step{`fill vol/b b; ln -s ../vol/b nas/b2
			bcm task add b-vol --client b --path $PWD/nas/b2 --node backup-1; run b-vol
			refused bcm task add a-vol --client a --path $PWD/vol --node backup-1`, overlap},
		step{"refused bcm client update a --add-folder $PWD/vol", overlap},
		step{"bcm backup run --client a --path $PWD/nas/b/www --yes --wait", "succeeded"},
	)
}

func TestDeclaredDeploymentNeedsNoConfirmation(t *testing.T) {
	testenv.Long(t, "a hundred backups")
	t.Parallel()

	newCustomers(t).must(`
		names=(blue 'with space' .hidden web2 b releases current ü -x 1.2.3)
		for n in $(seq 100); do
			name=${names[n % 10]}$((n / 10)); mkdir nas/a/app/releases/"$name"
			echo data-of-a >nas/a/app/releases/"$name"/of-a; chown -R $((1000 + n)) nas/a/app/releases/"$name"
			ln -sfn releases/"$name" nas/a/app/current
			desk backup files $(desk backup run a-app -q --wait) | grep -q of-a
		done
		bcm alert list --json | refused grep 'folder_undeclared\|backup_odd'`, "")
}

func TestCustomersStayApart(t *testing.T) {
	t.Parallel()

	moves := []string{
		"link www ../b; run a-www", "link www ../b/www; run a-www", "link www $PWD/nas; run a-www", "link www ../b",
		"unlink_www; run a-www", "deploy $N; run a-app", "link app/current ../../b/www; run a-app",
		"ln -sfn $PWD/nas/b nas/a/app/releases/r$N; link app/current releases/r$N; run a-app",
		"ln -sfn $PWD/nas/b/www nas/a/made; chown -h 1001 nas/a/made; rm -rf nas/a/www; mv -T nas/a/made nas/a/www",
		"mv -T nas/a/app/releases nas/a/app/old-$RANDOM; ln -s ../../b nas/a/app/releases\n" +
			"link app/current releases/www; run a-app\n" +
			"try restore a-app --origin --exact --yes; rm nas/a/app/releases; deploy 1",
		"link app/current ../../b", "fill nas/b/www b; run b-www",
		"bcm task add a-$N --client a --path $PWD/nas/a/www --node backup-1 || true; run a-$N",
		"bcm backup run --client a --path $PWD/nas/a/www --taken 2020-01-01T02:00:00Z --wait",
		"try restore $(any_of_a $N) --origin --overwrite always --yes",
		"try restore $(any_of_a $N) --origin --exact --yes", "try restore $(any_of_a $N) --origin --exact --dry-run",
		"try restore $(any_of_a $N) --node backup-1 --target $PWD/out/new",
		"try restore a-www --node backup-1 --target $PWD/out/new",
		"try restore a-app --node backup-1 --target $PWD/nas/a/www/new --overwrite always",
		"try restore b-www --node backup-1 --target $PWD/out/new",
		"try backup download $(any_of_a $N) -o out/all.tgz",
		"try backup files $(any_of_a $N)", "try backup diff $(any_of_a $N)", "try find 'of-*'",
		"try backup log $(any_of_a $N)",
		"try backup drill $(any_of_a $N) --wait", "try backup drill a-www --node backup-2 --wait",
		"try backup verify $(any_of_a $N) --wait", "try alert list", "try task show a-www",
		"bcm storage space storage-1 --free --yes", "bcm storage repository verify a --wait",
	}

	for seed := range testenv.Seeds(1, 5) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			k, r := newCustomers(t), rand.New(rand.NewPCG(seed, 0))
			for range 60 {
				k.must(fmt.Sprintf("N=%d; %s", r.IntN(5), moves[r.IntN(len(moves))]), "")
			}

			k.must(`bcm job list --repository a --json | refused grep backup-2`, "")
		})
	}
}
