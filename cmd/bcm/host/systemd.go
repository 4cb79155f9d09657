package host

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"bcm/agent"
	"bcm/deploy"
)

// unitDir has the units and drop-ins of the administrator.
const unitDir = "/etc/systemd/system"

// HasSystemd reports whether systemd runs this host.
func HasSystemd() bool {
	_, err := exec.LookPath("systemctl")
	return err == nil && exists("/run/systemd/system")
}

// run runs a program, and returns what it prints. The program ends with this process.
func run(ctx context.Context, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	out, err := cmd.CombinedOutput()
	out = bytes.TrimSpace(out)
	if err != nil {
		return "", &commandError{
			command:  name + " " + strings.Join(args, " "),
			output:   string(out),
			exitCode: cmd.ProcessState.ExitCode(),
			cause:    err,
		}
	}

	return string(out), nil
}

// commandError is the failure of a command, with what it has printed.
type commandError struct {
	command, output string
	exitCode        int // -1 if it has not started, or was killed
	cause           error
}

func (e *commandError) Error() string { return fmt.Sprintf("%s: %v: %s", e.command, e.cause, e.output) }

func (e *commandError) Unwrap() error { return e.cause }

// IsEnabled reports whether the service starts with the host.
func (s *Service) IsEnabled(ctx context.Context) bool {
	_, err := run(ctx, "systemctl", "is-enabled", s.Unit)
	return err == nil
}

// IsRunning reports whether the service runs now, and starts with the host.
func (s *Service) IsRunning(ctx context.Context) bool {
	_, err := run(ctx, "systemctl", "is-active", s.Unit)
	return err == nil && s.IsEnabled(ctx)
}

// startTimeout is how long a start may take. The units themselves have no limit.
const startTimeout = 3 * time.Minute

// Start starts the service, now and with the host. It returns when the node is ready.
func (s *Service) Start(ctx context.Context) error {
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()

	_, err := run(starting, "systemctl", "enable", "--now", s.Unit)
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}

	log, _ := run(ctx, "journalctl", "--unit", s.Unit, "--lines", "6", "--output", "cat") // it only explains
	return fmt.Errorf("the service %s does not start: %w\nThe end of its log (journalctl -u %[1]s):\n%[3]s",
		s.Unit, err, log)
}

// sandboxed are the folders that storage-only.conf hides or makes read-only.
var sandboxed = []string{"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/", "/usr/", "/boot/", "/efi/", "/etc/"}

// BindToDisk makes the service of a storage start and stop with the disk that has its directory. Without a mount point,
// it runs all the time, as a removable storage does. The storage runs as the user bcm if that user can write there, and
// otherwise as root.
func (s *Service) BindToDisk(ctx context.Context, dir, mountPoint string) (asRoot bool, err error) {
	isHidden := slices.ContainsFunc(sandboxed, func(folder string) bool { return strings.HasPrefix(dir, folder) })
	asRoot = isHidden || GiveToServiceUser(dir) != nil || !serviceUserMayWrite(ctx, dir)

	name := "storage-only.conf"
	if asRoot {
		name = "no-commands.conf"
	}

	shipped, err := deploy.Files.ReadFile("systemd/bcm-agent.service.d/" + name)
	if err != nil {
		return asRoot, err
	}

	binding, err := bindingOf(ctx, dir, mountPoint)
	if err != nil {
		return asRoot, err
	}

	_, rights, _ := strings.Cut(string(shipped), "[Service]\n")
	text := fmt.Sprintf("%s%s# From %s\n[Service]\n%s", ownFileHeader, binding, name, rights)

	dropIns := filepath.Join(unitDir, s.Unit+".service.d")
	if err := os.MkdirAll(dropIns, 0o755); err != nil {
		return asRoot, err
	}
	if err := agent.WriteFile(filepath.Join(dropIns, "setup.conf"), []byte(text), 0o644); err != nil {
		return asRoot, err
	}

	_, err = run(ctx, "systemctl", "daemon-reload")
	return asRoot, err
}

// bindingOf returns the sections of a unit that tie it to a mount.
func bindingOf(ctx context.Context, dir, mountPoint string) (string, error) {
	if mountPoint == "" {
		return "", nil
	}

	text := "[Unit]\nRequiresMountsFor=\"" + strings.ReplaceAll(dir, "%", "%%") + "\"\n\n"
	if mountPoint == "/" {
		return text, nil
	}

	mount, err := mountUnit(ctx, mountPoint)

	return text + "[Install]\nWantedBy=" + mount + "\n\n", err
}

// mountUnit returns the name of the unit for a mount point.
func mountUnit(ctx context.Context, mountPoint string) (string, error) {
	return run(ctx, "systemd-escape", "--path", "--suffix=mount", mountPoint)
}

// MountsAtBoot reports whether /etc/fstab or a unit has a mount point.
func MountsAtBoot(ctx context.Context, mountPoint string) bool {
	_, notInFstab := run(ctx, "findmnt", "--fstab", "--mountpoint", mountPoint)
	unit, err := mountUnit(ctx, mountPoint)

	return notInFstab == nil || err == nil && exists(filepath.Join(unitDir, unit))
}
