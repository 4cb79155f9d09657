package process

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"bcm/internal/backoff"
)

// Process is a process of the operating system. PID is enough to measure it; to restart it, use
// [Find].
type Process struct {
	PID   int
	Dir   string // for its log
	args  []string
	child *exec.Cmd // set if this program has restarted it
}

// Find returns a running process with its command line.
func Find(pid int, dir string) (*Process, error) {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil {
		return nil, err
	}

	return &Process{
		PID:  pid,
		Dir:  dir,
		args: strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00"),
	}, nil
}

// Launch runs a command line as a new process, with its log in dir.
func Launch(dir string, args ...string) (*Process, error) {
	p := &Process{Dir: dir, args: args}
	return p, p.Start()
}

// Kill kills the process and waits until it has released its resources.
func (p *Process) Kill(ctx context.Context) error {
	if err := syscall.Kill(p.PID, syscall.SIGKILL); err != nil {
		return fmt.Errorf("killing %d: %w", p.PID, err)
	}

	if p.child != nil {
		var exit *exec.ExitError
		err := p.child.Wait()
		p.child = nil
		if !errors.As(err, &exit) {
			return fmt.Errorf("%s had ended before it was killed: %w", p.Dir, cmp.Or(err, errors.New("exit status 0")))
		}

		status, ok := exit.Sys().(syscall.WaitStatus)
		if ok && status.Signal() != syscall.SIGKILL {
			return fmt.Errorf("%s had ended before it was killed: %w", p.Dir, err)
		}

		return nil
	}

	for p.Alive() {
		if err := backoff.Sleep(ctx, time.Millisecond); err != nil {
			return err
		}
	}

	return nil
}

// Alive reports whether the process is alive. Its first thread may have ended while others
// still have open files.
func (p *Process) Alive() bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.PID))
	if err != nil {
		return false
	}

	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.PID))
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

	p.PID, p.child = cmd.Process.Pid, cmd
	return nil
}

// Stop stops the process if this program has started it.
func (p *Process) Stop() error {
	if p.child == nil {
		return nil
	}

	err := p.child.Process.Signal(syscall.SIGTERM)
	if err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}

	late := time.AfterFunc(StopTimeout, func() { _ = p.child.Process.Kill() })
	defer late.Stop()

	var exit *exec.ExitError
	err = p.child.Wait()
	if err != nil && !errors.As(err, &exit) {
		return err
	}

	return nil
}

// clockTick is the unit of CPU times in /proc.
const clockTick = 10 * time.Millisecond

// CPU returns the CPU time of the process.
func (p *Process) CPU() (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.PID))
	if err != nil {
		return 0, err
	}

	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 13 {
		return 0, fmt.Errorf("/proc/%d/stat: %q cannot be read", p.PID, stat)
	}

	var sum time.Duration
	for _, f := range fields[11:13] {
		n, err := strconv.Atoi(f)
		if err != nil {
			return 0, err
		}
		sum += time.Duration(n) * clockTick
	}

	return sum, nil
}

// Traffic returns how many bytes the process has read and written: from and to connections, files
// and pipes.
func (p *Process) Traffic() (sum int64, err error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", p.PID))
	if err != nil {
		return 0, err
	}

	var in, out int64
	if _, err := fmt.Sscanf(string(data), "rchar: %d\nwchar: %d", &in, &out); err != nil {
		return 0, fmt.Errorf("/proc/%d/io: %w", p.PID, err)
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
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", p.PID), []byte("5"), 0)
}

// statusMiB returns a size in MiB from /proc/PID/status.
func (p *Process) statusMiB(field string) (float64, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID))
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

	return 0, fmt.Errorf("/proc/%d/status has no %s", p.PID, field)
}
