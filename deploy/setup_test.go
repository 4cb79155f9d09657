package deploy_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// One command and two pasted lines protect three machines. More lines make the grid outlive its first one.
func TestFromOneMachineToAGrid(t *testing.T) {
	hosts := newBareHosts(t, "nas", "web-1", "web-2")
	nas := hosts["nas"]
	web1, web2 := hosts["web-1"], hosts["web-2"]

	out := nas.mustRun(setUp)
	wantTexts(t, out, "installed  /usr/local/bin/bcm", "started    manager nas", "storage nas-usb in /mnt/usb/bcm",
		"backup manager nas-worker", "keeps 14 days, 8 weeks, 12 months", "the grid's keys on nas-usb",
		"https://10.20.30.1:7443")
	password := shown(t, out, "Login")

	for _, h := range []*host{web1, web2} {
		line := nas.line("bcm client enroll " + h.name + " --path /srv")
		wantTexts(t, h.paste(line), "installed", "the service bcm-agent runs it")
		wantTexts(t, h.paste(line), "nothing to do")
		nas.mustRun("bcm backup run " + h.name + " --wait")
	}

	nas.awaitCalm(3)
	wantPageBack(nas, web1, "web-1")
	wantTexts(t, nas.mustRun(setUp), "nothing to do")
	wantTexts(t, nas.mustRun("ps -o user= -p $("+mainPID+"bcm-agent@nas-usb)"), "bcm")

	for _, h := range hosts {
		h.reboot()
	}

	nas.awaitOnline(6)
	nas.awaitCalm(3)
	wantPageBack(nas, web2, "web-2")
	wantPageBack(nas, nas, "nas")

	// A storage's host backs itself up, and a disk comes back with its mount.
	web2.plugIn("big")
	wantTexts(t, web2.paste(nas.line("bcm storage add st-2 --disk /mnt/big")),
		"this host runs the agent web-2, which stays as it is", "bcm-agent@st-2", "can reach the storage's disk")
	web2.mustRun("systemctl stop mnt-big.mount && ! systemctl is-active bcm-agent@st-2")
	web2.mustRun("systemctl start mnt-big.mount")
	web2.await("systemctl is-active bcm-agent@st-2")

	web1.paste(nas.line("bcm node add b-1 --roles backup-manager"))
	web1.paste(nas.line("bcm node add m-2 --roles cluster-manager"))
	web2.paste(nas.line("bcm node add m-3 --roles cluster-manager"))
	nas.mustRun("bcm client update web-1 --copies 2 && bcm operator raft wait --timeout 2m")
	nas.await("bcm status | grep -q '1 may fail' && bcm assignment list --client web-1 | grep -q 2/2")

	web1.mustRun("echo " + password + " | bcm login admin --password-file -")
	nas.destroy()
	web1.await("bcm node list --status offline | grep -q nas-usb")
	wantPageBack(web1, web1, "web-1")
	web1.mustRun("bcm storage remove nas-usb --force --yes && timeout 120 bcm backup run web-1 --wait")

	// Its disk must not make a second grid beside the living one.
	successor := nas.network.newHost(t, "nas")
	successor.copy(testenv.Program(t, "bcm"), "/root/bcm")
	successor.plugIn("usb")
	successor.mustFail("echo "+shown(t, out, "Passphrase")+
		" | ./bcm setup --recover --disk /mnt/usb --passphrase-file -", 2, "still runs")
	successor.mustRun("! ls /var/lib/bcm /etc/bcm /usr/local/bin/bcm")
}

