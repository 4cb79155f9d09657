# What TestSamplesOfTheManual does between the samples. $0 is bcm, and $GRID the directory of the grid.

set +o pipefail # lists exit with 3 if they show a problem

bcm() { "$0" "$@"; }
packs() { find "$GRID" -path '*/blobs/*' -type f -name 'p*'; }

# A client with two copies, and a task with two backups.
back_up_wiki() {
	mkdir -p wiki/pages wiki/uploads
	seq 4000 >wiki/uploads/report.ods; echo Welcome >wiki/pages/start.txt
	bcm client add web-1 --copies 2 --label team=shop
	bcm schedule add nightly --cron '30 2 1 1 *'
	bcm task add wiki --client web-1 --node backup-1 --path "$PWD/wiki" --schedule nightly
	bcm backup run wiki --wait
	packs | xargs -n 1 basename >first-packs
	seq 5000 >wiki/uploads/report.ods; echo Hours >wiki/pages/shop.txt
	bcm backup run wiki --wait
	await 'bcm storage repository show web-1 | grep whole'
	await 'bcm protection list | grep -w protected'
}

# add_shop FLAG... adds a task for a new PostgreSQL server.
add_shop() {
	new_server db; sql 'CREATE DATABASE shop'
	bcm client add db-1; bcm task add shop --client db-1 "$@"
}

take_over() {
	for server; do bcm server mode "$server" managed --take-over; done
	await "bcm server objects $server --kind user | grep admin"
	XDG_CONFIG_HOME=$PWD bcm login admin --password-file "$GRID/admin-password"
	await 'bcm server sync status'
}

# set_up runs before the first sample of a page.
set_up() {
	echo 'four words make sense' >password
	case $1 in
	sesam*) for n in 1 2; do await "bcm protection list --origin sesam-$n | grep -w protected"; done ;;
	*) back_up_wiki ;;
	esac

	case $1 in
	backups) cp -r wiki shop ;;
	buckets) bcm client update web-1 --copies 3; await 'bcm storage bucket list | grep KiB' ;;
	condition) packs | grep -vFf first-packs | xargs rm; bcm storage repository verify web-1 --wait || [ $? = 3 ] ;;
	full-storage) await 'bcm storage space storage-1 | grep Kept.*KiB' ;;
	large-sources) bcm client add nas; bcm task add nas --client nas --path "$PWD/wiki" -y; bcm backup run nas --wait ;;
	monitoring)
		bcm user create prometheus --group Auditors --password-file password
		bcm token create --api --name prometheus --user prometheus --quiet >bcm-token; cp "$BCM_CACERT" bcm-ca.pem
		rm -r wiki; bcm backup run wiki --wait || await 'bcm alert list --json | grep backup_failed' ;;
	mounts) mkdir mnt; bcm backup mount --client web-1 mnt &>mount.log & await 'ls mnt/wiki' ;;
	moving-in) bcm backup run --client web-1 --path "$PWD/wiki" --as "$PWD/data" --taken 2024-03-15T02:00:00Z --complete ;;
	notifications) bcm receiver create tickets --webhook "$WEBHOOK" ;;
	postgresql) add_shop --postgres "host=$PWD user=bcm" --keep-log 7d ;;
	recipes) add_shop --command-user postgres --file shop.sql --shell 'pg_dump --create shop' --secret PGHOST ;;
	recovery) bcm operator snapshot save state.bcm; bcm client add pc; bcm group disable Auditors ;;
	restores) echo Spam >wiki/pages/spam.txt; echo Defaced >wiki/pages/start.txt ;;
	scripts) bcm export | sed 's/team: shop/team: sales/' >grid.yaml ;;
	sesam) take_over sesam-1; bcm server remove sesam-2 --yes; jq -r .sesam[1].password "$GRID/dev.json" >sesam-password ;;
	sesam-access) echo Otto-Lilienthal-1 >otto-password ;;
	sesam-clients | sesam-failure) take_over sesam-1 sesam-2 ;;
	sesam-differences) take_over sesam-1 ;;
	sites) bcm node update storage-1 --site main; bcm node update storage-2 --site branch ;;
	users) printf 'name,password\nlinus,correct horse battery\n' >users.csv ;;
	esac
}

tear_down() {
	case $1 in
	mounts) fusermount3 -u mnt ;;
	postgresql | recipes) stop_all ;;
	esac
}

# prepare runs before each sample, with "PAGE: COMMAND".
prepare() {
	case $1 in
	'failures: bcm alert list') await 'bcm alert list | grep "No other node"' ;;
	'postgresql: bcm task show'*) add_rows 9; bcm backup run shop --wait ;;
	'retention: bcm backup undelete'*) bcm backup remove "$(bcm backup list --quiet | tail -n 1)" --yes ;;
	'sesam: bcm server sync status') ! bcm user disable otto ;;
	'sesam-differences: bcm server sync conflicts') disable_on_server otto; await '! bcm server sync conflicts' ;;
	'sesam-failure: bcm node impact'*) await 'bcm node list --status offline | grep sesam-1' ;;
	'sesam-people: bcm server sync resolve'*) take_over sesam-2 ;;
	'sesam-people: bcm acl set'*rosa*) bcm client add web-1; bcm client update web-1 --retired ;;
	esac
}

disable_on_server() {
	local call=(curl -fsk -u $(jq -r '.sesam[0] | "\(.admin):\(.password) \(.url)/sep/api/v2/users"' "$GRID/dev.json"))
	"${call[@]}" | jq ".[] | select(.name == \"$1\") | .enabled = false" | "${call[@]}/update" --json @-
}
