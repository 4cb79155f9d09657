package deploy_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

// inNamespaces runs the script $2 with a network, mounts, processes and the cgroup $1 of its own.
const inNamespaces = `
group=$(findmnt --first-only --noheadings --types cgroup2 --output TARGET)/$1
mkdir "$group"; echo $$ >"$group/cgroup.procs"
exec unshare --net --mount --uts --ipc --cgroup --pid --kill-child --mount-proc bash -exc "$2"`

// startDocker starts an engine that can change nothing outside of those namespaces and the current folder.
const startDocker = `
for folder in /run /opt; do mount -t tmpfs tmpfs $folder; done
mount -t sysfs sys /sys; mount -t cgroup2 none /sys/fs/cgroup
mount --bind -o ro /proc/sys/kernel /proc/sys/kernel
ip link set lo up
mkdir -p .docker/cli-plugins; ln -s "$(command -v docker-compose)" .docker/cli-plugins/
echo "{\"deprecated-key-path\":\"$PWD/key.json\"}" >daemon.json
dockerd --config-file daemon.json --data-root "$PWD/docker" &>docker.log &
trap 'tail docker.log; docker compose logs --tail 5' ERR
await() { for _ in {1..180}; do eval "$1" &>/dev/null && return || sleep 1; done; eval "$1"; }
await 'docker info'
tar -C image -cf bcm-oci.tar .
install -D -m 644 /etc/passwd data/trial/passwd
`

const useComposeGrid = `
all_online='[ $(bcm node list --status online --quiet | wc -l) = 6 ]'
await "$all_online"
bcm client add backup-1 --copies 2
backup=$(bcm backup run --client backup-1 --path /data/trial --wait --quiet)

docker compose down; docker compose up -d
await 'bcm operator raft wait'; await "$all_online"
bcm backup files $backup /passwd --get - | cmp - /etc/passwd
`

// Docker loads the image, and the Compose file makes a grid that keeps its backups in new containers.
func TestCompose(t *testing.T) {
	testenv.Long(t, "it starts six containers twice")
	for _, program := range []string{"dockerd", "docker-compose"} {
		_, err := exec.LookPath(program)
		if err != nil || os.Geteuid() != 0 {
			t.Skipf("SKIPPED: it needs root and %s", program)
		}
	}

	dir, bcm := t.TempDir(), testenv.Program(t, "bcm")
	build := exec.Command("go", "-C", "dist", "run", "./ociimage", "-out", dir+"/image", runtime.GOARCH+"="+bcm)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := os.CopyFS(dir, os.DirFS("compose")); err != nil {
		t.Fatal(err)
	}

	m := readManual(t)
	script := startDocker + m.blocks("With Compose")[0].commands +
		strings.ReplaceAll(m.blocks("Log in")[0].commands, "manager-1", "localhost") + useComposeGrid

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()

	group := fmt.Sprint("bcm-compose-", os.Getpid())
	defer removeCgroups(group)

	cmd := exec.CommandContext(ctx, "sh", "-ec", inNamespaces, "sh", group, script)
	cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "PATH=" + filepath.Dir(bcm) + ":" + os.Getenv("PATH")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
}
