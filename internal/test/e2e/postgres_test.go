package e2e

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/workloads"
)

// taskFunctions are for a kitchen with the task $task.
const taskFunctions = `
	back_up() { # STATUS [FLAG...] prints the log
		id=$(bcm backup run $task -q --wait "${@:2}" || true)
		bcm backup log $id
		bcm backup show $id | grep -E "^Status:? +$1"
	}
	refused() { if "$@"; then return 1; fi; }
	verdict() { { bcm protection list --search $task --json || true; } | grep -E "$1"; }
	restore() { rm -rf out; bcm restore --task $task --node ${node:-backup-1} --target $PWD/out "$@"; }
`

func newWorkloadKitchen(t *testing.T, g *testGrid, task string, programs ...string) *kitchen {
	k := emptyKitchen(t, g, programs...)
	k.exports += workloads.Functions + taskFunctions + "task=" + task + "\n"
	t.Cleanup(func() { k.must("stop_all", "") })

	return k
}

// eachPostgreSQL runs a test with Debian's version, and in the long tests also with 18.
func eachPostgreSQL(t *testing.T, test func(t *testing.T, cook func(*testing.T, *testGrid, string) *kitchen)) {
	for _, version := range []string{"Debian", "18"} {
		t.Run(version, func(t *testing.T) {
			programs := ""
			if version == "18" {
				testenv.Long(t, "repeats the test with another server")
				programs, _ = filepath.Abs("../../../.stamps/tools/conda-postgresql/bin")
				try := exec.Command("setpriv", "--reuid", "postgres", "env", programs+"/postgres", "-V")
				if err := try.Run(); err != nil {
					t.Skipf("SKIPPED: the user postgres can't run the server that make postgresql installs: %v", err)
				}
			}

			test(t, func(t *testing.T, g *testGrid, task string) *kitchen {
				k := newWorkloadKitchen(t, g, task, "psql")
				k.exports = "PG_PROGRAMS=" + programs + "\n" + k.exports + `
					add_task() { bcm task add $task --client $task --max-age 1h --postgres "host=$PWD user=bcm" "$@"; }
					time_of() { sed -n "$1{s/^[0-9]* //p}" times; }
					rows_of() { sed -n "$1{s/ .*//p}" times; } # a failover may lose rows
					check_time() {
						restore --until "$(time_of $1)" "${@:2}" | refused grep warning
						has_rows out $(rows_of $1)
					}
					new_standby() { as_user postgres pg_basebackup -R -c fast -D $1; PGPORT=$2 start_server $1; }
					name_both() { bcm task update $task --postgres "host=$PWD,$PWD port=5432,5433 user=bcm"; }
					promote() { as_user postgres pg_ctl promote -s -D $1; }
					await_copy() {
						await "! bcm backup list --task $task --status queued,assigned,running -q | grep ."
					}
				`
				return k
			})
		})
	}
}

// step is a script, and a text that it prints.
type step [2]string

func (k *kitchen) steps(all ...step) {
	k.t.Helper()
	for _, s := range all {
		k.must(s[0], s[1])
	}
}

