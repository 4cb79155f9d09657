package world

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"bcm/internal/test/testenv/shiftclock"
)

// Role says what a machine does.
type Role string

// The roles, by their names in the grid.
const (
	Manager       Role = "cluster-manager"
	BackupManager Role = "backup-manager"
	Storage       Role = "backup-storage"
	Client        Role = "backup-client"
	SesamServer   Role = "sesam-server"
)

// restartDelay is that of the systemd units.
const restartDelay = 2 * time.Second

// Machine runs one node. Like systemd, it starts the node again when that ends by itself.
type Machine struct {
	Name, Address string
	Host          string // names the machine; it differs from Name for a second node there
	Role          Role
	InBucket      bool
	IsRemovable   bool
	DataDir       string
	StorageDir    string // another disk than DataDir
	Log           string
	Flags         []string // of a SEP sesam server

	world      *World
	clockError *atomic.Int64
	direct     string        // a mount of StorageDir without the faults of the disk
	unreadable []os.FileInfo // files with a bad sector

	mu       sync.Mutex
	process  *os.Process // nil while none runs
	follower *shiftclock.Follower
	stop     func() // of the supervisor; nil while the machine is off
	exits    int
}

// Add adds a machine that is off.
func (w *World) Add(name string, role Role, inBucket bool) (*Machine, error) {
	m, err := w.newMachine(name, role, inBucket)
	w.Machines = append(w.Machines, m)

	return m, err
}

// Remove switches a machine off for good.
func (w *World) Remove(m *Machine) {
	m.ShutDown()
	w.Machines = slices.DeleteFunc(w.Machines, func(other *Machine) bool { return other == m })
}

// AddStorage adds a second storage to the machine. It is off, and shares all but its disks with the first.
func (m *Machine) AddStorage(name string) (*Machine, error) {
	second, err := m.world.newNode(name, Storage)
	second.Host, second.Address = m.Host, m.Address
	second.clockError = m.clockError
	m.world.Machines = append(m.world.Machines, second)

	return second, errors.Join(err, run("", "cp", filepath.Join(m.home(), "machine-id"), second.home()))
}

func (w *World) newMachine(name string, role Role, inBucket bool) (*Machine, error) {
	w.addresses++
	m, err := w.newNode(name, role)
	m.Address, m.InBucket = fmt.Sprint(w.subnet(), w.addresses), inBucket

	return m, errors.Join(err, m.connect())
}

func (w *World) newNode(name string, role Role) (*Machine, error) {
	m := &Machine{
		Name:       name,
		Host:       name,
		Role:       role,
		DataDir:    filepath.Join(w.Root, name, "data"),
		StorageDir: filepath.Join(w.Root, name, "storage"),
		Log:        filepath.Join(w.logs, name+".log"),
		world:      w,
		clockError: new(atomic.Int64),
		direct:     filepath.Join(w.Root, name, "direct"),
	}

	return m, errors.Join(mountMemory(m.DataDir), mountTwice("tmpfs", m.StorageDir, m.direct), m.install())
}

// The settings differ from the defaults where the ticks of the clock are too coarse, or to need fewer days.
const (
	managerSettings = `
raft: {heartbeat: 3s, election: 3s, leader_lease: 3s, stable_for: 2s, log_store: bolt}
`
	storageSettings = `
storage:
  dir: %s
  reserve: %d
  keep_deleted: 24h
`
	bucketSettings = `
  bucket:
    {endpoint: "http://` + bucketAddress + `", allow_http: true, name: backups, region: here,
     access_key: key, secret_key_file: %s, lock: compliance, lock_for: 2d, capacity: 0}
`
)

// Configure writes the configuration of the node, with further lines.
func (m *Machine) Configure(more string) error {
	text := fmt.Sprintf("name: %s\ndata_dir: %s\nadvertise_host: %s\n%s\n", m.Name, m.DataDir, m.Address, more)
	if m.Host != m.Name {
		text += "listen: {storage: ':7456', gossip: ':7459'}\n"
	}

	switch m.Role {
	case Manager:
		text += managerSettings
	case Client:
		text += "roles: [backup-client]\n"
	case BackupManager:
		text += "roles: [backup-manager]\nslots: 3\n"
	case Storage:
		text += "roles: [backup-storage]" + fmt.Sprintf(storageSettings, m.StorageDir, Reserve)
	}

	if m.IsRemovable {
		text += "  removable: true\n"
	}

	secret := filepath.Join(m.world.Root, "secret")
	if m.InBucket {
		text += fmt.Sprintf(bucketSettings, secret)
	}

	return errors.Join(os.WriteFile(secret, []byte("secret"), 0o600), os.WriteFile(m.Config(), []byte(text), 0o600))
}

