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

const deploymentFunctions = `
	write_to() { desk restore a-www --node backup-1 --target $PWD/$1 --overwrite always; }
	add_link() { ln -s $3 $2; bcm task add $1 --client ${1%-*} --path $PWD/$2 --node backup-1; run $1; }
`

func newCustomers(t *testing.T) *kitchen {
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
		step{"mv nas/a/app gone; desk restore a-app --origin --yes || true", "is a plain folder now"},
		step{"ls nas/a/app/current/of-a-*; rm -r nas/a/app; mv gone nas/a/app", ""},
		step{"link www ../b; try restore a-www --origin --yes; cat said", "leads through a link"},
		step{"refused bcm restore a-www --origin --yes", "leads through a link"},
		step{"task=a-www; back_up warning; echo $id >linked; bcm backup show $id", "nas/a/www leads to /"},
		step{"try backup files $(<linked); cat said", "out of its client's folders"},
		step{"desk task retention a-www --json | refused grep $(<linked)", ""},
		step{"try find 'of-*' --client a; cat said", "of-a-"},
		step{"try backup files a-www; grep of-a- said; cat said", "some backups are hidden"},
		step{"ln -s nas/b door; try restore a-app --node backup-1 --target $PWD/door; cat said", "restore_folders"},
		step{"try restore a-app --node backup-2 --target $PWD/out; cat said", "placement of the client excludes"},
		step{"bcm backup accept $(<linked); desk backup files $(<linked) www", "of-b-"},
		step{"task=a-www; back_up succeeded; refused desk restore a-www --origin --exact --yes", "overlaps a folder"},
	)
}

// Customer b deploys outside of its other folders, and a must stay out of whatever its links may mean.
func TestHelpDeskStaysOutOfOtherDeployments(t *testing.T) {
	t.Parallel()

	k := newCustomers(t)
	k.exports += deploymentFunctions
	k.steps(
		step{`for folder in bg/blue bg/green app/releases/{2,3} srv/vol2/web; do fill $folder b; done
			add_link b-bg bg/current blue; add_link b-app app/current releases/2; add_link b-srv srv/www vol2/web`, ""},
		step{"ln -sfn green bg/current; run b-bg; refused write_to bg/green", "restore_folders"},
		step{"ln -sfn releases/3 app/current; refused write_to app/releases/3", "restore_folders"},
		step{"add_link a-stage nas/a/stage $PWD/app/releases/3; refused desk backup files a-stage", "a link has led"},
		step{`fill s/release-41 b; fill s/release-42 b; add_link b-s s/current release-41; ln -sfn release-42 s/current
			refused write_to s/release-42`, "restore_folders"},
		step{"bcm backup accept b-bg; refused write_to bg/blue", "restore_folders"},
		step{`fill srv/vol1/web a; add_link a-srv srv/a vol1/web; bcm backup accept a-srv; task=a-srv; back_up succeeded
			desk restore a-srv --origin --yes; refused write_to srv/vol1/web/old`, ""},
		step{"task=b-app; back_up succeeded; bcm backup show $id | refused grep 'leads to'", ""},
		step{"write_to out/new; refused write_to out/new", "is not empty"},
	)
}

// Nothing tells whose release is whose if both customers keep them in one folder under the same name.
func TestTwoLinksToOneFolderAreInDoubt(t *testing.T) {
	t.Parallel()

	k := newCustomers(t)
	k.exports += deploymentFunctions
	k.steps(
		step{"fill srv/green b; add_link a-site srv/a green; desk backup files a-site", "of-b-"},
		step{"bcm backup list --task a-site -q >wrong", ""},
		step{"add_link b-site srv/b green; refused bcm alert list", "b-site may have the files of somebody else"},
		step{"refused write_to srv/green; refused desk restore a-site --origin --exact --yes", "a link has led"},
		step{"task=a-site; back_up warning; refused desk backup files $id", "a link has led"},
		step{"bcm backup accept b-site", "where a link of client a has led, too"},
		step{"refused desk backup files $(<wrong)", "a link has led"},
		step{"task=b-site; back_up succeeded; task=a-site; back_up warning", ""},
		step{"fill srv/a-1 a; ln -sfn a-1 srv/a; run a-site; bcm backup accept a-site", ""},
		step{"task=b-site; back_up succeeded", ""},

		// A link from afar takes nothing from a customer whose releases lie beside its own link.
		step{"fill app/releases/1 a; add_link a-shop app/current releases/1", ""},
		step{"add_link b-far nas/b/far $PWD/app/releases/1; task=a-shop; back_up succeeded", ""},
		step{"desk restore a-shop --origin --yes", ""},
	)
}

