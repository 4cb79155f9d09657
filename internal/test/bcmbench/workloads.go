package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"

	"bcm/internal/test/testenv/workloads"
)

// measuring has functions that print the seconds of a script: its own, and those of all processors of the machine.
const measuring = `
	busy() { awk '/^cpu / {print $2 + $3 + $4 + $7 + $8}' /proc/stat; }
	cpu_of() { local before=$(busy); eval "$1" >&2; echo "$(($(busy) - before))e-2"; }
	time_of() { sync; local before=$(date +%s%N); eval "$1" >&2; echo "$(($(date +%s%N) - before))e-9"; }
`

// startShell returns a shell in which the command bcm talks to a new grid.
func (b *bench) startShell(ctx context.Context, programs ...string) (*workloads.Shell, *backupGrid, error) {
	sh, err := workloads.NewShell(programs...)
	if err != nil {
		return nil, nil, err
	}

	b.atEnd(sh.Close)
	if err := os.Setenv("LIBVIRT_DEFAULT_URI", workloads.LibvirtURI(sh.Dir)); err != nil {
		return nil, nil, err
	}

	g, err := b.startBackupGrid(ctx, 1, 1)
	if err == nil {
		sh.Prelude = measuring + fmt.Sprintf("mib=%d; bcm() { '%s' \"$@\"; }",
			b.imageMiB, strings.Join(g.Command(), "' '"))
	}

	return sh, g, err
}

// roundsOf runs a script after another one that prepares it. It returns the values of each number that it prints.
func (b *bench) roundsOf(ctx context.Context, sh *workloads.Shell, prepare, script string) (all [][]float64, _ error) {
	_, err := sh.Run(ctx, prepare)
	for round := 0; round < b.rounds && err == nil; round++ {
		var out string
		out, err = sh.Run(ctx, fmt.Sprint("round=", round, "\n", script))

		for i, word := range strings.Fields(out) {
			if i == len(all) {
				all = append(all, nil)
			}

			value, _ := strconv.ParseFloat(word, 64) // the scripts print only numbers
			all[i] = append(all[i], value)
		}
	}

	return all, err
}

// postgresRound prints the CPU time of the load alone. For bcm and each compression of pgBackRest, it then prints
// that of a base and its log beside the load, their bytes, and the times until the files and the server are back.
const postgresRound = `
	load() { pgbench -U postgres -n -c 2 -t $((mib * 5)) -R 1000; }
	settle() { fill_log 1; await '! ls db/pg_wal/archive_status/*.ready'; sync; }
	printf '%s\n' '[global]' repo1-path=$PWD/repo lock-path=$PWD/lock log-level-file=off >backrest.conf
	backrest="pgbackrest --stanza=db --config=$PWD/backrest.conf"

	settle; cpu_of load
	{ bcm client add db$round; bcm task add db$round --client db$round --postgres "host=$PWD user=bcm"; settle; } >&2
	cpu_of 'load & bcm backup run db$round --wait; wait $!; bcm backup run db$round --wait'
	bcm backup list --task db$round --json | jq '[.. | .new_bytes? // 0] | add'
	time_of 'bcm restore db$round --node backup-1 --target $PWD/out'
	time_of 'has_rows out 1'
	sql 'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots' >&2

	for compression in gz zst; do
		run() { as_user postgres $backrest --pg1-path=$PWD/db --pg1-socket-path=$PWD "$@"; }
		rm -rf out repo; settle; run stanza-create >&2
		configure archive_command "$backrest --pg1-path=$PWD/db --compress-type=$compression archive-push %p"
		cpu_of 'load & run backup --start-fast --process-max=$(nproc) --compress-type=$compression; wait $!; run check'
		configure archive_command true
		find repo -type f -printf '%s\n' | jq -s add
		time_of 'as_user postgres $backrest --pg1-path=$PWD/out --process-max=$(nproc) --archive-mode=off restore'
		time_of 'has_rows out 1'
	done
	rm -r out
`

