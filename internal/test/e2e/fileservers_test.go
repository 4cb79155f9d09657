package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
)

// fileServer is a real server of a share.
type fileServer struct {
	kind    string // as in the manual
	address string
	// run runs a shell script on the server, in the shared folder. The script has the functions
	// "grant FILE USER", which adds a user to an access list, and "rights FILE", which prints the list.
	run func(t *testing.T, script string) string
}

// The scripts for the folder $dir.
const (
	fillShare = `
for project in 1 2 3 4 5 6; do
	mkdir -p $dir/project-$project/notes
	for file in 1 2 3 4 5; do echo $project $file >$dir/project-$project/notes/$file.txt; done
	ln $dir/project-$project/notes/1.txt $dir/project-$project/linked.txt
done
head -c 3000000 /dev/urandom >$dir/project-1/large
echo names >"$dir/project-2/Łódź 報告.txt"
mkdir $dir/hr
echo pay >$dir/hr/pay.xls
chown -R 1000:1001 $dir/hr
chmod -R go= $dir/hr
grant $dir/project-3/notes/2.txt 1002
grant $dir/project-4 1003`

	changeShare = `
echo new and longer >$dir/project-1/notes/2.txt
echo new >$dir/project-2/notes/6.txt
rm $dir/project-3/notes/3.txt
mv $dir/project-5 $dir/project-7
grant $dir/project-6/notes/4.txt 1004
chown 1005 $dir/project-6/notes/5.txt`

	describeShare = `
cd $dir
find . | sort | while read -r file; do
	echo "$file $(stat -c %u:%g "$file") $([ -d "$file" ] || sha256sum <"$file")" $(rights "$file")
done`
)

// Backups and restores on the kernel's NFS server and on Samba, through the kernel's clients, keep content,
// owners and access lists.
func TestRealFileServers(t *testing.T) {
	testenv.Long(t, "it runs four machines")
	t.Parallel()

	if !inOwnNetwork(t) {
		return
	}

	newGuestNetwork(t, "exportfs", "mount.nfs", "mount.cifs", "smbd", "smbcacls", "getfacl")
	g := plannedGrid(t)
	g.variables = []string{"BCM_NODE_TIMEOUT=1m"} // guests are slow
	g.startForTest("--managers=1", "--demo=false", "--backup-managers", "0", "--storages", "1")

	var readers []*guest
	for i := range 3 {
		readers = append(readers, startGuest(t, g.monitor, fmt.Sprint("reader-", i+1), i+1))
	}

	servers := []fileServer{startNFSServer(t, g.monitor), startSamba(t, g.monitor)}
	for _, r := range readers {
		r.run(t, fmt.Sprintf("%s agent --roles backup-manager --name %s --data-dir /run/bcm "+
			"--join %s,%s >agent.log 2>&1 &",
			g.bin, r.name, g.token(1, "backup-manager"), strings.TrimPrefix(g.file.Managers[0].URL, "https://")))
	}
	for _, r := range readers {
		t.Cleanup(func() {
			if t.Failed() {
				t.Logf("the log of %s:\n%s", r.name, logFile(filepath.Join(r.dir, "agent.log"))())
			}
		})
		g.statusOf(r.name, "online")
	}

	for _, server := range servers {
		for _, count := range []int{1, 3} {
			t.Run(fmt.Sprint(server.kind, "/", count), func(t *testing.T) {
				g.within(t).testFileServer(server, readers, count)
			})
		}
	}
}

func (g *testGrid) testFileServer(server fileServer, nodes []*guest, readers int) {
	t, name := g.t, fmt.Sprint(strings.ToLower(server.kind), readers)
	for _, n := range nodes {
		n.run(t, mountScript(t, server))
	}

	in := func(dir, script string) string { return server.run(t, "dir="+dir+script) }

	g.mustCall(http.MethodPost, "/v1/clients", object{"name": name}, nil)
	g.mustRun("task", "add", name, "--client", name, "--path", "/mnt/nas/"+name, "--readers", fmt.Sprint(readers))

	var b shownRun
	for _, script := range []string{fillShare, changeShare} {
		in(name, script)
		if server.kind == "SMB" && readers > 1 {
			// Linux turns serverino off when it finds a cached folder under a new name; see the manual.
			for _, n := range nodes {
				n.run(t, "echo 2 >/proc/sys/vm/drop_caches")
			}
		}

		b = g.succeeds(g.backup(name), readers)
	}

	var job shownRun
	g.mustCall(http.MethodPost, "/v1/backups/"+b.ID+"/restore", object{
		"path":    "/mnt/nas/" + name,
		"node":    "reader-1",
		"target":  "/mnt/writable/" + name + "-restored",
		"readers": readers,
	}, &job)
	g.succeeds("/v1/jobs/"+job.ID, readers)

	want, got := strings.Split(in(name, describeShare), "\n"), strings.Split(in(name+"-restored", describeShare), "\n")
	if len(want) < 50 || len(got) != len(want) {
		t.Errorf("got %d restored entries and %d in the source, want the same 50 or more", len(got), len(want))
	}

	for _, line := range want {
		if !slices.Contains(got, line) {
			path, _, _ := strings.Cut(line, " ")
			isOther := func(l string) bool { return !strings.HasPrefix(l, path+" ") }
			t.Errorf("got %q, want %q", slices.DeleteFunc(slices.Clone(got), isOther), line)
		}
	}
}