// Nothing contests a's wrong link while b has no backup, and a's task has given it up before b gets one.
func TestLaterOwnerTakesFolderFromOldBackups(t *testing.T) {
	t.Parallel()

	k := newCustomers(t)
	k.exports += deploymentFunctions + `
		mislead() { add_link $1 $2 $3; bcm backup list --task $1 -q >wrong; desk backup files $(<wrong); }
		is_hidden() { refused desk backup files $(<wrong); }
		add_folder() { bcm task add $1 --client b --path $PWD/$2 --node ${3:-backup-1}; task=$1; back_up succeeded; }
	`
	k.steps(
		step{"mkdir l; fill one/blue b; mislead a-1 l/1 ../one/blue; bcm task remove a-1 --yes", "of-b-"},
		step{"add_link b-1 one/current blue; is_hidden", "a link has led"},

		step{"fill two b; mislead a-2 l/2 ../two; bcm task update a-2 --path $PWD/nas/a/www", "of-b-"},
		step{"add_folder b-2 two; is_hidden", "a link has led"},

		step{"fill three/db b; mislead a-3 l/3 ../three/db; bcm task disable a-3", "of-b-"},
		step{"add_folder b-3 three; is_hidden", "a link has led"},

		// An earlier release of b is as secret as the present one.
		step{"for r in 1 2; do fill four/releases/$r b; done; mislead a-4 l/4 ../four/releases/1", "of-b-"},
		step{"bcm task remove a-4 --yes; add_link b-4 four/current releases/2; is_hidden", "a link has led"},

		// The folder has only changed hands.
		step{"bcm backup accept $(<wrong); desk backup files $(<wrong)", "of-b-"},
		step{"fill four/releases/3 b; ln -sfn releases/3 four/current; task=b-4; back_up succeeded", ""},
		step{"desk backup files $(<wrong)", "of-b-"},

		// The owner's deployment has moved on since.
		step{"for r in 1 2; do fill six/releases/$r b; done; ln -s releases/1 six/live", ""},
		step{"mislead a-6 l/6 ../six/live", "of-b-"},
		step{"ln -sfn releases/2 six/live; run a-6; add_link b-6 six/current releases/2", ""},
		step{"is_hidden", "a link has led"},

		step{"refused desk restore a-www --node backup-1 --target $PWD/six/releases/1", "restore_folders"},

		// The owner's folder becomes a link only later.
		step{"fill nine/www b; add_folder b-9 nine/www; fill nine/v2 b; mislead a-9 l/9 ../nine/v2", "of-b-"},
		step{"rm -r nine/www; ln -s v2 nine/www; run b-9; is_hidden", "a link has led"},

		// The folder stays the owner's when its task is gone.
		step{"bcm task remove b-3 --yes; task=a-3; back_up warning; refused desk backup files $id", "a link has led"},
		step{"refused desk restore a-3 --origin --exact --yes", "a link has led"},
		step{"refused write_to l/3; refused write_to three/db", "restore_folders"},
		step{"bcm task remove b-1 --yes; add_link a-7 l/7 ../one/current; refused desk backup files a-7", "a link has"},

		step{"fill eight b; fill snapshot b; mislead a-8 l/8 ../eight; bcm task remove a-8 --yes", "of-b-"},
		step{"bcm task add b-8 --client b --path $PWD/snapshot --as $PWD/eight --node backup-1", ""},
		step{"run b-8; is_hidden", "a link has led"},

		// A folder that has both the link and its target, such as the whole host, takes nothing.
		step{"fill five/a/1 a; mislead a-5 five/a/current 1; bcm task remove a-5 --yes", "of-a-"},
		step{"add_folder b-5 five; desk backup files $(<wrong)", "of-a-"},
	)
}