// measurePostgres compares bcm with pgBackRest. It counts the CPU time of the whole machine, because the server
// does a part of the work of each.
func (b *bench) measurePostgres(ctx context.Context) error {
	sh, _, err := b.startShell(ctx, "psql", "pgbackrest", "jq")
	if err != nil {
		return err
	}

	all, err := b.roundsOf(ctx, sh, `new_server db; add_rows 1; pgbench -U postgres -qi -s $((mib / 15 + 1))
		printf '%s\n' archive_mode=on archive_command=true >>db/postgresql.conf; stop_server db; start_server db`,
		postgresRound)
	if err != nil {
		return err
	}

	for at := 1; at < len(all); at += 4 {
		for round, load := range all[0] {
			all[at][round] -= load
			all[at+1][round] /= mib
			all[at+3][round] += all[at+2][round]
		}
	}

	for i, f := range [][2]string{
		{"CPU time of a base and its log", "s"}, {"stored", "MiB"}, {"restore", "s"}, {"restore and recovery", "s"},
	} {
		b.add(f[0], f[1], all[1+i]...)
		b.addRatio("  / pgBackRest", all[1+i], all[5+i])
		b.addRatio("  / pgBackRest with zstd", all[1+i], all[9+i])
	}

	return nil
}

// machineRound changes 1 % of a disk in 40 places. It prints bcm's time, the bytes read for it, and restic's time.
const machineRound = `
	length=$((4 * mib * 256 / 100 / 40 * 4096))
	for place in {0..39}; do
		head -c $length /dev/urandom >change
		guest_io guest "write -s $PWD/change $(((place * mib * 256 / 10 + RANDOM % (mib * 20)) * 4096)) $length"
	done

	read_by_qemu() { awk '/^rchar/ {print $2}' /proc/$(cat home/libvirt/qemu/run/guest.pid)/io; }
	before=$(read_by_qemu)
	time_of 'bcm backup run guest --wait'
	echo $(($(read_by_qemu) - before))
	time_of 'restic backup guest.qcow2'
`

// measureMachine compares a backup by changed blocks with restic's backup of the image.
func (b *bench) measureMachine(ctx context.Context) error {
	restic := b.findRival(ctx, "restic")
	sh, g, err := b.startShell(ctx, "libvirtd", "virsh", "qemu-img", restic)
	if err != nil {
		return err
	}

	sh.Prelude += "\nrestic() { RESTIC_PASSWORD=measured '" + restic + `' -q --repo repo --cache-dir cache "$@"; }
		add_machine() {
			define_machine $1 $1.qcow2; virsh start --paused $1
			for i in $(seq 0 $(($2 - 1))); do
				head -c ${mib}M /dev/urandom >change; guest_io $1 "write -s $PWD/change $((i * $3))M ${mib}M"
			done
			bcm client add $1; bcm task add $1 --client $1 --vm $1 --track-changes; bcm backup run $1 --wait
		}`

	all, err := b.roundsOf(ctx, sh, `start_libvirt; qemu-img create -f qcow2 guest.qcow2 $((8 * mib))M
		add_machine guest 4 $mib; restic init; restic backup guest.qcow2`, machineRound)
	if err != nil {
		return err
	}

	b.add("backup of a machine, 1 % changed", "s", all[0]...)
	b.addRatio("  / restic", all[0], all[2])
	percent := func(bytes float64) float64 { return 100 * bytes / float64(4*b.imageMiB*mib) }
	b.add("  read", "%", column(all[1], percent)...)

	all, err = b.roundsOf(ctx, sh, `rm -r repo; qemu-img create -f qcow2 sparse.qcow2 $((4 * mib))G
		add_machine sparse 2 $((3000 * mib))`, `time_of 'bcm backup run sparse --wait'
		time_of 'bcm restore sparse --node backup-1 --target $PWD/out'
		qemu-img compare -qU sparse.qcow2 out/vda.raw; rm -r out`)
	if err != nil {
		return err
	}

	peak, err := g.BackupManagers()[0].PeakResident()
	b.add(fmt.Sprintf("backup of a sparse disk of %d GiB", 4*b.imageMiB), "s", all[0]...)
	b.add("  restore", "s", all[1]...)
	b.add("  most memory of the agent", "MiB", peak)

	return err
}
