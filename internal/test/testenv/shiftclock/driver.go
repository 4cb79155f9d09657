package shiftclock

import (
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// tick is the time that is skipped at once. Timers fire up to so much later than they should.
	tick = 500 * time.Millisecond
	// The followers count as idle if they have worked for less than a tenth of idleWindow.
	idleWindow = 200 * time.Microsecond
	// answerTimeout keeps a follower that hangs from stopping the time.
	answerTimeout = 5 * time.Second
)

// Driver skips time whenever all its followers are idle. While they work, time passes at its real speed,
// so a slow machine causes no timeouts. The processes must run with GOMAXPROCS=1.
type Driver struct {
	held      sync.Mutex
	mu        sync.Mutex
	skipped   time.Duration
	followers []*Follower
}

// Follower is a process whose clocks a driver sets.
type Follower struct {
	conn   *os.File
	pid    int
	wrong  *atomic.Int64
	frozen bool
	driver *Driver
}

// Drive begins to drive the clocks of this process. It can be called once.
func Drive() (*Driver, error) {
	if !install() {
		return nil, ErrUnsupported
	}

	runtime.GOMAXPROCS(1)
	d := &Driver{}
	go func() {
		for {
			d.awaitIdle()
			d.held.Lock()
			d.Skip(tick)
			d.held.Unlock()
		}
	}()

	return d, nil
}

// Start starts a program that calls [Follow]. Its wall clock is ahead by the nanoseconds in wrong.
func (d *Driver) Start(cmd *exec.Cmd, wrong *atomic.Int64) (*Follower, error) {
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}

	f := &Follower{
		conn:   os.NewFile(uintptr(ends[0]), "follower"),
		wrong:  wrong,
		driver: d,
	}
	theirs := os.NewFile(uintptr(ends[1]), "driver")
	defer theirs.Close()

	cmd.ExtraFiles = []*os.File{theirs}
	cmd.Env = append(cmd.Environ(), followVariable+"="+hasDriver, "GOMAXPROCS=1")
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, f.conn.Close())
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	f.pid = cmd.Process.Pid
	d.followers = append(d.followers, f)

	return f, nil
}

// Freeze stops the process, or lets it continue. Its time goes on.
func (f *Follower) Freeze(frozen bool) error {
	f.driver.mu.Lock()
	defer f.driver.mu.Unlock()

	f.frozen = frozen
	if frozen {
		return syscall.Kill(f.pid, syscall.SIGSTOP)
	}

	f.send() // so that it wakes up at the right time
	defer f.awaitAnswer()

	return syscall.Kill(f.pid, syscall.SIGCONT)
}

// Hold keeps the driver from skipping idle time, until release is called.
func (d *Driver) Hold() (release func()) {
	d.held.Lock()
	return d.held.Unlock
}

// Skip advances all clocks. To the processes, it looks as if they had all been stopped for that time.
func (d *Driver) Skip(length time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.skipped += length
	shift{d.skipped, d.skipped}.apply()

	for _, f := range d.followers {
		f.send()
	}

	d.followers = slices.DeleteFunc(d.followers, func(f *Follower) bool { return !f.awaitAnswer() })
}

func (f *Follower) send() {
	if !f.frozen {
		skipped := f.driver.skipped
		// awaitAnswer notices a process that has ended.
		_ = binary.Write(f.conn, binary.NativeEndian, shift{skipped + time.Duration(f.wrong.Load()), skipped})
	}
}

// awaitAnswer reports whether the process still exists.
func (f *Follower) awaitAnswer() bool {
	if f.frozen {
		return true
	}

	err := f.conn.SetReadDeadline(time.Now().Add(answerTimeout))
	if err == nil {
		_, err = f.conn.Read(make([]byte, 1))
	}
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return true
	}

	f.conn.Close()
	return false
}

func (d *Driver) awaitIdle() {
	pause := unix.NsecToTimespec(int64(idleWindow))
	for used := d.CPUTime(); ; {
		runtime.Gosched()
		_ = unix.Nanosleep(&pause, nil) // the runtime's timers are too coarse

		before := used
		if used = d.CPUTime(); used-before < idleWindow/10 {
			return
		}
	}
}

// CPUTime returns what the running followers have used.
func (d *Driver) CPUTime() (sum time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for _, f := range d.followers {
		var used unix.Timespec
		if unix.ClockGettime(int32(^f.pid<<3|2), &used) == nil { // see clock_getcpuclockid(3)
			sum += time.Duration(used.Nano())
		}
	}

	return sum
}
