package deploy_test

import (
	"os/exec"
	"testing"
)

// startMail starts an Exim server that delivers all e-mails to one file.
const startMail = `install -d -o mail -g mail /srv/mail
cat >/srv/mail/config <<'END'
exim_user = mail
exim_group = mail
never_users =
keep_environment =
primary_hostname = mail.example.org
spool_directory = /srv/mail/spool
log_file_path = /srv/mail/%slog
pid_file_path = /srv/mail/pid
acl_smtp_rcpt = accept
deliver_drop_privilege = true

begin routers
everybody:
  driver = accept
  transport = inbox

begin transports
inbox:
  driver = appendfile
  file = /srv/mail/inbox
  user = mail
  group = mail
END
runuser -u mail -- /usr/sbin/exim4 -C /srv/mail/config -bd -oX 2525
`

// When a client's backup fails, somebody gets an e-mail about it.
func testMail(t *testing.T, hosts map[string]*host) {
	if _, err := exec.LookPath("/usr/sbin/exim4"); err != nil {
		t.Skip("SKIPPED: exim4 was not found; install exim4-daemon-light to run this test")
	}

	hosts["storage-1"].mustRun(startMail)
	hosts["manager-1"].mustRun(`bcm task add broken --client web-3 --shell 'exit 3' --file dump
! bcm backup run broken --wait --quiet
bcm mail-server set storage-1:2525 --from bcm@example.org --security none
bcm receiver create ops --email ops@example.org --alert backup_failed`)

	// Long lines are broken after an equals sign.
	hosts["storage-1"].mustRun(
		`until tr -d '=\r\n' </srv/mail/inbox | grep -q 'no backup of web-3'; do sleep 0.2; done`)
}