// Each case begins with a server, three rows and a backup. Line 4 of the times is covered by a second backup.
var postgresPitfalls = map[string][]step{
	"idle": {
		{"back_up succeeded; restore; has_rows out 4; ls -d out/bcm* || cat out/*.auto.conf", "archive_mode = off"},
		{`again() { rm -f begun/global/pg_control; bcm restore $task --node backup-1 --target $PWD/begun; }
			again; again | grep subscriptions; back_up succeeded; refused again`, "an unfinished restore"},
		{"refused grep restore_command out/*.auto.conf", ""},
		{"refused bcm restore $task --node backup-1 --target $PWD/db", "is not empty"},
		{`refused restore --until "$(time_of 1)"`, "the earliest time is"},
		{"refused restore --until '2600-01-01 00:00:00+05:30'", "the latest time is"},
		{`TZ=Asia/Tokyo restore --until "$(TZ=Asia/Tokyo date -d "$(time_of 4)" '+%F %T.%N')"; has_rows out 4`, ""},
		{"add_rows 1; back_up succeeded; bcm backup remove --yes $id", "can no longer be restored to a time between"},
		{`refused restore --until "$(time_of 5)"`, "bcm backup undelete"},
		{"add_rows 1; back_up succeeded; check_time 5", ""},
		{`bcm storage repository restore $task $(bcm backup show $task --json | jq -r .snapshot) \
			--until "$(time_of 4)" --node backup-1 --target $PWD/direct; has_rows direct 4`, ""},
		{"bcm task remove --yes $task", "pg_drop_replication_slot('bcm_"},
	},
	"set-back": {
		{"stop_server db; cp -a db older; start_server db; add_rows 2; back_up succeeded", ""},
		{"stop_server db; start_server older; add_rows 9; back_up warning", "was set back"},
		{`add_rows 1; back_up succeeded; check_time 6; check_time '$'; verdict at_risk`, ""},
		{`refused restore --until "$(time_of 8)"`, "the nearest times are"},
		{"bcm alert list || true", "has a gap"},
		{`bcm backup accept $task; await "verdict '\"protected'"`, ""},
	},
	"restored": {
		{`add_rows 2; back_up succeeded; stop_server db; restore --until "$(time_of 4)"; mv out new; start_server new`,
			""},
		{`await 'add_rows 1'; back_up warning; restore; has_rows out 5; check_time 6`, ""},
	},
	"dropped-database": {
		{`sql 'CREATE DATABASE app'; add_rows 1; sql 'DROP DATABASE app'; back_up succeeded; check_time 5
			export PGPORT=5433; start_server out; PGDATABASE=app sql 'SHOW max_logical_replication_workers' |
			grep -x 0`, ""},
	},
	"other-settings": {
		{"stop_server db; start_server db '-N 200'; add_rows 2; back_up succeeded; check_time 6", ""},
		{`configure wal_keep_size 64MB; sql 'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots'
			stop_server db; start_server db '--wal_level=minimal --max_wal_senders=0'; stop_server db
			echo "data_directory = '$PWD/db'" | tee db/own.conf >>db/postgresql.conf
			echo "include 'own.conf'" >>db/postgresql.conf; start_server db; back_up warning`, "minimal"},
		{"add_rows 2; back_up succeeded; check_time 7", ""},
		{`install -do postgres space; sql "CREATE TABLESPACE s LOCATION '$PWD/space'" 'DROP TABLESPACE s'
			back_up warning`, "a tablespace was added"},
		{"ln -s /etc/hosts db/linked.conf; back_up warning --level full", "linked.conf"},
		{"bcm task update $task --slot same; task=twin refused add_task --client other-settings --slot same",
			"a slot of its own"},
	},
	"limited-user": {
		{`desk=$(bcm token create -q --api --right backups:read,backups:restore,data:read)
			BCM_TOKEN=$desk bcm restore --task $task --node backup-1 --target $PWD/desk; ls desk/global/pg_control
			BCM_TOKEN=$desk refused bcm restore --task $task --node backup-1 --target $PWD/desk`, "is not empty"},
		{`bcm client add web; bcm task add web --client web --shell 'seq 99' --file pg_hba.conf
			bcm backup run web --wait
			export BCM_TOKEN=$(bcm token create -q --api --right backups:read,backups:restore --client web)
			bcm restore web --node backup-1 --target $PWD/new
			refused bcm restore web --node backup-1 --target $PWD/db --overwrite always`, "is not empty"},
	},
	"synchronous": {
		{"configure synchronous_standby_names '*'; back_up succeeded; back_up succeeded --level full", ""},
		{"refused grep 'is now.* synchronous' db.log", ""},
	},
	"lost-slot": {
		{"configure max_slot_wal_keep_size 2MB; fill_log 5; back_up warning", "raise max_slot_wal_keep_size"},
		{"add_rows 1; back_up succeeded; check_time 5; check_time 4", ""},
	},
	"slot-in-use": {
		{`slot=$(sql 'SELECT slot_name FROM pg_replication_slots')
			pg_receivewal -U bcm -n -D $(mktemp -dp .) -S $slot &>/dev/null &
			await "sql 'SELECT active FROM pg_replication_slots' | grep t"; back_up warning; kill $!; wait || true`,
			"pg_terminate_backend"},
		{`sql "SELECT pg_create_physical_replication_slot('bcm_old')"; back_up '(succeeded|warning)' --level full`,
			"also keeps its log for bcm_old"},
	},
	"initdb": {
		{"stop_server db; new_server other; add_rows 1; back_up warning; back_up warning", "it may be of other data"},
		{"bcm backup accept $task; back_up succeeded; check_time 4", ""},
	},
	"tablespace": {
		{`install -do postgres space
			sql "CREATE TABLESPACE s LOCATION '$PWD/space'" 'ALTER TABLE orders SET TABLESPACE s'
			back_up warning`, "a tablespace was added"},
		{"add_rows 2; back_up succeeded --level full; refused restore", "--tablespaces"},
		{"check_time 5 --tablespaces $PWD/a/b; readlink out/pg_tblspc/*", "/a/b/"},
		{`rm -r a; restore --tablespaces $PWD/a; rm out/global/pg_control
			refused bcm restore $task --node backup-1 --target $PWD/out --tablespaces $PWD/a`, "is not empty"},
		{`bcm task update $task --drill-node checker --drill-check \
			'check-postgresql . postgres "SELECT count(*) = 6 FROM orders"'; [ "$PG_PROGRAMS" ] ||
bcm backup drill $task`, ""},
	},
	"failed-base": {
		{"install -m 600 /dev/null db/secret; add_rows 1; back_up warning --level full", "no new copy"},
		{"check_time 5; back_up warning; verdict at_risk", ""},
		{"rm db/secret; back_up succeeded --level full; check_time 4", ""},
	},
	"damage": {
		{`rm $(ls -S $storage/$(bcm storage repository show $task --json | jq -r .id)/*/p* | head -1)
			refused restore`, ""},
		{"test -d out; refused test -e out/global/pg_control", ""},
		{"back_up warning; restore; has_rows out 4", "stored a new copy"},
	},
	"standby": {
		{`new_standby second 5433; bcm task update $task --postgres "host=$PWD port=5433 user=bcm"; back_up failed`,
			"it is a standby"},
	},
	"shutdown": { // while the backup waits for its storage
		{`sql "CREATE TABLE large AS SELECT gen_random_uuid() a, gen_random_uuid() b, gen_random_uuid() c
			FROM generate_series(1, 1500000)"; bcm task update $task --limit 1KiB; bcm backup run $task
			await "sql 'SELECT state FROM pg_stat_replication' | grep catchup"
			stop_server db; bcm backup cancel $task || true`, ""},
	},
}

