package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"bcm/internal/backoff"
)

// Process is a process of the operating system.
type Process struct {
	Dir   string // for its log
	pid   int
	args  []string
	child *exec.Cmd // set while it runs, if this program has started it
}

// Find returns a running process with its command line.
func Find(pid int, dir string) (*Process, error) {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil {
		return nil, err
	}

	args := strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
	return &Process{Dir: dir, pid: pid, args: args}, nil
}

// Launch runs a command line as a new process, with its log in dir. It creates dir if necessary.
func Launch(dir string, args ...string) (*Process, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	p := &Process{Dir: dir, args: args}
	return p, p.Start()
}

// Kill kills the process and waits until it has released its resources.
func (p *Process) Kill(ctx context.Context) error {
	if err := syscall.Kill(p.pid, syscall.SIGKILL); err != nil {
		return fmt.Errorf("killing %d: %w", p.pid, err)
	}

	if child := p.child; child != nil {
		p.child = nil
		_ = child.Wait() // the status says how it ended

		status, _ := child.ProcessState.Sys().(syscall.WaitStatus)
		if status.Signal() != syscall.SIGKILL {
			return p.withLog(fmt.Errorf("it had ended before it was killed: %v", child.ProcessState))
		}

		return nil
	}

	for p.alive() {
		if err := backoff.Sleep(ctx, time.Millisecond); err != nil {
			return err
		}
	}

	return nil
}

// alive reports whether the process is alive. Its first thread may have ended while others
// still have open files.
func (p *Process) alive() bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.pid))
	if err != nil {
		return false
	}

	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.pid))
	zombie := bytes.Contains(stat, []byte(") Z "))
	hasOtherThreads := err == nil && len(threads) > 1

	return !zombie || hasOtherThreads
}

// Start starts the process again with the same command line.
func (p *Process) Start() error { return p.start(p.args, 0) }

// StartWithMount is like [Process.Start], but the process gets a mount namespace of its own, in
// which it sees folder at mountPoint. It needs root.
func (p *Process) StartWithMount(folder, mountPoint string) error {
	const script = `mount --bind "$1" "$2" && shift 2 && exec "$@"`
	return p.start(append([]string{"sh", "-c", script, "sh", folder, mountPoint}, p.args...), syscall.CLONE_NEWNS)
}

// start runs a command line as the process. unshare has the flags of its new namespaces.
func (p *Process) start(args []string, unshare uintptr) error {
	log, err := os.OpenFile(filepath.Join(p.Dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()

	cmd := exec.CommandContext(context.Background(), args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM, Unshareflags: unshare}
	if err := cmd.Start(); err != nil {
		return err
	}

	p.pid, p.child = cmd.Process.Pid, cmd
	return nil
}

// Stop stops the process if this program has started it, regardless of its exit status.
func (p *Process) Stop() error {
	child := p.child
	if child == nil {
		return nil
	}

	p.child = nil
	if err := child.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}

	late := time.AfterFunc(stopTimeout, func() { _ = child.Process.Kill() })
	defer late.Stop()

	err := child.Wait()
	if _, ended := errors.AsType[*exec.ExitError](err); ended {
		return nil
	}

	return err
}

// withLog adds the name of the program and the end of its log to an error.
func (p *Process) withLog(err error) error {
	log, readErr := os.ReadFile(filepath.Join(p.Dir, "log"))
	end := log[max(0, len(log)-4096):]

	return errors.Join(fmt.Errorf("%s: %w; its log ends with:\n%s", p.args[0], err, end), readErr)
}

// CPU returns the CPU time of some processes together.
func CPU[P interface{ cpu() (time.Duration, error) }](processes ...P) (sum time.Duration, err error) {
	for _, p := range processes {
		one, err := p.cpu()
		if err != nil {
			return 0, err
		}
		sum += one
	}

	return sum, nil
}

// cpu reads the clock of the process, because /proc counts only steps of 10 ms.
func (p *Process) cpu() (time.Duration, error) {
	clock := int32(^p.pid<<3 | 2) // as from clock_getcpuclockid(3)

	var used unix.Timespec
	if err := unix.ClockGettime(clock, &used); err != nil {
		return 0, fmt.Errorf("reading the CPU time of process %d: %w", p.pid, err)
	}

	return time.Duration(used.Nano()), nil
}

// Traffic returns how many bytes the process has read and written: from and to connections, files
// and pipes.
func (p *Process) Traffic() (sum int64, err error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", p.pid))
	if err != nil {
		return 0, err
	}

	var in, out int64
	if _, err := fmt.Sscanf(string(data), "rchar: %d\nwchar: %d", &in, &out); err != nil {
		return 0, fmt.Errorf("/proc/%d/io: %w", p.pid, err)
	}

	return in + out, nil
}

// Resident returns the resident memory in MiB.
func (p *Process) Resident() (float64, error) { return p.statusMiB("VmRSS") }

// PeakResident returns the maximum of the resident memory in MiB, since the start or
// [Process.ResetPeak].
func (p *Process) PeakResident() (float64, error) { return p.statusMiB("VmHWM") }

// ResetPeak restarts the measurement of the peak memory.
func (p *Process) ResetPeak() error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", p.pid), []byte("5"), 0)
}

// statusMiB returns a size in MiB from /proc/PID/status.
func (p *Process) statusMiB(field string) (float64, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	if err != nil {
		return 0, err
	}

	for line := range strings.Lines(string(data)) {
		var kb float64
		n, err := fmt.Sscanf(line, field+": %f kB", &kb)
		if err == nil && n == 1 {
			return kb / 1024, nil
		}
	}

	return 0, fmt.Errorf("/proc/%d/status has no %s", p.pid, field)
}
