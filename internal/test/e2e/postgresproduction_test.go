package e2e

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// productionPitfalls begin like [postgresPitfalls].
var productionPitfalls = map[string][]step{
	"two-primaries": {
		{`name_both; configure wal_keep_size 64MB; new_standby second 5433; back_up succeeded; bcm backup show $task`,
			"5432, timeline 1"},
		{"stop_server db; promote second; start_server db; PGPORT=5433 add_rows 2; back_up failed",
			"two are primaries"},
		{"stop_server db; back_up succeeded; await_copy; check_time 6; bcm backup show $task", "5433, timeline 2"},
		{"stop_server second; start_server db; back_up failed", "lacks what the last backup has read"},
		{"stop_server db; PGPORT=5433 start_server second; back_up succeeded; restore; has_rows out 6", ""},
	},
	"unnamed-primary": {
		{`name_both; new_standby second 5433; new_standby third 5434; stop_server db; promote third
			PGPORT=5433 sql "ALTER SYSTEM SET primary_conninfo = 'host=$PWD port=5434 user=bcm'"
			PGPORT=5433 sql 'SELECT pg_reload_conf()'
			PGPORT=5434 add_rows 1; await "PGPORT=5433 sql 'SELECT count(*) FROM orders' | grep 5"
			start_server db; back_up failed`, "follows another one"},
		{"stop_server second; add_rows 1; back_up warning; back_up warning; verdict at_risk", "commits of timeline 2"},
		{`bcm task update $task --postgres "host=$PWD,$PWD,$PWD port=5432,5433,5434 user=bcm"
			back_up failed; stop_server db; back_up warning; check_time 4
			refused restore --until "$(time_of 6)"`, "two histories claim"},
	},
	"mistaken-promotion": {
		{`name_both; new_standby second 5433; promote second; back_up failed; stop_server second; back_up warning
			verdict at_risk; bcm backup accept $task; back_up succeeded`, "check that the server in use"},
	},
	"abandoned-branch": {
		{`name_both; configure wal_keep_size 64MB; new_standby second 5433; back_up succeeded; stop_server db
			promote second; start_server db; add_rows 2; stop_server db; back_up succeeded; await_copy
			stop_server second; start_server db; bcm task update $task --postgres "host=$PWD user=bcm" 2>&1`,
			"pg_drop_replication_slot"},
		{`back_up warning; add_rows 1; back_up succeeded; check_time 4; check_time 7
			refused restore --until "$(time_of 5)"`, "two histories claim"},
	},
	"silent-server": {
		{`name_both; new_standby second 5433; echo 'local all all reject' >second/pg_hba.conf
			as_user postgres pg_ctl reload -D second; await '! PGPORT=5433 sql "SELECT 1"'
			back_up warning; verdict at_risk`, "can't tell whether"},
		{`bcm task update $task --postgres "host=$PWD,$PWD/. user=bcm"; back_up succeeded`, ""},
	},
	"former-slots": {
		{`name_both; configure wal_keep_size 64MB; new_standby second 5433; back_up succeeded
			stop_server db; promote second; touch db/standby.signal; start_server db; back_up succeeded; await_copy
			echo "slots: $(sql 'SELECT count(*) FROM pg_replication_slots')"`, "slots: 0"},
		{"bcm task update $task --slot own; back_up succeeded", "the next backup drops the former slot"},
		{`back_up succeeded; echo "slots: $(PGPORT=5433 sql 'SELECT slot_name FROM pg_replication_slots')."`,
			"slots: own."},
		{"bcm task update $task --slot other; back_up warning", "pg_drop_replication_slot('own')"},
	},
	"idle-slot": {
		{`[ "$PG_PROGRAMS" ] || exit 0
			since() { sql 'SELECT inactive_since FROM pg_replication_slots'; }
			before=$(since); back_up succeeded; [ "$before" != "$(since)" ]
			configure idle_replication_slot_timeout 1s
			await "fill_log 2; sql 'SELECT invalidation_reason FROM pg_replication_slots' | grep idle"
			configure idle_replication_slot_timeout 0; fill_log 2; back_up warning | grep idle_replication`, ""},
	},
	"clock-ahead": {
		{"stop_server db; use_clock; start_server db; set_clock +2h; add_rows 1; back_up warning; verdict at_risk",
			"ahead of the grid's"},
		{`refused restore --until "$(time_of 5)"`, "the server's clock was wrong"},
		{`bcm restore $(bcm backup list --task $task -q | head -1) --until "$(time_of 5)" --node backup-1 \
			--target $PWD/chosen; has_rows chosen 5`, ""},
		{"set_clock +0; back_up warning; add_rows 2; back_up succeeded; check_time 6; check_time 4", "gone back"},
		{"refused restore --until \"$(date -d '1 hour' '+%F %T')\"", "clock was wrong"},
		{`bcm task show $task --json | jq '[.covers[].to[:19] + "Z" | fromdate] | max <= now'`, "true"},
	},
	"clock-behind": {
		{"stop_server db; use_clock; start_server db; set_clock -2h; back_up warning", "behind the grid's"},
		{`add_rows 1; set_clock +0; add_rows 1; back_up succeeded; check_time 4
			refused restore --until "$(time_of 6)"`, "clock was wrong"},
		{"add_rows 2; back_up succeeded; check_time 7", ""},
	},
	"clock-a-little-ahead": {
		{`stop_server db; use_clock; start_server db; set_clock +40; back_up succeeded
			set_clock +0; add_rows 2; back_up warning; refused restore --until "$(time_of 5)"`, "clock was wrong"},
	},
	"clock-a-little-back": {
		{`stop_server db; use_clock; start_server db; set_clock +4; add_rows 1; set_clock +0; add_rows 1
			await '[ $(date +%s) -gt $(date -d "$(time_of 5)" +%s) ]'; add_rows 2; back_up succeeded
			check_time 4; check_time 7; refused restore --until "$(time_of 6)"`, "has shown that time twice"},
	},
	"clock-between": {
		{"stop_server db; use_clock; start_server db; set_clock +2h; add_rows 1; set_clock +0; back_up warning",
			"clock has gone back"},
	},
	"later-damage": {
		{`packs() { ls $storage/$(bcm storage repository show $task --json | jq -r .id)/*/p*; }
			packs >before; add_rows 30; back_up succeeded; packs | grep -vxFf before >damaged
			add_rows 1; back_up succeeded; for pack in $(cat damaged); do
				head -c $(stat -c %s $pack) /dev/zero | dd of=$pack conv=notrunc; done
			check_time 4; refused restore`, ""},
	},
	"bad-page": {
		{`file=$(sql "SELECT pg_relation_filepath('orders_pkey')"); stop_server db
			as_user postgres pg_checksums --enable -D db || true
			echo damage | dd of=db/$file bs=1 seek=12000 conv=notrunc; start_server db
			back_up warning --level full; verdict at_risk`, "wrong checksums in base/"},
		{`install -do postgres space; sql "CREATE TABLESPACE s LOCATION '$PWD/space'" 'DROP TABLESPACE s'
			back_up warning; bcm backup show $task`, "is incomplete"},
		{"back_up warning; restore; test -e out/global/pg_control", "wrong checksum in this file"},
	},
	"prepared": {
		{`sql 'ALTER SYSTEM SET max_prepared_transactions = 3'; stop_server db; start_server db
			sql "BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'a'" "COMMIT PREPARED 'a'"
			add_rows 1; back_up succeeded; check_time 5`, ""},
	},
	"connection-strings": {
		{`bcm task update $task --postgres "$(echo host=$PWD user=bcm keepalives=1 keepalives_idle=9 \
			gssencmode=disable ssl_min_protocol_version=TLSv1.3 load_balance_hosts=random client_encoding=auto)"
			back_up succeeded`, ""},
		{`refused bcm task update $task --postgres "host=$PWD sslcrl=/etc/crl"`, "doesn't support sslcrl"},
		{`restore --until "$(TZ=Europe/Berlin date -d "$(time_of 4)" '+%F %T.%6N %Z')"; has_rows out 4`, ""},
	},
	"task-added-again": {
		{`bcm task remove --yes $task; add_task; back_up succeeded; refused restore --until "$(time_of 4)"`,
			"of another task has it"},
	},
	"overtaken-copy": { // its report is late, so the server drops the log that follows it
		{`printf '#!/bin/sh\ncd "${0%%/*}"; rm late || exit 0; until [ -e go ]; do sleep 0.1; done' >post
			chmod +x post; touch late
			configure max_wal_size 4MB; configure min_wal_size 2MB
			bcm task update $task --post $PWD/post; bcm backup run $task --level full; await '[ ! -e late ]'
			for _ in 1 2 3; do add_rows 1; fill_log 4; back_up succeeded; done; fill_log 4; touch go; await_copy`, ""},
		{"add_rows 1; back_up succeeded; check_time 6; restore; has_rows out 8", ""},
		{`bcm backup show $task --json | jq -r '.covers[0].from' >from
			[ $(date -d $(cat from) +%s%N) -gt $(date -d "$(time_of 4)" +%s%N) ]`, ""},
	},
	"cancelled-copy": {
		{`bcm task update $task --limit 1KiB; bcm backup run $task --level full
			await "bcm backup show $task | grep '^Status.*running'"; bcm task update $task --limit 1GiB
			add_rows 1; back_up succeeded; bcm backup cancel $task; await_copy; check_time 5
			{ bcm alert list || true; } | refused grep "critical.*$task"`, ""},
	},
}

