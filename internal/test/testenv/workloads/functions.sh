set -eo pipefail
PATH=${PG_PROGRAMS:-$(ls -dv /usr/lib/postgresql/*/bin 2>/dev/null | tail -1 || true)}:$PATH:/usr/sbin
export PGDATABASE=postgres PGHOST=$PWD
export LIBVIRT_DEFAULT_URI="qemu+unix:///session?socket=$PWD/home/libvirt/libvirt-sock"

as_user() { setpriv --reuid "$1" --regid "$(id -g "$1")" --clear-groups "${@:2}"; }
await() { for _ in {1..1800}; do eval "$1" &>/dev/null && return || sleep 0.1; done; eval "$1"; }
sql() { psql -U postgres -XqAt -v ON_ERROR_STOP=1 "${@/#/--command=}"; }

# start_server FOLDER [OPTIONS] listens on $PGPORT.
start_server() {
	as_user postgres env $SERVER_ENV pg_ctl start -s -D "$1" -l "$1.log" -o "-k $PWD -c listen_addresses= -p ${PGPORT:-5432} $2" ||
		{ cat "$1.log" >&2; false; }
}

# use_clock lets set_clock OFFSET, such as +2h, change the time of the servers that start afterwards.
use_clock() {
	[ -e clock ] || set_clock +0
	SERVER_ENV="LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) FAKETIME_TIMESTAMP_FILE=$PWD/clock
		FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1"
}

set_clock() { echo "$1" >clock.new && chmod 644 clock.new && mv clock.new clock; }

# stop_server FOLDER [MODE]
stop_server() { as_user postgres pg_ctl stop -s -D "$1" -m "${2:-fast}"; }

# bare_server FOLDER [OPTION OF INITDB...] has an empty table for numbered rows.
bare_server() {
	as_user postgres initdb --no-sync --auth trust --locale C "${@:2}" -D "$1" >/dev/null
	printf '%s\n' fsync=off shared_buffers=16MB >>"$1/postgresql.conf"
	start_server "$1"
	sql 'CREATE TABLE orders (n int PRIMARY KEY, filler text)'
}

# new_server is like bare_server, and ready for bcm.
new_server() {
	bare_server "$@"
	sql 'CREATE ROLE bcm LOGIN REPLICATION'
	configure max_slot_wal_keep_size 1GB
}

configure() {
	sql "ALTER SYSTEM SET $1 = '$2'" 'SELECT pg_reload_conf()' >/dev/null
	await "[ \"\$(sql 'SHOW $1')\" = '$2' ]"
}

# add_rows COUNT commits one row after the other, and adds each number to the file "times" with a time after it.
add_rows() {
	for _ in $(seq "$1"); do
		echo "INSERT INTO orders SELECT count(*) + 1, (SELECT string_agg(md5(random()::text), '')
			FROM generate_series(1, 1500)) FROM orders; SELECT count(*) || ' ' || clock_timestamp() FROM orders;"
	done | sql >>times
}

# fill_log SEGMENTS makes the server drop all of its log that nothing keeps.
fill_log() {
	for _ in $(seq "$1"); do sql "SELECT pg_logical_emit_message(true, '', ''), pg_switch_wal()" CHECKPOINT; done >/dev/null
}

# write_log MEGABYTES writes log that is easy to compress, and then drops all that nothing keeps.
write_log() {
	sql "SELECT count(pg_logical_emit_message(true, '', repeat('x', 1 << 18))) FROM generate_series(1, 4 * $1)" \
		CHECKPOINT >/dev/null
}

# has_rows FOLDER NUMBER starts a restored server, and fails unless it has exactly the rows up to a number.
has_rows() (
	export PGPORT=5999
	start_server "$1" || exit
	trap "stop_server $1 immediate" EXIT
	await "[ \$(sql 'SELECT pg_is_in_recovery()') = f ] || [ ! -e $1/postmaster.pid ]"
	got=$(sql 'SELECT count(*), max(n) FROM orders' || cat "$1.log")
	[ "$got" = "$2|$2" ] || { echo "got the rows $got, want $2"; false; }
)

# start_libvirt runs the daemon as an ordinary user, so that it touches nothing of the host.
start_libvirt() {
	mkdir -p home/libvirt && echo 'stdio_handler = "file"' >home/libvirt/qemu.conf && chown -R nobody home
	echo "host_uuid = '$(cat /proc/sys/kernel/random/uuid)'" >home/libvirt/libvirtd.conf # two daemons are two hosts
	run_libvirt
}

restart_libvirt() {
	kill "$(cat home/libvirt/daemon.pid)"
	await '[ ! -e home/libvirt/daemon.pid ]'
	run_libvirt
}

# run_libvirt speaks German if the folder has that locale.
run_libvirt() {
	[ ! -e locales ] || local -x LOCPATH=$PWD/locales LC_ALL=de_DE.UTF-8
	HOME=$PWD/home XDG_RUNTIME_DIR=$PWD/home XDG_CONFIG_HOME=$PWD/home XDG_CACHE_HOME=$PWD/home \
		as_user nobody libvirtd --daemon --pid-file "$PWD/home/libvirt/daemon.pid"
	await 'virsh list'
}

# define_machine NAME IMAGE... gives a machine the disks vda, vdb and so on. $MORE_DEVICES may have further XML.
define_machine() {
	local disks= names=({a..z}) i=0
	for image in "${@:2}"; do
		chmod 666 "$image"
		disks+="<disk type='file'><driver type='${image##*.}' discard='unmap'/><source file='$PWD/$image'/>
			<target dev='vd${names[i++]}' bus='virtio'/></disk>"
	done

	virsh -q define /dev/stdin <<<"<domain type='qemu'><name>$1</name><memory unit='MiB'>512</memory>
		<os><type arch='x86_64'>hvm</type></os><features><acpi/></features><devices>$disks$MORE_DEVICES</devices></domain>"
}

# guest_io MACHINE COMMAND... changes the first disk of a running machine, as its guest would. See qemu-io.
guest_io() {
	for command in "${@:2}" flush; do
		virsh qemu-monitor-command --hmp "$1" "qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \"$command\""
	done >/dev/null
}

stop_all() {
	for server in $(find . -maxdepth 3 -name postmaster.pid); do stop_server "${server%/*}" immediate || true; done
	if [ -e home/libvirt/daemon.pid ]; then
		virsh list --name | xargs -rn1 virsh -q destroy || true
		kill "$(cat home/libvirt/daemon.pid)"
		await '[ ! -e home/libvirt/daemon.pid ]'
	fi
}
