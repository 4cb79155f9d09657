package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/cmd/bcm/bcmtest"
)

// manualEnv runs the commands of a page of the manual exactly as written, with a simulated
// host for each manager.
type manualEnv struct {
	*testGrid
	page string
	dir  string // the working directory, with fake system commands
	join string // the last printed token and address, in the format of the configuration file

	words []string // placeholders of the page, each followed by its value
	typed string   // the answers to prompts; y by default
	group int      // the process group of all commands and services
}

// Fake system commands. The service is a plain process.
const (
	sudoCommand = `#!/bin/sh
exec "$@"
`
	systemctlCommand = `#!/bin/sh
set -eu
case "$1 $2" in
"stop bcm-manager")
	pid=$(cat "$HOST/service.pid")
	kill "$pid" 2>/dev/null || exit 0
	while grep -qs -v ') Z' "/proc/$pid/stat"; do sleep 0.1; done ;;
"start bcm-manager")
	bcm manager --config "$HOST/bcm.yaml" >>"$HOST/service.log" 2>&1 </dev/null &
	echo $! >"$HOST/service.pid" ;;
"start bcm-agent")
	bcm agent --config "$HOST/agent.yaml" --name "${HOST##*/}" --data-dir "$HOST/data" \
		--listen-storage "$ADDRESS:0" >>"$HOST/service.log" 2>&1 </dev/null &
	echo $! >"$HOST/service.pid" ;;
*) exit 1 ;;
esac
`
)

func newManualEnv(t *testing.T, page, managers string) *manualEnv {
	t.Helper()
	g := newTestGrid(t, managers, "--backup-managers", "1", "--storages", "1", "--demo=false")

	return newManualEnvOn(t, g, page)
}

func newManualEnvOn(t *testing.T, g *testGrid, page string) *manualEnv {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", page))
	check(t, err)
	h := &manualEnv{testGrid: g, page: string(data), dir: t.TempDir()}
	check(t, os.WriteFile(filepath.Join(h.dir, "sudo"), []byte(sudoCommand), 0o700))
	check(t, os.WriteFile(filepath.Join(h.dir, "systemctl"), []byte(systemctlCommand), 0o700))
	check(t, os.Symlink(g.bin, filepath.Join(h.dir, "bcm")))

	for _, m := range g.file.Managers {
		h.writeManagerConfig(m.Name, m.DataDir)
		bcmtest.WriteFile(t, filepath.Join(h.host(m.Name), "service.pid"), strconv.Itoa(m.PID))
	}

	// Services outlive the shell that starts them. The leader of their process group kills them
	// when it is stopped, as it is when the test binary is killed.
	leader := exec.Command("sh", "-c", `trap 'kill -KILL -$$' TERM; sleep infinity & wait`)
	h.group = g.monitor.start(t, "the process group of the services", leader).cmd.Process.Pid
	t.Cleanup(h.stopServices)

	return h
}

// writeManagerConfig writes the configuration file on the host of a manager.
func (h *manualEnv) writeManagerConfig(name, dataDir string) {
	const text = "data_dir: %s\nname: %s\nraft: {stable_for: 1s}\n" +
		"listen: {api: '%[3]s:0', member: '%[3]s:0', gossip: '%[3]s:0'}\n"

	bcmtest.WriteFile(h.t, filepath.Join(h.host(name), "bcm.yaml"), fmt.Sprintf(text, dataDir, name, h.testGrid.host))
}

func (h *manualEnv) host(name string) string { return filepath.Join(h.dir, "hosts", name) }

func (h *manualEnv) pid(name string) int {
	data, err := os.ReadFile(filepath.Join(h.host(name), "service.pid"))
	check(h.t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(data)))
	check(h.t, err)
	return pid
}

// lose kills managers and deletes their data directories.
func (h *manualEnv) lose(names ...string) {
	h.t.Helper()
	for _, name := range names {
		h.monitor.expectEnd(h.pid(name))
		if err := syscall.Kill(h.pid(name), syscall.SIGKILL); err != nil {
			h.t.Fatalf("killing %s: %v", name, err)
		}
	}

	for _, name := range names {
		check(h.t, h.monitor.awaitEnd(name, h.pid(name)))
		h.monitor.checkLogs()
		check(h.t, os.RemoveAll(filepath.Join(h.testGrid.dir, name)))
		check(h.t, os.Mkdir(filepath.Join(h.testGrid.dir, name), 0o700))
	}
}

func (h *manualEnv) stopServices() {
	services, err := filepath.Glob(filepath.Join(h.host("*"), "service.pid"))
	check(h.t, err)

	for _, file := range services {
		name := filepath.Base(filepath.Dir(file))
		pid := h.pid(name)
		h.monitor.expectEnd(pid)
		if bcmtest.Alive(pid) {
			check(h.t, syscall.Kill(pid, syscall.SIGKILL))
			check(h.t, h.monitor.awaitEnd(name, pid))
		}
	}

	h.monitor.checkLogs()
}

// codeBlock is a code block of a page, and the host to run it on.
type codeBlock struct{ host, text string }

var blocks = regexp.MustCompile("(?s)```sh\n# (.*?)\n(.*?)```")

// section returns the code blocks below a heading.
func (h *manualEnv) section(heading string) (all []codeBlock) {
	h.t.Helper()
	_, text, ok := strings.Cut(h.page, "## "+heading+"\n")
	if !ok {
		h.t.Fatalf("the page has no section %q", heading)
	}

	text, _, _ = strings.Cut(text, "\n##")
	for _, m := range blocks.FindAllStringSubmatch(text, -1) {
		for _, one := range strings.Split("# "+m[1]+"\n"+m[2], "\n# ") { // a block may continue on another host
			at, commands, _ := strings.Cut(strings.TrimPrefix(one, "# "), "\n")
			all = append(all, codeBlock{at, commands})
		}
	}

	return all
}

