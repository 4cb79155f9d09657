package deploy_test

import (
	"path/filepath"
	"testing"

	"bcm/internal/test/testenv"
)

// The units and their optional settings work, also after crashes and a reboot.
func TestSystemd(t *testing.T) {
	testenv.Long(t, "it builds the package and boots a host twice")

	h := newHosts(t, "host-1")["host-1"]
	built := buildPackage(t)
	h.copy(built, "/root/"+filepath.Base(built))
	h.mustRun("apt-get install -y ./bcm_*.deb")

	if out := h.mustRun("systemd-analyze verify bcm-manager.service bcm-agent.service 2>&1"); out != "" {
		t.Errorf("systemd warns about the units:\n%s", out)
	}

	startNodes(t, h)
	for _, c := range []struct{ name, commands, want string }{
		{
			name: "reload",
			commands: "systemctl reload bcm-manager bcm-agent; journalctl --sync; " +
				"journalctl -u bcm-manager -u bcm-agent | grep -c 'configuration reloaded'",
			want: "2\n",
		},
		{
			name: "crash",
			commands: `for unit in bcm-manager bcm-agent; do
	kill -QUIT $(systemctl show -P MainPID $unit)
	until [ "$(systemctl show -P NRestarts -P ActiveState $unit | xargs)" = "1 active" ]; do sleep 0.1; done
done`,
			want: "",
		},
		{
			name: "port below 1024",
			commands: useDropIn("bcm-manager", "low-ports") +
				`sed -i.before 's/api: ":7443"/api: ":443"/' /etc/bcm/bcm.yaml
systemctl restart bcm-manager
mv /etc/bcm/bcm.yaml.before /etc/bcm/bcm.yaml
systemctl restart bcm-manager`,
			want: "",
		},
		{
			name: "commands",
			commands: `useradd --create-home eva
bcm backup files $(bcm backup run --client host-1 --shell 'id -un; echo ~; seq 50' --file who \
  --command-user eva --wait --quiet) /who --get - | sed -n 1,2p`,
			want: "eva\n/home/eva\n",
		},
		{
			name: "agent without commands",
			commands: useDropIn("bcm-agent", "no-commands") + `systemctl restart bcm-agent
echo private >/home/eva/file; chmod 0 /home/eva/file; chown eva: /home/eva/file
backup=$(bcm backup run --client host-1 --path /home --wait --quiet)
rm /home/eva/file
bcm restore $backup --origin --path /home/eva/file >/dev/null 2>&1
stat -c '%U %a' /home/eva/file; cat /home/eva/file`,
			want: "eva 0\nprivate\n",
		},
		{
			name: "refused configuration",
			commands: `echo 'nonsense: 1' >>/etc/bcm/agent.yaml
! systemctl restart bcm-agent 2>/dev/null
systemctl is-failed bcm-agent
journalctl --sync; journalctl -u bcm-agent -p err -o cat | grep -o 'unknown key "nonsense"'
sed -i /nonsense/d /etc/bcm/agent.yaml`,
			want: "failed\nunknown key \"nonsense\"\n",
		},
		{
			name: "refused join token",
			commands: `rm -r /var/lib/bcm-agent/*
! systemctl restart bcm-agent 2>/dev/null
systemctl is-failed bcm-agent`,
			want: "failed\n",
		},
		{
			name: "storage without rights, upgraded while it waits for the manager",
			commands: useDropIn("bcm-agent", "storage-only") +
				`cat /usr/share/bcm/agent.yaml - >/etc/bcm/agent.yaml <<END
name: storage-1
roles: [backup-storage]
join: [$(bcm token create --roles backup-storage --quiet), host-1:7443]
END
systemctl stop bcm-manager
systemctl restart --no-block bcm-agent
until [ "$(systemctl is-active bcm-agent)" = activating ]; do sleep 0.1; done
apt-get install --reinstall -y ./bcm_*.deb >upgrade.log 2>&1 && grep -c bcm-agent.service upgrade.log ||
	{ cat upgrade.log; journalctl -n 20; exit 1; }
systemctl start bcm-manager
systemctl restart bcm-agent
stat -c %U /var/lib/bcm-agent/storage/blobs`,
			want: "1\nbcm\n",
		},
	} {
		if got := h.mustRun(c.commands); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}

	_, _ = h.run("systemctl reboot", "") // may end with the host
	if err := h.booted(); err != nil {
		t.Fatalf("after a reboot: %v", err)
	}

	h.mustRun("systemctl is-active bcm-manager bcm-agent")
}

// useDropIn returns the commands of the manual for optional settings of a unit, without a restart.
func useDropIn(unit, name string) string {
	dir := unit + ".service.d/"
	return "install -D -m 644 -t /etc/systemd/system/" + dir + " /usr/share/bcm/systemd/" + dir +
		name + ".conf\nsystemctl daemon-reload\n"
}