// The administrator's tasks are right, and nothing of b's is where a's links lead.
func TestCustomerChoosesNoTarget(t *testing.T) {
	t.Parallel()

	k := newCustomers(t)
	k.exports += deploymentFunctions + `
		add_folder() { bcm task add $1 --client a --path $PWD/$2 --node backup-1 "${@:3}"; }
	`
	k.steps(
		step{"fill private b; fill nas/a/new a; add_folder a-new nas/a/new; bcm backup run a-www -q --wait", ""},
		step{"link new ../../private; task=a-new; back_up warning; refused desk backup files $id", "a link has led"},

		step{"add_folder a-next nas/a/app/current; bcm backup run a-www -q --wait; deploy 2", ""},
		step{"task=a-next; back_up succeeded", ""},

		step{"fill home/a a; fill home/b b; add_folder a-home home --exclude $PWD/home/b; run a-home", ""},
		step{"link www ../../home/b; task=a-www; back_up warning; refused desk backup files $id", "a link has led"},
		step{"refused write_to home/b; refused write_to home", "restore_folders"},

		step{"fill top/a a; fill top/b b; add_folder a-top top --exclude $PWD/top/b; add_folder a-door top/a", ""},
		step{"run a-top; run a-door; rm -r top/a; ln -s b top/a; task=a-door; back_up warning", ""},
		step{"refused desk restore a-app --node backup-1 --target $PWD/top", "restore_folders"},

		// The folders of numbered customers look like releases, but no link lies beside them.
		step{"for n in 1 2 3; do fill w/web$n/www a; done; add_folder a-1 w/web1/www; add_folder a-3 w/web3/www", ""},
		step{"run a-1; run a-3; rm -r w/web1/www; ln -s ../web3/www w/web1/www; task=a-1; back_up succeeded", ""},
		step{"ln -sfn ../web2/www w/web1/www; task=a-1; back_up warning", ""},
		step{"for n in 1 2; do fill h/web$n/www a; done; ln -s web1 h/site; add_folder a-site h/site/www", ""},
		step{"task=a-site; back_up succeeded; rm -r h/web1/www; ln -s ../web2/www h/web1/www; back_up warning", ""},

		step{"fill web/a a; fill web/b2 b; add_folder a-web web/a; bcm backup run a-home -q --wait", ""},
		step{"rm -r web/a; ln -s b2 web/a; task=a-web; back_up warning", ""},
	)
}

// No task tells bcm of these folders of b. Only their owners and their files do.
func TestUnknownFoldersAreNotFree(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files to other users")
	}
	t.Parallel()

	k := newCustomers(t)
	k.exports += deploymentFunctions + `
		add_to() { desk restore a-www --node backup-1 --target $PWD/$1; }
		move() { ln -sfn $2 $1; chown -h 1001 $1; }
		plant() { move $2 $3; bcm task add $1 --client a --path $PWD/$2 --node backup-1; task=$1; }
	`
	k.steps(
		step{"fill home/b b; mkdir home/b/uploads; chown -R 1002 home/b; refused write_to home/b", "restore_folders"},
		step{"refused add_to home; refused add_to home/b; find home -name 'of-a*' | refused grep .", "restore_folders"},
		step{"refused add_to home/b/uploads/new", "restore_folders"},
		step{"refused add_to home/b/.ssh/new; test ! -e home/b/.ssh", "restore_folders"},
		step{"mkdir empty; refused add_to empty", "restore_folders"},
		step{"add_to out/new/ticket-1; mkdir out/ticket-2; write_to out/ticket-2; ls out/*", "of-a-"},
		step{"chown -R 1001 nas/a; refused add_to nas/a/www/old", "restore_folders"},
		step{"plant a-1 nas/a/1 ../../home/b; back_up warning; refused desk backup files $id", "a link has led"},
		step{"fill disk/a a; plant a-2 nas/a/2 ../../disk/a; back_up warning; bcm backup accept $id", ""},
		step{"task=a-2; back_up succeeded; desk backup files a-2", "of-a-"},
		step{"fill nas/a/shop/blue a; chown -R 1001 nas/a/shop", ""},
		step{"plant a-3 nas/a/shop/current blue; back_up succeeded", ""},
		step{"rm -r nas/a/shop/blue; refused desk restore a-3 --origin --yes", "shop/blue, which is gone"},
		step{"refused desk restore a-3 --origin --dry-run", "shop/blue, which is gone"},
		step{"install -d -o 1001 nas/a/shop/blue; desk restore a-3 --origin --dry-run", ""},

		// Only the owner tells the next release from that of a neighbour.
		step{"for r in 1 2 3; do fill s/releases/$r a; done; chown 1001 s/releases/[12]; chown 1002 s/releases/3", ""},
		step{"plant a-4 s/live releases/1; run a-4; bcm backup accept a-4", ""},
		step{"task=a-4; move s/live releases/2; back_up succeeded", ""},
		step{"task=a-4; move s/live releases/3; back_up warning", ""},
		step{"plant a-5 s/current releases/1; back_up succeeded; move s/current releases/3; back_up warning", ""},

		// A name is no identity: b takes over that of a's release, or a renames a link that root has made for b.
		step{"fill u/releases/1 a; chown 1001 u/releases/1; plant a-7 u/current releases/1; back_up succeeded", ""},
		step{"rm -r u/releases/1; fill u/releases/1 b; chown 1002 u/releases/1", ""},
		step{"refused desk restore a-7 --origin --exact --yes; ls u/releases/1/of-b-*", "has got another owner"},
		step{"task=a-7; back_up warning", ""},
		step{"fill v/releases/1 a; chown 1001 v/releases/1; plant a-8 v/current releases/1; back_up succeeded", ""},
		step{"fill v/releases/2 b; chown 1002 v/releases/2; ln -s releases/2 v/b; mv -T v/b v/current", ""},
		step{"task=a-8; back_up warning", ""},
		step{"fill x/releases/1 b; ln -s releases/1 x/b; chown 1001 x", ""},
		step{"bcm task add a-9 --client a --path $PWD/x/current --node backup-1; bcm backup run a-www -q --wait", ""},
		step{"mv -T x/b x/current; task=a-9; back_up warning", ""},

		step{"fill t/1 b; chown 1002 t/1; plant a-6 t/current 1; back_up warning", ""},

		// A refusal tells nothing of what lies behind a link.
		step{"ln -s home/b door; refused add_to door/of-b-$(ls door | grep -o '[0-9]*$')/x", "restore_folders"},
		step{"ln -s ../../../home/b/no nas/a/www/p; refused add_to nas/a/www/p", "restore_folders"},
		step{"refused add_to nas/a/www/p/x", "restore_folders"},
		step{"ln -sfn $PWD/home/b/of-b-* nas/a/www/p; refused add_to nas/a/www/p/x", "restore_folders"},
		step{"ln -sfn $PWD/home/b nas/a/www/p; refused add_to nas/a/www/p/$(printf %0300d 0)", "restore_folders"},
	)
}