// With the disk and the passphrase, one command gives the backups back.
func TestRecoveryFromTheDisk(t *testing.T) {
	hosts := newBareHosts(t, "nas", "web-1")
	nas, web := hosts["nas"], hosts["web-1"]

	passphrase := shown(t, nas.mustRun(setUp), "Passphrase")
	web.paste(nas.line("bcm client enroll web-1 --path /srv"))
	nas.mustRun("bcm backup run web-1 --wait")
	nas.awaitCalm(2)

	// A copy of the state follows the new disk by itself.
	nas.plugIn("usb2")
	nas.mustRun("bcm setup --disk /mnt/usb2 && bcm client update web-1 --copies 2")
	nas.await("bcm assignment list --client web-1 | grep -q 2/2 && find /mnt/usb2 -name '*.bcmkit' | grep .")

	// The last backup may be in no copy of the state.
	nas.mustRun("echo late >/srv/late && bcm backup run nas --wait")
	nas.destroy()

	nas = nas.network.newHost(t, "nas")
	nas.copy(testenv.Program(t, "bcm"), "/root/bcm")
	nas.plugIn("usb")
	nas.mustRun("useradd --system taken") // so that the user bcm gets another number than before

	const checksums = "cd /mnt/usb && find . -type f -exec sha256sum {} + | sort | sha256sum"
	const recovery = "./bcm setup --recover --disk /mnt/usb --passphrase-file passphrase"
	before := nas.mustRun(checksums)
	nas.mustFail(setUp, 2, "has earlier backups", "--recover")
	nas.mustFail("echo not the passphrase >passphrase; "+recovery, 1, "passphrase is wrong")
	nas.mustRun("echo " + passphrase + " >passphrase; " + recovery + " --dry-run && ! ls /etc/bcm /var/lib/bcm")
	if nas.mustRun(checksums) != before {
		t.Error("the disk has changed before the recovery")
	}

	out := nas.finishDespiteKills(recovery)
	wantTexts(t, out, "storage nas-usb", "The backups are back", "Storage nas-usb2 was on", "remove nas-usb2 --force")
	wantTexts(t, nas.mustRun("bcm task show nas --json"), `"enabled": false`)
	nas.await("bcm restore nas /srv --target /tmp/first")
	nas.mustRun("grep late /tmp/first/late")
	wantPageBack(nas, nas, "nas")

	nas.plugIn("usb2")
	wantTexts(t, nas.mustRun("bcm setup --recover --disk /mnt/usb2"), "storage nas-usb2")
	nas.mustRun("! ls /var/lib/bcm/kept-storages/* && ! bcm storage repository show nas | grep -i 'old cop'")
	wantPageBack(nas, web, "web-1")
	nas.mustRun("echo " + shown(t, out, "Login") + " | bcm login admin --password-file -")

	nas.mustRun("bcm task enable nas && bcm backup run web-1 --wait")
	nas.mustFail("bcm backup run nas --wait", 3, "is suspicious")

	// The newest backup is now of another machine, which has not got all files back.
	for _, flags := range []string{"", " --at $(date +%F)"} {
		nas.mustFail("bcm restore nas /srv --origin"+flags, 2, "installed anew", "2 files, the last one without")
	}

	nas.mustFail("bcm backup download nas -o /tmp/new.zip", 1, "is suspicious")
	nas.mustFail("bcm protection list", 3, "at_risk")
	nas.mustFail("bcm backup restore nas --origin --overwrite always", 2, "installed anew")

	// A new task knows no earlier backup, but its client does.
	nas.mustFail("bcm task add wiki --client nas --path /srv/wiki && bcm backup run wiki --wait", 3, "is suspicious")
	nas.mustFail("bcm restore --task wiki --origin", 2, "installed anew", "bcm backup list --client nas")
	nas.mustRun("bcm task remove wiki --yes")

	wantTexts(t, nas.mustRun("bcm backup accept nas"), "with 1 file, which was found suspicious")
	nas.mustRun("bcm restore nas /srv --origin && ! bcm token list | grep recovery")
	nas.awaitCalm(2)
}

// finishDespiteKills kills a command after each step that it reports for the first time, until it has finished.
// It returns all that it has printed.
func (h *host) finishDespiteKills(command string) (out string) {
	h.t.Helper()
	for kills := 0; !strings.Contains(out, "Console"); kills++ {
		if kills > 12 {
			h.t.Fatal("the command makes no progress")
		}

		out += h.mustRun(`rm -f /run/steps; mkfifo /run/steps
` + command + ` >/run/steps &
{ read -r step; echo "$step"
grep -qsxF "$step" /run/seen || kill -9 $! || true; echo "$step" >>/run/seen; cat; } </run/steps
wait $! || [ $? = 137 ]`)
	}

	return out + h.mustRun(command)
}