// slowCopy has a database whose copy takes ten intervals, in which it writes five times the limit of its slot.
const slowCopy = `
	prepare() { # SECONDS of an interval
		new_server db --wal-segsize 1; bcm client add $task; add_task
		configure max_wal_size 4MB; configure min_wal_size 2MB; configure max_slot_wal_keep_size 16MB; fill_log 2
		echo $((1200 / $1))KiB >limit
	}
	is_copying() { bcm backup show $(cat copy) | grep -qE '^Status +(queued|assigned|running)'; }
	work() { # SECONDS of an interval, and a command after each
		while is_copying; do
			for _ in 1 2 3 4 5 6 7 8; do write_log 1; read -rt $(awk "BEGIN {print $1 / 8}") <> <(:) || true; done
			add_rows 1; eval "$2"; echo >>intervals
			{ bcm alert list 2>&1 || true; } | refused grep "$task"
		done
		bcm backup show $(cat copy) | grep '^Status.*succeeded'
	}
`

func TestLogGoesOnDuringACopy(t *testing.T) {
	testenv.Long(t, "waits for slow copies")
	t.Parallel()

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	copyBesideTheLog(t, g, 5, "", "back_up succeeded")
}

func TestScheduledLogGoesOnDuringACopy(t *testing.T) {
	testenv.Long(t, "waits for ten slots of a schedule")
	t.Parallel()

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	g.mustRun("schedule", "add", "often", "--cron", "* * * * *")
	copyBesideTheLog(t, g, 60, "bcm task update $task --schedule often --max-age 0", "")
}

