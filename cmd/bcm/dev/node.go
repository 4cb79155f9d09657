package dev

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/internal/jsonfile"
	"bcm/internal/kopiaenv"
)

// Node is a process of a development grid: its arguments, and its PID while it
// runs.
type Node struct {
	Name  string   `json:"name"`
	Kind  string   `json:"kind"` // manager, agent or sesam
	Roles []string `json:"roles,omitempty"`
	Args  []string `json:"args"` // without --join, which only the first start needs
	PID   int      `json:"pid"`
	ID    string   `json:"id,omitempty"` // node ID of a SEP sesam server
}

// State is the state of a development grid, kept in DIR/state.json.
type State struct {
	Nodes    []*Node `json:"members"`
	Password string  `json:"password"`
	Token    string  `json:"token"`
}

const stateFile = "state.json"

// LoadState reads the state of the grid in dir.
func LoadState(dir string) (State, error) {
	s, err := stateFileIn(dir).Read()
	if errors.Is(err, fs.ErrNotExist) {
		return s, fmt.Errorf("there is no grid in %s; start one with bcm dev: %w", dir, err)
	}
	if err != nil {
		return s, err
	}

	s.relocate(dir)
	return s, nil
}

// relocate adapts the nodes' arguments if the directory has been moved.
func (s State) relocate(dir string) {
	for _, m := range s.Nodes {
		i := slices.Index(m.Args, "--data-dir") + 1
		if i == 0 || i == len(m.Args) {
			continue
		}

		old := filepath.Dir(m.Args[i]) + string(filepath.Separator)
		for j, arg := range m.Args {
			if rest, below := strings.CutPrefix(arg, old); below {
				m.Args[j] = filepath.Join(dir, rest)
			}
		}
	}
}

// Save writes the state to the directory of the grid.
func (s State) Save(dir string) error { return stateFileIn(dir).Write(s) }

func stateFileIn(dir string) jsonfile.File[State] {
	return jsonfile.File[State]{
		Path:   filepath.Join(dir, stateFile),
		Mode:   0o600,
		Format: 1,
	}
}

// Node returns a node by name.
func (s State) Node(name string) (*Node, error) {
	i := slices.IndexFunc(s.Nodes, func(m *Node) bool { return m.Name == name })
	if i < 0 {
		var names []string
		for _, m := range s.Nodes {
			names = append(names, m.Name)
		}
		return nil, usage.Errorf("no node %q; there are %s", name, strings.Join(names, ", "))
	}

	return s.Nodes[i], nil
}

// Dir returns the directory of the node in that of the grid.
func (m *Node) Dir(grid string) string { return filepath.Join(grid, m.Name) }

// launch starts the process of a node with this program.
func (m *Node) launch(grid string, join ...string) (*exec.Cmd, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return m.Launch(program, grid, join...)
}

// Launch starts the process of a node. program is the path of bcm; sesamsim must be beside
// it. join is only needed for the first start.
func (m *Node) Launch(program, grid string, join ...string) (*exec.Cmd, error) {
	dir := m.Dir(grid)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	log, err := os.OpenFile(filepath.Join(dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()

	args := slices.Clone(m.Args)
	if m.Kind == "sesam" {
		program = filepath.Join(filepath.Dir(program), "sesamsim")
	} else if len(join) > 0 {
		args = append(args, "--join", strings.Join(join, ","))
	}

	cmd := exec.CommandContext(context.Background(), program, args...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = kopiaenv.Environ()

	// keeps Ctrl-C from the nodes, so that we can stop them in order
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting %s: %w", m.Name, err)
	}

	m.PID = cmd.Process.Pid
	m.awaitArguments()
	return cmd, nil
}

// awaitArguments waits, for up to a second, until the process has its arguments or has exited. They
// can be read only a moment after the start, and without them [Node.IsRunning] would
// consider the process gone.
func (m *Node) awaitArguments() {
	for range 1000 {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.PID))
		_, state, _ := strings.Cut(string(stat), ") ")
		if err != nil || strings.HasPrefix(state, "Z") || m.IsRunning() {
			return
		}

		time.Sleep(time.Millisecond)
	}
}

// IsRunning reports whether the node's process exists: one with its PID and its arguments.
func (m *Node) IsRunning() bool {
	if m.PID == 0 {
		return false
	}
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", m.PID))
	return err == nil && strings.Contains(string(line), strings.Join(m.Args, "\x00"))
}

// checkExited returns nil once nothing is left of a killed process. For a moment it still holds
// its directory and ports.
func (m *Node) checkExited() error {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.PID))
	if len(stat) == 0 {
		return nil // there is no such process
	}

	_, state, _ := strings.Cut(string(stat), ") ")
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", m.PID)) // other threads may outlive the first one
	hasThreads := err == nil && len(threads) > 1
	ending := hasThreads || !strings.HasPrefix(state, "Z")

	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", m.PID))
	if err == nil && len(line) == 0 && ending {
		return fmt.Errorf("%s (pid %d) is still exiting", m.Name, m.PID)
	}

	return nil
}

// Stop stops the node with SIGTERM, and with SIGKILL after the limit. It returns when
// nothing is left of the process.
func (m *Node) Stop(limit time.Duration) error {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		if !m.IsRunning() {
			break
		}
		if err := ignoreNoSuchProcess(syscall.Kill(m.PID, sig)); err != nil {
			return err
		}

		for deadline := time.Now().Add(limit); m.IsRunning() && time.Now().Before(deadline); {
			time.Sleep(20 * time.Millisecond)
		}
	}

	return poll(context.Background(), limit, func(context.Context) error { return m.checkExited() })
}

func ignoreNoSuchProcess(err error) error {
	if errors.Is(err, syscall.ESRCH) {
		return nil
	}
	return err
}

// Endpoints reads the node's ports. It returns an error until they are open.
func (m *Node) Endpoints(grid string) (service.Endpoints, error) {
	e, err := service.LoadEndpoints(m.Dir(grid))
	if err != nil {
		return e, err
	}
	if e.PID != m.PID {
		return e, fmt.Errorf("%s has not opened its ports yet", m.Name)
	}

	return e, nil
}

// restartNode restarts a node, waits until its ports are open, and updates its PID in
// dev.json.
func restartNode(ctx context.Context, dir, name string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}

	state, err := LoadState(dir)
	if err != nil {
		return err
	}

	m, err := state.Node(name)
	if err != nil {
		return err
	}
	if err := m.Stop(stopTimeout); err != nil {
		return err
	}

	cmd, err := m.launch(dir)
	if err != nil {
		return err
	}

	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	if err := state.Save(dir); err != nil { // first, so that a later cleanup finds the process
		return err
	}

	if m.Kind != "sesam" {
		err = poll(ctx, startTimeout, func(context.Context) error {
			select {
			case err := <-ended:
				return permanentError{fmt.Errorf("%s exited immediately: %w; see %s/log", name, err, m.Dir(dir))}
			default:
			}

			_, err := m.Endpoints(dir)
			return err
		})
		if err != nil {
			return err
		}
	}

	if err := PublishPIDs(dir, state); err != nil {
		return err
	}

	fmt.Printf("%s is running again, pid %d\n", m.Name, m.PID)
	return nil
}

// nodeID returns the ID under which the node joined.
func (m *Node) nodeID(grid string) (string, error) {
	var file struct {
		ID string `json:"id"`
	}
	data, err := os.ReadFile(filepath.Join(m.Dir(grid), datadir.IdentityDir, "node.json"))
	if err != nil {
		return "", err
	}

	err = json.Unmarshal(data, &file)
	return file.ID, err
}