var capacitySetting = regexp.MustCompile(`capacity: \w+`)

// SetCapacity changes how much a storage may put into its bucket, from its next start. 0 is no limit.
func (m *Machine) SetCapacity(bytes int) error {
	text, err := os.ReadFile(m.Config())
	if err != nil {
		return err
	}

	return os.WriteFile(m.Config(), capacitySetting.ReplaceAll(text, fmt.Append(nil, "capacity: ", bytes)), 0o600)
}

// Config returns the path of the configuration.
func (m *Machine) Config() string { return filepath.Join(m.world.Root, m.Name, "config.yaml") }

// Start starts the node, unless it runs.
func (m *Machine) Start() {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.stop != nil {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	var supervisor sync.WaitGroup
	m.stop = func() {
		cancel()
		supervisor.Wait()
	}

	supervisor.Go(func() {
		for ctx.Err() == nil {
			m.runOnce(ctx)
			select {
			case <-ctx.Done():
			case <-time.After(restartDelay << min(m.Exits(), 4)): // each start costs CPU time
			}
		}
	})
}

func (m *Machine) runOnce(ctx context.Context) {
	log, err := os.OpenFile(m.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	defer log.Close()

	const boot = `echo "$0" > /proc/sys/kernel/hostname && exec nsenter --net="/run/netns/$0" "$@"`

	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", boot, m.Host}, m.command()...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUTS}
	cmd.Dir = m.home()
	cmd.Env = []string{"BCM_SIMULATED_MACHINE=" + m.Host, "PATH=" + os.Getenv("PATH"), "GOGC=400"}
	cmd.Env = append(cmd.Env, "BCM_SIMULATED_MEDIUM="+m.mediumDir())
	cmd.Stdout, cmd.Stderr = log, log

	follower, err := m.world.Clock.Start(cmd, m.clockError)
	if err == nil {
		m.setProcess(cmd.Process, follower, 0)
		err = cmd.Wait()
	}

	fmt.Fprintln(log, "--- the process has ended:", err)
	m.setProcess(nil, nil, 1)
}

func (m *Machine) command() []string {
	switch m.Role {
	case Manager:
		return []string{m.world.program, "manager", "--config", m.Config()}
	case SesamServer:
		program := filepath.Join(filepath.Dir(m.world.program), "sesamsim")
		return append([]string{program, "--listen", ":11401", "--data-dir", m.DataDir, "--name", m.Name}, m.Flags...)
	}

	return []string{m.world.program, "agent", "--config", m.Config()}
}

func (m *Machine) setProcess(p *os.Process, f *shiftclock.Follower, exits int) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.process, m.follower = p, f
	m.exits += exits
}

func (m *Machine) hasProcess(pid int32) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	return m.process != nil && m.process.Pid == int(pid)
}

// Exits returns how often the node has ended by itself since it was started.
func (m *Machine) Exits() int {
	m.mu.Lock()
	defer m.mu.Unlock()

	return m.exits
}

// Kill ends the node at once. It stays off.
func (m *Machine) Kill() {
	m.mu.Lock()
	stop := m.stop
	m.mu.Unlock()

	if stop != nil {
		stop()
	}
	if err := m.emptyCache(); err != nil {
		panic(err)
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	m.stop, m.exits = nil, 0
}

// ShutDown asks the node to end, and kills it after half a minute. It stays off.
func (m *Machine) ShutDown() {
	defer m.Kill()

	m.mu.Lock()
	p := m.process
	m.mu.Unlock()

	if p == nil || p.Signal(syscall.SIGTERM) != nil {
		return
	}

	for end := time.Now().Add(30 * time.Second); time.Now().Before(end) && p.Signal(syscall.Signal(0)) == nil; {
		time.Sleep(time.Second / 2)
	}
}

// RestartAfter shuts the node down, makes a change, and starts it again.
func (m *Machine) RestartAfter(change func() error) error {
	m.ShutDown()
	defer m.Start()

	return change()
}

// Freeze stops the process, until repair is called.
func (m *Machine) Freeze() (repair func() error, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	f := m.follower
	if f == nil {
		return nil, errors.New(m.Name + " doesn't run")
	}

	return func() error { return f.Freeze(false) }, f.Freeze(true)
}

// SetClock makes the wall clock wrong by an offset, until repair is called.
func (m *Machine) SetClock(offset time.Duration) (repair func() error) {
	m.clockError.Store(int64(offset))

	return func() error {
		m.clockError.Store(0)
		return nil
	}
}

// HasWrongClock reports whether [Machine.SetClock] is in effect.
func (m *Machine) HasWrongClock() bool { return m.clockError.Load() != 0 }