// copyBesideTheLog makes slow copies. Either a schedule stores the log, or a command after each interval.
func copyBesideTheLog(t *testing.T, g *testGrid, seconds int, schedule, storeLog string) {
	eachPostgreSQL(t, func(t *testing.T, cook func(*testing.T, *testGrid, string) *kitchen) {
		t.Parallel()

		for _, kind := range []string{"first", "daily"} {
			t.Run(kind, func(t *testing.T) {
				t.Parallel()
				k := cook(t, g, kind+strconv.Itoa(len(t.Name())))
				k.exports += slowCopy
				k.must(fmt.Sprint("prepare ", seconds), "")

				afterInterval := ""
				if kind == "daily" {
					afterInterval = storeLog
					k.must("back_up succeeded", "")
				}

				k.must(`head -c 12M /dev/urandom >db/noise; chown postgres db/noise
					bcm task update $task --limit $(cat limit); bcm backup run $task -q --level full >copy
				`+schedule, "")
				if kind == "daily" && schedule != "" {
					// A slot may have passed since the first backup. The task would then be overdue at the next one.
					k.must("await 'back_up succeeded'", "")
				}

				k.must(fmt.Sprintf("work %d '%s'; [ $(wc -l <intervals) -ge 6 ]", seconds, afterInterval), "")
				k.must(`bcm task update $task --limit 1GiB; add_rows 1; await 'back_up succeeded'; check_time '$'
					bcm backup list --task $task --json | jq -c '[.[].status] - ["running", "assigned"] | unique'`,
					`["succeeded"]`)

				if kind == "daily" {
					k.must(`for line in $(seq $(wc -l <times)); do check_time $line; done
						[ $(bcm backup list --task $task -q | wc -l) -ge $(($(wc -l <intervals) + 3)) ]`, "")
				}
			})
		}
	})
}