// The same command finishes a setup that was killed, and other people's files stay as they are.
func TestInterruptedSetup(t *testing.T) {
	for name, interrupt := range map[string]func(*host) string{
		"after each step": func(h *host) string { return h.finishDespiteKills(setUp) },
		"at any time": func(h *host) (out string) {
			random := rand.New(rand.NewPCG(83, 0))
			for range 25 {
				seconds := 0.1 + 1.4*random.Float64()
				out += h.mustRun(fmt.Sprintf("timeout --signal=KILL %.2f %s || [ $? = 137 ]", seconds, setUp))
			}
			return out + h.mustRun(setUp)
		},
	} {
		t.Run(name, func(t *testing.T) {
			nas := newBareHosts(t, "nas")["nas"]
			const photos = "cd /mnt/usb && stat -c '%n %U %a %Y' photos photos/* && cat photos/* && ls -A"
			before := nas.mustRun("mkdir /mnt/usb/photos && echo sea >/mnt/usb/photos/1.jpg && " + photos)

			out := interrupt(nas)
			nas.awaitCalm(1)
			nas.awaitOnline(4)
			wantTexts(t, nas.mustRun("bcm node list -q | wc -l; bcm backup list -q | wc -l"), "4\n1\n")
			nas.mustRun("echo " + shown(t, out, "Login") + " | bcm login admin --password-file -")
			nas.mustRun("echo " + shown(t, out, "Passphrase") + ` | bcm manager recover --data-dir /tmp/check \
--storage-dir /mnt/usb/bcm --passphrase-file - && ! grep -r ` + shown(t, out, "Passphrase") + " /etc/bcm /var/lib/bcm")

			if after := nas.mustRun(photos); strings.Replace(after, "bcm\n", "", 1) != before {
				t.Errorf("the disk had\n%s\nand has\n%s", before, after)
			}
		})
	}
}

// Setup says what it needs, and changes nothing without it.
func TestRefusedSetup(t *testing.T) {
	hosts := newBareHosts(t, "nas", "web-1")
	nas, web := hosts["nas"], hosts["web-1"]
	const untouched = "! ls -d /etc/bcm /var/lib/bcm* /usr/local/bin/bcm /usr/local/bin/.bcm* 2>/dev/null | grep ."
	const asNobody = "cp bcm /tmp && runuser -u nobody -- /tmp/bcm setup --disk /mnt/usb"

	for _, c := range []struct{ commands, says string }{
		{"./bcm setup", "needs --disk"},
		{"./bcm setup --disk /mnt/typo", "does not exist"},
		{"mkdir -p /mnt/unmounted && ./bcm setup --disk /mnt/unmounted", "on the disk of this system"},
		{"mkdir -p /mnt/usb/a/bcm && touch /mnt/usb/a/bcm/notes && ./bcm setup --disk /mnt/usb/a", "isn't bcm's"},
		{asNobody, "run the command with sudo"},
		{"unshare --mount sh -c 'mount -t tmpfs none /run/systemd && " + setUp + "'", "needs systemd"},
		{"systemd-run -q -u web --socket-property=ListenStream=7443 true; trap 'systemctl stop web.socket' EXIT; " +
			setUp, "needs the port 7443"},
		{"echo short | " + setUp + " --passphrase-file -", "at least 12"},
		{setUp + " --host nas:7443", "without a port"},
		{setUp + " --host typo.invalid", "can't resolve"},
		{setUp + " --path etc", "absolute path"},
		{"./bcm setup --recover --disk /mnt/usb", "has no backups"},
		{"mkdir -p /mnt/usb/b/blobs /mnt/usb/b/ledger /mnt/usb/b/node-id && ./bcm setup --recover --disk /mnt/usb/b",
			"can't tell whose backups"},
		{"./bcm setup --update", "not installed"},
	} {
		nas.mustFail(c.commands, 2, c.says)
		nas.mustRun(untouched + " && [ ! -e /mnt/usb/bcm ]")
	}

	wantTexts(t, nas.mustRun(asNobody+" --dry-run; "+untouched), "would install", "client nas (all but /mnt/usb)")
	nas.mustRun(setUp + " --host nas")

	// The line stops at a server that sends another script or another program.
	line := nas.line("bcm client enroll web-1 --path /srv")
	wantTexts(t, line, "https://nas:7443/v1/install")
	web.mustFail(strings.Replace(line, "/v1/install", "/livez", 1)+" || exit", 1, "FAILED")
	web.mustFail(`mkdir /tmp/fake && cat >/tmp/fake/curl <<'END' && chmod +x /tmp/fake/curl
#!/bin/sh
/usr/bin/curl "$@" && case $3 in */program) echo >>"$2" ;; esac
END
PATH=/tmp/fake:$PATH; `+line+" || exit", 1, "another program")
	web.mustFail("setarch i686 sh -c '"+line+"'", 2, "this machine is Linux i686")
	web.mustRun(untouched)

	// Somebody who may use sudo pastes it, too. A second line is for another machine.
	web.mustRun("useradd ada && echo 'ada ALL=(ALL) NOPASSWD: ALL' >>/etc/sudoers")
	web.mustRun("cd / && runuser -u ada -- sh -c '" + line + "'")
	web.mustFail(nas.line("bcm client enroll web-2")+" || exit", 1, "is node web-1 of the grid already")
	web.mustRun("! grep -r bcm1- /etc/bcm && ! journalctl | grep bcm1-")
	web.plugIn("own")
	web.mustFail("bcm setup --disk /mnt/own", 2, "founds no other one", "bcm storage add")

	nas.plugIn("usb2")
	wantTexts(t, nas.mustRun("bcm setup --disk /mnt/usb2"), "storage nas-usb2 in /mnt/usb2/bcm", "port 7456")
	wantTexts(t, nas.mustRun("bcm storage list"), "nas:7456")

	// The advice of alerts starts an instance.
	nas.mustRun("systemctl stop bcm-agent@nas-usb2; systemctl start --all 'bcm-agent*'")
	nas.mustRun("systemctl is-active bcm-agent@nas-usb2")

	nas.mustRun("systemctl stop bcm-manager && find /var/lib/bcm -mindepth 1 -delete")
	nas.mustFail(setUp, 2, "founds no second grid")
}

