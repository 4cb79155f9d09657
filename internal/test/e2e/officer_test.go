package e2e

import "testing"

// An officer asks who has done what, with whose token, and from where.
func TestAuditTrailAnswersAnOfficer(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")

	k := emptyKitchen(t, g, "jq")
	k.variables = append(k.variables, "GRID="+g.dir)
	k.exports += "set -e" + taskFunctions + `
		as() { BCM_TOKEN=$(<$1) bcm "${@:2}"; }
		rows() { bcm audit list --action $1; }
		await() { for _ in $(seq 100); do eval "$1" && return; sleep 0.1; done; return 1; }
	`
	k.steps(
		step{`echo 'correct horse battery' >pw; mkdir files; echo text >files/report
			bcm user create ada --group Administrators --password-file pw
			bcm user create cron --group Auditors --password-file pw
			bcm token create -q --api --user ada >ada; as ada token create -q --api --user cron --name nightly >cron
			bcm client add a; bcm task add a --client a --path $PWD/files; bcm backup run a -q --wait
			bcm operator snapshot save state; rows snapshot.save`, "127.0.0.1"},
		step{"refused as cron user create eve --group Superusers --password-file pw; rows request.refuse",
			"(token by ada)"},
		step{"refused as cron backup download a --path report -o got; rows request.refuse", "backups:restore"},
		step{"bcm backup files a; bcm find report; rows backup.browse | grep admin; rows backup.search", "name=report"},
		step{`await "bcm token list --api --user cron --json | grep last_used_at"; bcm token list --api --user cron`,
			"ada"},
		step{"bcm user disable ada", `the token "nightly" that they have created for cron still works`},
		step{"bcm user remove ada --yes; bcm alert list || true", "ada has left"},
		step{`bcm backup download a --path report -o got; bcm operator snapshot restore state --yes
			await "rows backup.download | grep report"; bcm audit verify; rows request.refuse`, "(token by ada)"},
		step{`await "grep -rh --include=log 'audit: event' $GRID | grep backup.download"`, "address=127.0.0.1"},
		step{`for text in 'host=db password=hunter2' 'host=db pwd=hunter2' jdbc:postgresql://u:hunter2@h/db \
				h:5432:db:u:hunter2 'URL=postgres://u:hunter2@h' u:hunter2@h/db 'postgres://h/db?pass%77ord=hunter2'; do
				refused bcm task add db --client a --postgres "$text"
			done
			refused bcm task add db --client a --path smb://u:hunter2@h/x
			refused bcm client add c --address ssh://u:hunter2@h
			refused bcm credential create ldap --url ldaps://me:hunter2@ldap --secret-file pw
			refused grep -rl hunter2 $GRID`, ""},
	)
}
