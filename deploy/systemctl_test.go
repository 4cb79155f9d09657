package deploy_test

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// The hosts have no systemd. This program takes its place there: as systemctl it starts and stops
// services as their units say, as journalctl it prints what they wrote.
func TestMain(m *testing.M) {
	var err error
	switch filepath.Base(os.Args[0]) {
	case "systemctl":
		err = systemctl(os.Args[1:])
	case "journalctl":
		err = journalctl(os.Args[1:])
	default:
		os.Exit(m.Run())
	}

	if err != nil {
		fmt.Fprintln(os.Stderr, filepath.Base(os.Args[0])+":", err)
		os.Exit(1)
	}
}

// serviceDir has a log, the process ID and the notification socket of each service.
const serviceDir = "/run/services"

// service is a unit with the settings that its unit file and drop-ins give it. The last one wins.
type service struct {
	name     string
	settings map[string]string
}

func loadService(name string) (service, error) {
	s := service{strings.TrimSuffix(name, ".service"), make(map[string]string)}
	var files []string
	for _, dir := range []string{"/usr/lib/systemd/system", "/usr/local/lib/systemd/system", "/etc/systemd/system"} {
		for _, pattern := range []string{s.name + ".service", s.name + ".service.d/*.conf"} {
			found, err := filepath.Glob(filepath.Join(dir, pattern))
			if err != nil {
				return s, err
			}
			files = append(files, found...)
		}
	}

	if len(files) == 0 {
		return s, fmt.Errorf("unit %s.service not found", s.name)
	}

	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return s, err
		}

		for line := range strings.Lines(string(data)) {
			key, value, ok := strings.Cut(strings.TrimSpace(line), "=")
			if ok && !strings.HasPrefix(key, "#") {
				s.settings[key] = value
			}
		}
	}

	return s, nil
}

func (s service) file(kind string) string { return filepath.Join(serviceDir, s.name+"."+kind) }

func systemctl(args []string) error {
	var flags, names []string
	for _, arg := range args {
		if strings.HasPrefix(arg, "-") {
			flags = append(flags, arg)
		} else {
			names = append(names, arg)
		}
	}

	if len(names) == 0 {
		return errors.New("no command")
	}

	verb, now := names[0], slices.Contains(flags, "--now")
	for _, name := range names[1:] {
		s, err := loadService(name)
		if err != nil {
			return err
		}

		switch {
		case verb == "start" || verb == "enable" && now:
			err = s.start()
		case verb == "stop" || verb == "disable" && now:
			err = s.stop()
		case verb == "restart":
			err = errors.Join(s.stop(), s.start())
		case verb == "is-enabled":
			_, err = os.Stat(s.enabledFile())
		case verb == "show":
			fmt.Println("LoadState=loaded\nActiveState=" + s.state())
			fmt.Println("ExecStart=" + s.settings["ExecStart"])
		case verb == "is-active":
			if fmt.Println(s.state()); s.process() == 0 {
				os.Exit(3)
			}
		case verb != "enable" && verb != "disable":
			err = fmt.Errorf("unknown command %s", verb)
		}

		if err == nil && verb == "enable" {
			err = os.WriteFile(s.enabledFile(), nil, 0o600)
		}

		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}

	return nil
}

func (s service) enabledFile() string { return "/run/" + s.name + ".enabled" }

func (s service) state() string {
	if s.process() == 0 {
		return "inactive"
	}
	return "active"
}

// process returns the ID of the running process, or 0.
func (s service) process() int {
	data, err := os.ReadFile(s.file("pid"))
	if err != nil {
		return 0
	}
	pid, err := strconv.Atoi(string(data))
	if err != nil || hasEnded(pid) {
		return 0
	}

	return pid
}

// hasEnded reports whether a process has ended, even if its parent has not collected it yet.
func hasEnded(pid int) bool {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return true
	}
	defer unix.Close(fd)

	for {
		ready, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
		if !errors.Is(err, unix.EINTR) {
			return ready > 0
		}
	}
}

// start starts the service as its user, and returns when it has notified that it is ready.
func (s service) start() error {
	if s.process() != 0 {
		return nil
	}
	who, err := user.Lookup(cmp.Or(s.settings["User"], "root"))
	if err != nil {
		return err
	}

	uid, errUID := strconv.Atoi(who.Uid)
	gid, errGID := strconv.Atoi(who.Gid)
	if err := errors.Join(errUID, errGID, os.MkdirAll(serviceDir, 0o755), s.stateDirectory(uid, gid)); err != nil {
		return err
	}

	err = os.Remove(s.file("notify"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	notes, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: s.file("notify"), Net: "unixgram"})
	if err != nil {
		return err
	}

	log, err := os.OpenFile(s.file("log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}

	words := strings.Fields(s.settings["ExecStart"])
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir = "/"
	cmd.Stdout = log
	cmd.Stderr = log

	cmd.Env = []string{
		"NOTIFY_SOCKET=" + s.file("notify"),
		"HOME=" + who.HomeDir,
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin",
	}

	cmd.Env = append(cmd.Env, "BCM_NOTIFICATIONS_DELAY=1s", "BCM_NOTIFICATIONS_CHECK_EVERY=1s")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Setsid:     true,
		Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)},
	}
	if err := errors.Join(os.Chmod(s.file("notify"), 0o666), cmd.Start()); err != nil {
		return err
	}
	if err := os.WriteFile(s.file("pid"), []byte(strconv.Itoa(cmd.Process.Pid)), 0o600); err != nil {
		return err
	}

	ended := make(chan error, 1)
	go func() {
		ended <- cmd.Wait()
		notes.Close()
	}()

	for buffer := make([]byte, 4096); ; {
		n, err := notes.Read(buffer)
		if err != nil {
			out, _ := os.ReadFile(s.file("log"))
			return fmt.Errorf("the service ended: %w\n%s", <-ended, out[max(0, len(out)-2000):])
		}

		if strings.Contains(string(buffer[:n]), "READY=1") {
			return nil
		}
	}
}

// stateDirectory creates the data directory and gives it to the user of the service.
func (s service) stateDirectory(uid, gid int) error {
	if s.settings["StateDirectory"] == "" {
		return nil
	}
	dir := filepath.Join("/var/lib", s.settings["StateDirectory"])
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, uid, gid))
	})
}

// stop sends SIGTERM and waits until the process has ended.
func (s service) stop() error {
	pid := s.process()
	if pid == 0 {
		return nil
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		return err
	}

	deadline := time.Now().Add(90 * time.Second)
	for tick := time.Tick(20 * time.Millisecond); !hasEnded(pid); <-tick {
		if time.Now().After(deadline) {
			return errors.New("the service does not stop")
		}
	}

	return nil
}

// journalctl prints the log of the service after -u.
func journalctl(args []string) error {
	i := slices.Index(args, "-u")
	if i < 0 || i+1 == len(args) {
		return errors.New("usage: journalctl -u SERVICE")
	}
	data, err := os.ReadFile(service{name: args[i+1]}.file("log"))
	if err != nil {
		return err
	}

	_, err = os.Stdout.Write(data)
	return err
}