// unkindEvents disturb the primary in the folder $main, whose standby is $spare.
var unkindEvents = []string{
	`add_rows 9; fill_log 1; back_up succeeded`,
	`add_rows 9 & back_up succeeded --level full; wait $!`,

	// A failover, after which the old primary starts again.
	`add_rows 3; stop_server $main; promote $spare; start_on $main; swap; add_rows 3; back_up failed
	new_spare; add_rows 3; back_up '(succeeded|warning)'`,

	// Somebody starts a restored copy on the standby's address.
	`stop_server $spare; restore; rm -r $spare; mv out $spare; start_on $spare
	await "PGPORT=$(cat $spare.port) sql 'SELECT 1'"; add_rows 4; back_up failed
	new_spare; add_rows 4; back_up warning; bcm backup accept $task`,

	`add_rows 2; set_clock +2h; add_rows 2; back_up warning; add_rows 2; set_clock +0; add_rows 1; back_up warning`,
	`add_rows 2; set_clock -30d; add_rows 2; back_up warning; add_rows 2; back_up warning; set_clock +0; add_rows 1
	back_up succeeded`,
	`add_rows 3; set_clock +3h; add_rows 2; set_clock +0; add_rows 3; back_up warning`,
}

const twoServers = `
	read -r main spare <roles || true
	export PGPORT=$(cat $main.port 2>/dev/null || echo 5432)
	use_clock
	start_on() { PGPORT=$(cat $1.port) start_server $1; }
	swap() { echo $spare $main >roles; read -r main spare <roles; export PGPORT=$(cat $main.port); }
	new_spare() { stop_server $spare immediate || true; rm -rf $spare; new_standby $spare $(cat $spare.port); }
`

// Each time gives exactly its rows, or is refused.
func TestPostgreSQLAtRandomTimesAfterUnkindEvents(t *testing.T) {
	testenv.Long(t, "restores and starts a server two hundred times")
	needPrograms(t, "faketime")
	t.Parallel()

	eachPostgreSQL(t, func(t *testing.T, cook func(*testing.T, *testGrid, string) *kitchen) {
		g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
		k := cook(t, g, "shop")
		k.must("echo one two >roles; echo 5432 >one.port; echo 5433 >two.port", "")
		k.exports += twoServers
		k.must(`new_server one --wal-segsize 1; configure wal_keep_size 64MB; new_standby two 5433
			bcm client add shop; add_task; name_both; back_up succeeded`, "")

		random := rand.New(rand.NewPCG(testenv.FirstSeed(), 85))
		for range 4 {
			for _, i := range random.Perm(len(unkindEvents)) {
				k.must(unkindEvents[i]+"; await_copy; back_up succeeded; await_copy", "")
			}
		}

		const refusals = "clock was wrong|two histories|nearest times are|(earliest|latest) time is"
		exact := 0
		for _, line := range random.Perm(200) {
			out := k.must(fmt.Sprintf(`SERVER_ENV=
				if restore --until "$(time_of %d)" &>said; then has_rows out $(rows_of %[1]d); echo exact
				else cat said; grep -qE '%s' said; fi`,
				line+1, refusals), "")
			if strings.HasSuffix(out, "exact") {
				exact++
			}
		}

		if t.Logf("%d of 200 times were restored", exact); exact < 80 {
			t.Error("too many were refused")
		}
	})
}