func TestPostgreSQLPitfalls(t *testing.T) {
	t.Parallel()
	eachPostgreSQL(t, func(t *testing.T, cook func(*testing.T, *testGrid, string) *kitchen) {
		g, start := newCheckingGrid(t, t.TempDir())
		start()

		all := maps.Clone(postgresPitfalls)
		maps.Copy(all, productionPitfalls)

		for name, steps := range all {
			t.Run(name, func(t *testing.T) {
				if name == "shutdown" {
					testenv.Long(t, "waits for a time limit of the server")
				}

				if strings.HasPrefix(name, "clock") {
					needPrograms(t, "faketime")
				}

				k := cook(t, g, name)
				k.exports += "storage=" + g.dir + "/storage-1/storage/blobs\n"
				k.must(`new_server db --wal-segsize 1; bcm client add $task; add_task; add_rows 3; back_up succeeded
					add_rows 1; back_up succeeded`, "")
				k.steps(steps...)
			})
		}
	})
}

// The messages lead from an unprepared server to a backup, and the manual from there to a restore and a drill.
func TestPostgreSQLAsInTheManual(t *testing.T) {
	testenv.Long(t, "runs pgbench")
	t.Parallel()
	g, start := newCheckingGrid(t, t.TempDir())
	start()

	k := newWorkloadKitchen(t, g, "shop", "psql")
	manual := scriptsOf(t, "postgresql.md", "Set it up")
	typed := strings.NewReplacer("host=db-1", "host="+k.dir, "--node db-1", "--node backup-1", "/srv", k.dir,
		"'2026-12-26 11:41:25'", `"$(cut -d' ' -f2- times)"`, "-p 5433", "-p 5433 -c listen_addresses= -k "+k.dir,
		"*/5 * * * *", "0 0 29 2 *").Replace

	ownFolders := fmt.Sprintf("--port 5434 -d %s/clusters/copy -l %[1]s/clusters/log -s %[1]s -o listen_addresses=",
		k.dir)
	onDebian := func(script string) string {
		own := strings.NewReplacer("--port 5433", ownFolders, "/var/lib/postgresql/15", k.dir+"/clusters")
		return typed(own.Replace(script))
	}

	k.exports += `try() { refused bcm backup run --wait --client db-1 --postgres "host=$PWD $1"; }` + "\n"
	k.steps(
		step{"bare_server db; bcm client add db-1; try user=new", `CREATE ROLE "new" LOGIN REPLICATION`},
		step{"sql 'CREATE ROLE new LOGIN'; try user=new", `ALTER ROLE "new" REPLICATION`},
		step{"sql 'ALTER ROLE new REPLICATION'; try user=new", "ALTER SYSTEM SET max_slot_wal_keep_size"},
		step{"try 'password=hush' 2>&1; bcm audit list --json | refused grep hush", "--secret PGPASSWORD"},
		step{`printf 'local all,replication bcm scram-sha-256\nlocal all all trust\n' >db/pg_hba.conf` + "\n" +
			manual[0], ""},
		step{"try user=new", "local replication,postgres new"},
		step{"try user=bcm", "--secret PGPASSWORD"},
		step{"pgbench -U postgres -qi -s 3; pgbench -U postgres -t 3000 &\n" + typed(manual[1]) +
			"back_up succeeded; wait $!", ""},
		step{"add_rows 1; sql 'DELETE FROM orders'; back_up succeeded\n" + typed(manual[2]+manual[3]), ""},
		step{`export PGPORT=5433; await "sql 'CREATE TABLE t ()'"; sql 'SELECT count(*) FROM orders, pgbench_history'`,
			"3000"},
		step{`export PG_CLUSTER_CONF_ROOT=$PWD/etc; mkdir -m 777 etc clusters; trap 'pg_dropcluster --stop 15 copy' EXIT
			` + onDebian(scriptsOf(t, "postgresql.md", "Restore on Debian")[0]) + `export PGPORT=5434
			await "as_user postgres psql -c 'SELECT 1'"
			as_user postgres psql -Atc 'SELECT count(*) FROM pgbench_history'`,
			"3000"},
		step{manual[4] + "bcm task update shop --drill-node checker; refused bcm backup drill shop",
			"the check failed"},
		step{"add_rows 1; back_up succeeded; bcm backup drill shop", ""},
	)
}