var joinWords = regexp.MustCompile(`--join (bcm1-[^,\s]+),([^,\s]+)`)

// runSection runs all blocks of a section, answers its prompts, and returns its output.
func (h *manualEnv) runSection(heading string) (printed string) {
	h.t.Helper()
	for _, b := range h.section(heading) {
		host := "manager-1"
		if name, ok := strings.CutPrefix(b.host, "on "); ok {
			host = name
		} else if b.host != "anywhere, logged in" {
			h.t.Fatalf("a block is for %q", b.host)
		}

		text := strings.NewReplacer(
			"/var/lib/bcm-agent", filepath.Join(h.testGrid.dir, host),
			"/var/lib/bcm", filepath.Join(h.testGrid.dir, host),
			"/etc/bcm/bcm.yaml", filepath.Join(h.host(host), "bcm.yaml"),
			"/etc/bcm/agent.yaml", filepath.Join(h.host(host), "agent.yaml"),
			"systemctl enable --now", "systemctl start",
			"TOKEN, manager-1.example.org:7443", h.join,
		).Replace(strings.NewReplacer(h.words...).Replace(b.text))

		cmd := exec.CommandContext(h.monitor.ctx, "sh", "-euc", text)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: h.group}
		cmd.WaitDelay = 5 * time.Second
		cmd.Dir = h.dir
		cmd.Env = append(os.Environ(), "PATH="+h.dir+":"+os.Getenv("PATH"), "HOST="+h.host(host),
			"ADDRESS="+h.testGrid.host, "BCM_ADDR="+h.addresses(),
			"BCM_CACERT="+h.file.CA, "BCM_TOKEN="+h.file.Admin.Token)
		terminal, answer := openTerminal(h.t, cmp.Or(h.typed, "y\n"))
		cmd.Stdin = terminal

		if strings.Contains(text, "systemctl stop") {
			h.monitor.expectEnd(h.pid(host))
		}

		out, err := cmd.CombinedOutput()
		check(h.t, errors.Join(terminal.Close(), answer.Close()))
		if err != nil {
			h.t.Fatalf("%s, %s: %v\n%s\n%s", heading, b.host, err, text, excerpt(string(out)))
		}
		if strings.Contains(text, "systemctl start") {
			h.monitor.watch(host, h.pid(host), logFile(filepath.Join(h.host(host), "service.log")))
		}

		if words := joinWords.FindSubmatch(out); words != nil {
			h.join = string(words[1]) + ", " + string(words[2])
		}

		printed += string(out)
	}

	return printed
}

func (h *manualEnv) addresses() string {
	var urls []string
	for _, m := range h.file.Managers {
		urls = append(urls, m.URL)
	}
	return strings.Join(urls, ",")
}

// openTerminal returns a terminal with a text as its input.
func openTerminal(t *testing.T, typed string) (terminal, keyboard *os.File) {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	check(t, err)
	check(t, unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	check(t, err)
	terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	check(t, err)
	_, err = keyboard.WriteString(typed)
	check(t, err)

	return terminal, keyboard
}

// healthy waits until this number of managers and all nodes are online.
func (h *manualEnv) healthy(managers int) {
	h.t.Helper()
	h.eventually(fmt.Sprintf("%d managers and all nodes are online", managers), func() error {
		var list struct {
			Items []struct {
				Name, Status string
				Roles        []string
			}
		}
		if err := h.call(http.MethodGet, "/v1/nodes", nil, &list); err != nil {
			return err
		}
		if len(list.Items) != managers+len(h.file.Nodes) {
			return fmt.Errorf("there are %+v", list.Items)
		}

		for _, n := range list.Items {
			if n.Status != "online" {
				return fmt.Errorf("%s is %s", n.Name, n.Status)
			}
		}

		return nil
	})
}

// restored checks that a backup can be restored and equals its source.
func (h *manualEnv) restored(backup, source string) {
	h.t.Helper()
	target := h.t.TempDir()
	out, err := h.run("backup", "restore", backup, "--node", h.file.Nodes[0].Name, "--target", target, "--wait")
	if err != nil {
		h.t.Fatalf("restoring %s: %v\n%s", backup, err, out)
	}
	if out, err := exec.Command("diff", "-r", source, target).CombinedOutput(); err != nil {
		h.t.Errorf("what was restored differs: %v\n%s", err, out)
	}
}

// The recovery procedures of the manual work, one after the other, on one cluster.
func TestRecoveryAsInTheManual(t *testing.T) {
	t.Parallel() // mostly waits

	h := newManualEnv(t, "tasks/recovery.md", "--managers=3")
	source := t.TempDir()
	bcmtest.WriteFile(t, filepath.Join(source, "notes"), "what must not be lost\n")
	backup := strings.TrimPrefix(h.backup(h.newTask(source)), "/v1/backups/")
	h.waitFor("/v1/backups/"+backup, "succeeded")

	testResetPassword(t, h)

	h.lose("manager-3")
	h.statusOf("manager-3", "offline")
	testResetAtLostManager(t, h, "manager-3")
	h.runSection("Replace a manager")
	h.healthy(3)

	h.lose("manager-2", "manager-3")
	h.runSection("Go on with one manager")
	h.healthy(2)
	h.restored(backup, source)

	h.runSection("Save a snapshot")
	h.lose("manager-1", "manager-2")
	h.runSection("Recover from a snapshot")
	h.healthy(1)
	h.restored(backup, source)

	h.newTask(source)
	h.runSection("Restore a snapshot")
	h.healthy(1)
	h.restored(backup, source)
}