// succeeds waits until a run ends without a warning, and checks that several nodes took part if they should.
func (g *testGrid) succeeds(path string, readers int) shownRun {
	g.t.Helper()

	run := g.waitFor(path, "succeeded", "warning")
	if run.Status != "succeeded" {
		g.t.Errorf("%s: got the warning %q, want none", path, run.Error)
	}

	var division struct {
		Reason           string
		Readers, Refused []object
	}

	g.mustCall(http.MethodGet, path+"/division?consistent=true", nil, &division)
	if readers > 1 && (len(division.Readers) < 2 || len(division.Refused) > 0) {
		g.t.Errorf("%s: got %+v, want several readers and no refused one", path, division)
	}

	return run
}

// mountScript mounts a share at /mnt/nas with the line of the manual, and writable at /mnt/writable.
func mountScript(t *testing.T, server fileServer) string {
	manual, err := os.ReadFile("../../../docs/tasks/large-sources.md")
	check(t, err)

	line := regexp.MustCompile(`\| ` + server.kind + " \\| `(.*? /mnt/nas .*?)`").FindSubmatch(manual)
	if line == nil {
		t.Fatalf("the manual has no line that mounts %s", server.kind)
	}

	writable := strings.NewReplacer("/mnt/nas", "/mnt/writable", " ro,", " rw,").Replace(string(line[1]))

	return fmt.Sprintf(`
mkdir -p /mnt/nas /mnt/writable
umount -l /mnt/nas /mnt/writable 2>/dev/null || true
echo %s nas >/etc/hosts
printf 'username=root\npassword=%s\n' >/etc/nas.cred
printf '%%s\n' '%s' '%s' >/etc/fstab
mount /mnt/nas
mount /mnt/writable`, server.address, sambaPassword, line[1], writable)
}

func startNFSServer(t *testing.T, m *monitor) fileServer {
	const functions = `
grant() { setfacl -m "u:$2:rwX" "$1"; }
rights() { getfacl --numeric --omit-header "$1"; }
cd /mnt/root/export
`

	g := startGuest(t, m, "nfs-server", 0)
	g.run(t, `
mkdir -p /mnt/root /var/lib/nfs/v4recovery
mount -t tmpfs tmpfs /mnt/root
mkdir /mnt/root/export
mount -t nfsd nfsd /proc/fs/nfsd || { /run/modprobe nfsd && mount -t nfsd nfsd /proc/fs/nfsd; }
touch /var/lib/nfs/etab /var/lib/nfs/rmtab /etc/exports
exportfs -o rw,no_root_squash,no_subtree_check,fsid=0 10.45.0.0/24:/mnt/root
rpc.mountd --no-nfs-version 3 --no-udp --no-tcp
rpc.nfsd --no-nfs-version 3 --grace-time 10 --lease-time 60 8`)

	return fileServer{"NFS", g.address, func(t *testing.T, script string) string { return g.run(t, functions+script) }}
}

const sambaPassword = "for-the-test"

func startSamba(t *testing.T, m *monitor) fileServer {
	state, share := t.TempDir(), t.TempDir()
	settings := bcmtest.WriteFile(t, filepath.Join(state, "smb.conf"), fmt.Sprintf(`
[global]
interfaces = %s/24
bind interfaces only = yes
smb ports = 445
load printers = no
disable spoolss = yes
private dir = %[2]s
lock directory = %[2]s
state directory = %[2]s
cache directory = %[2]s
pid directory = %[2]s
ncalrpc dir = %[2]s/rpc
log file = %[2]s/log

[share]
path = %s
read only = no
vfs objects = acl_xattr
`, guestBridge, state, share))

	functions := fmt.Sprintf(`
cd %s
acls() {
	file=$(realpath --relative-to %[1]s "$1")
	shift
	smbcacls -s %s -U root%%%s --numeric //%s/share "/$file" "$@"
}
grant() { acls "$1" --add "ACL:S-1-22-1-$2:0/0/0x001301bf"; }
rights() { acls "$1" | grep -v ^CONTROL | sort; }
`, share, settings, sambaPassword, guestBridge)

	run := func(t *testing.T, script string) string {
		t.Helper()

		out, err := output(exec.Command("sh", "-ec", functions+script))
		if err != nil {
			t.Fatalf("got %v, want success of:\n%s\noutput:\n%s", err, script, out)
		}

		return out
	}

	run(t, fmt.Sprintf("printf '%s\\n%[1]s\\n' | smbpasswd -c %s -s -a root", sambaPassword, settings))

	m.start(t, "smbd", withChildren("smbd", "--foreground", "--no-process-group", "--configfile", settings))

	check(t, m.poll(func() error {
		_, err := output(exec.Command("sh", "-ec", functions+"touch ready; acls ready"))
		return err
	}))

	return fileServer{"SMB", guestBridge, run}
}