// Random times give exactly their rows, whatever has happened to the server and the grid in between.
func TestPostgreSQLAtRandomTimes(t *testing.T) {
	testenv.Long(t, "restores and starts a server a hundred times")
	t.Parallel()
	eachPostgreSQL(t, func(t *testing.T, cook func(*testing.T, *testGrid, string) *kitchen) {
		g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=2", "--backup-managers=1")
		k, storages := cook(t, g, "shop"), g.newCopiedClient("db", 2).storages
		k.must(`new_server db --wal-segsize 1; bcm task add shop --client db --keep-log 7d \
			--postgres "host=$PWD,$PWD port=5432,5433 user=bcm"; back_up succeeded`, "")

		const round = "add_rows 20; fill_log 2; back_up succeeded\n"
		k.must(round+"add_rows 20 & back_up succeeded --level full; wait $!\n"+round, "")

		k.must("add_rows 20; bcm task update shop --limit 1KiB", "")
		interrupted := g.backup("shop")
		g.awaitData(interrupted)
		g.kill("backup-1")
		k.must("bcm task update shop --limit 1GiB; fill_log 2", "")
		g.restart("backup-1")
		g.waitFor(interrupted, "succeeded")

		// Two backups are lost with the primary storage, but the slot has kept their log.
		g.awaitCopies("db", storages...)
		g.kill(storages[1])
		k.must(round+round+"fill_log 2", "")
		g.loseStorage(storages[0])
		g.restart(storages[1])
		k.must("bcm node remove --force --yes "+storages[0]+"\n"+round, "")

		k.must(`configure wal_keep_size 64MB; new_standby second 5433; back_up succeeded; add_rows 20; stop_server db
			as_user postgres pg_ctl promote -D second; export PGPORT=5433`+"\n"+round+round, "")

		// The retention spares backups for a day, so this deletes the same ones by its preview.
		k.must(`bcm backup remove --yes $(bcm task retention shop --json |
			jq -r '.items[] | select(.reasons == ["less than a day old"]).backup')
			bcm backup empty-bin --yes $(bcm backup list --bin -q); bcm storage repository repair --yes db || [ $? = 3 ]
			bcm storage space --free `+storages[1], "")
		k.must("bcm task show shop --json | jq -c '[.covers | length]'; wc -l <times", "[1]\n200")

		for _, line := range rand.New(rand.NewPCG(70, 0)).Perm(200)[:100] {
			k.must(fmt.Sprint("check_time ", line+1), "")
		}
	})
}