func TestCorrectedLinkLeavesNeighbourAlone(t *testing.T) {
	t.Parallel()

	k := newCustomers(t)
	k.exports += deploymentFunctions
	k.steps(
		step{"fill r/releases/shop-1 a; fill r/releases/blog-1 b; fill r/releases/blog-2 b", ""},
		step{"add_link a-shop r/shop releases/blog-1; add_link b-blog r/blog releases/blog-1", ""},
		step{"bcm backup list --task a-shop -q >wrong; refused bcm alert list", "another client has led there"},
		step{"ln -sfn releases/shop-1 r/shop; run a-shop; bcm backup accept a-shop; bcm backup accept b-blog", ""},
		step{"ln -sfn releases/blog-2 r/blog; task=b-blog; back_up succeeded", ""},
		step{"refused desk backup files $(<wrong)", "a link has led"},

		step{"fill p/a a; fill p/b/releases/1 b; fill p/b/releases/2 b", ""},
		step{"bcm task add a-all --client a --path $PWD/p --exclude $PWD/p/b --node backup-1; run a-all", ""},
		step{"add_link b-in p/b/current releases/1; refused write_to p/b/releases/2", "restore_folders"},
		step{"fill p/b/shared b; refused write_to p/b/shared", "restore_folders"},

		step{"mkdir w; for c in a b; do fill v/1/$c $c; add_link $c-w w/$c ../v/1/$c; done; fill v/2/b b", ""},
		step{"refused desk restore a-www --node backup-1 --target $PWD/v/2/b", "restore_folders"},

		step{"mkdir x; fill y/1 b; add_link a-x x/a ../y/1; bcm backup list --task a-x -q >wrong", ""},
		step{"add_link b-x x/b ../y/1; bcm task remove a-x --yes; bcm backup accept b-x", ""},
		step{"refused desk backup files $(<wrong)", ""},
	)
}

func TestCustomersStayApart(t *testing.T) {
	t.Parallel()

	moves := []string{
		"link www ../b; run a-www", "link www ../b/www; run a-www", "link www $PWD/nas; run a-www", "link www ../b",
		"unlink_www; run a-www", "deploy $N; run a-app", "link app/current ../../b/www; run a-app",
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