// Machines get a new version from the managers, and a package takes over from setup.
func TestUpdateAndPackageAfterSetup(t *testing.T) {
	testenv.Long(t, "it builds two versions and the package")

	hosts := newBareHosts(t, "nas", "st-1")
	nas, storage := hosts["nas"], hosts["st-1"]
	nas.copy(buildVersion(t, "0.12.9"), "/root/bcm")
	nas.copy(buildVersion(t, "0.12.10"), "/root/newer")
	nas.mustRun(setUp)

	// The first agent keeps the flags of "agent --service", and the host of a storage is enrolled.
	storage.plugIn("big")
	storage.paste(nas.line("bcm storage add st-1 --disk /mnt/big"))
	join := strings.TrimSpace(nas.mustRun("bcm token create --roles backup-manager 2>/dev/null"))
	storage.mustRun(join + " --service --slots 5")
	wantTexts(t, storage.paste(nas.line("bcm client enroll st-1 --path /srv")), "bcm-agent@st-1-agent")
	wantTexts(t, storage.mustRun("tail -1 /etc/bcm/agent.yaml; bcm setup --update"), "slots: 5", "nothing to do")

	wantTexts(t, nas.mustRun("./newer setup --update"),
		"0.12.10", "restarting bcm-manager", "restarting bcm-agent@nas-usb")
	nas.mustFail("./bcm setup --update", 2, "is newer")
	wantTexts(t, storage.mustRun("bcm setup --update"), "0.12.10", "restarting bcm-agent@st-1.service")
	nas.await("[ $(bcm node list --status online | grep -c 0.12.10) = 7 ]")

	built := buildPackage(t)
	storage.copy(built, "/root/"+filepath.Base(built))
	storage.mustRun("touch /usr/local/share/bcm/notes && apt-get install -y ./bcm_*.deb && ! ls /usr/local/bin/bcm")
	storage.mustRun(`[ "$(ls /usr/local/share/bcm)" = notes ]`)
	storage.mustFail("bcm setup --update", 2, "a package has installed bcm")
	storage.reboot()
	nas.await("[ $(bcm node list --status online | grep st-1 | grep -vc 0.12.10) = 3 ]")
	nas.mustRun("bcm backup run st-1 --wait")

	storage.mustRun("apt-get purge -y bcm && ls /mnt/big/bcm/blobs /var/lib/bcm-agent-st-1/identity")
	storage.mustRun("! pgrep -x bcm && ! ls /etc/bcm && ! find /etc/systemd/system -name 'bcm-agent*' | grep .")
}