func TestPatroni(t *testing.T) {
	testenv.Long(t, "waits for Patroni's elections")
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := newWorkloadKitchen(t, g, "shop", "patroni", "etcd")
	port := func() uint16 { return testenv.ReservePort(t, "127.0.0.1").Port() }

	etcd, ports := port(), []uint16{port(), port()}
	k.exports += fmt.Sprintf("export PATRONICTL_CONFIG_FILE=$PWD/db0.yml PGPORT=%d,%d PGHOST=127.0.0.1,127.0.0.1 "+
		"PGTARGETSESSIONATTRS=primary\n", ports[0], ports[1])
	k.serve("nobody", fmt.Sprintf("etcd --enable-v2 --{listen,advertise}-client-urls=http://127.0.0.1:%d "+
		"--listen-peer-urls=http://127.0.0.1:%d", etcd, port()), "true")

	for i, ready := range []string{"sql 'SELECT 1'", "patronictl list | grep 'db1.*running'"} {
		k.must(fmt.Sprintf(`echo "{scope: shop, name: db%d, etcd: {host: '127.0.0.1:%d'},
  restapi: {listen: '127.0.0.1:%d'}, bootstrap: {dcs: {loop_wait: 1}, initdb: [auth: trust, locale: C]},
  postgresql: {listen: '127.0.0.1:%d', data_dir: $PWD/db%[1]d, pgpass: $PWD/pgpass%[1]d,
  parameters: {unix_socket_directories: $PWD},
  authentication: {superuser: {username: postgres}, replication: {username: bcm}}}}" >db%[1]d.yml`,
			i, etcd, port(), ports[i]), "")
		k.serve("postgres", fmt.Sprintf("env -i PATH=$PATH patroni db%d.yml", i), ready)
	}

	k.must(`sql 'CREATE TABLE orders (n int, filler text)'; bcm client add db
		bcm task add shop --client db --postgres "host=$PGHOST port=$PGPORT user=bcm"`+"\n"+
		scriptsOf(t, "postgresql.md", "Standbys and Patroni")[0]+
		`for role in primary standby; do await "PGTARGETSESSIONATTRS=$role sql 'SHOW wal_keep_size' | grep 4GB"; done
		await "sql 'TABLE pg_replication_slots' | grep bcm_shop"; back_up succeeded`, "")

	for _, event := range []string{"restart --force shop db0", "switchover --force --candidate db1"} {
		k.must(`await "sql 'SELECT state FROM pg_stat_replication' | grep streaming"; add_rows 2; fill_log 2
			patronictl `+event+"; await 'add_rows 1'; fill_log 2; back_up succeeded", "")
	}

	k.must(`bcm backup files shop /wal; while read -r n time; do
		restore --until "$time"; PGHOST=$PWD has_rows out $n; done <times`, "00000002.history")

	// The restored folder becomes the first member of a new cluster.
	typed := strings.NewReplacer("--node db-1", "--node backup-1", "/srv/pg", k.dir+"/new",
		"'2026-12-26 11:41:25'", `"$(sed -n '3s/^[0-9]* //p' times)"`,
		"listen_addresses=", "listen_addresses= -p 5999 -k "+k.dir).Replace
	third := port()
	k.must("unset PGPORT\n"+typed(scriptsOf(t, "postgresql.md", "Restore under Patroni")[0])+fmt.Sprintf(
		`sed 's/scope: shop/scope: again/; s|/db0,|/new,|; s/:%d/:%d/' db0.yml |
			sed -E "s/(restapi: .listen: '127.0.0.1:)[0-9]+/\1%d/" >new.yml`, ports[0], third, port()), "")

	asNew := fmt.Sprintf("PGPORT=%d PGHOST=127.0.0.1 ", third)
	k.serve("postgres", "env -i PATH=$PATH patroni new.yml", asNew+"sql 'SELECT 1'")
	k.must("echo rows: $("+asNew+"sql 'SELECT count(*) FROM orders')", "rows: 3")
}
