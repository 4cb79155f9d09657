package world

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"bcm/internal/test/soak/memorys3"
	"bcm/internal/test/testenv/shiftclock"
)

// bucketAddress belongs to the router, which connects all machines. The simulation runs there too.
const bucketAddress = "10.0.0.1:9000"

// World is a set of machines.
type World struct {
	Root     string // a directory in memory that all machines share
	Machines []*Machine
	Bucket   memorys3.Server
	Clock    *shiftclock.Driver

	program    string
	logs       string
	addresses  int // that machines have got
	renumbered int // how often they have changed
}

// Isolate gives a command the namespaces that [New] needs.
func Isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:   syscall.CLONE_NEWPID | syscall.CLONE_NEWNET,
		Unshareflags: syscall.CLONE_NEWNS,
	}
}

// New returns a world without machines. They will run the program, and write their logs to a directory.
func New(program, logs string) (w *World, err error) {
	if os.Getpid() != 1 {
		return nil, errors.New("a world needs namespaces of its own")
	}

	w = &World{
		Root:    filepath.Join(logs, "root"),
		program: program,
		logs:    logs,
	}
	if w.Clock, err = shiftclock.Drive(); err != nil {
		return nil, err
	}

	err = errors.Join(
		syscall.Mount("proc", "/proc", "proc", 0, ""),
		mountMemory(w.Root),
		os.Symlink("/proc/self/cwd/local", w.LocalPath()),
		mountMemory("/run/netns"),
		os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0),
		ip("", "link set lo up", "address add 10.0.0.1/32 dev lo"))
	if err != nil {
		return nil, err
	}

	go func() { panic(http.ListenAndServe(bucketAddress, &w.Bucket)) }()
	return w, nil
}

// RunFor runs a command of bcm's command line, kills it at the limit, and returns what it has printed.
func (w *World) RunFor(limit time.Duration, env []string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	var out strings.Builder
	cmd := exec.CommandContext(ctx, w.program, args...)
	cmd.Env = append(env, "HOME="+w.Root)
	cmd.Stdout, cmd.Stderr = &out, &out

	_, err := w.Clock.Start(cmd, new(atomic.Int64))
	if err == nil {
		err = cmd.Wait()
	}

	return out.String(), err
}

// Cut drops all packets from one machine to another, until repair is called.
func (w *World) Cut(from, to *Machine) (repair func() error, err error) {
	rule := fmt.Sprintf("from %s to %s blackhole", from.Address, to.Address)
	return func() error { return ip("", "rule del "+rule) }, ip("", "rule add "+rule)
}

// Unplug drops all packets from and to a machine, until repair is called.
func (m *Machine) Unplug() (repair func() error, err error) {
	set := func(action string) error {
		return ip("", "rule "+action+" iif "+m.Host+" blackhole", "rule "+action+" to "+m.Address+" blackhole")
	}

	return func() error { return set("del") }, set("add")
}

// BlockGossip drops the gossip that is sent to a machine, as a firewall does, until repair is called.
func (m *Machine) BlockGossip() (repair func() error, err error) {
	set := func(action string) error {
		rule := "rule " + action + " to " + m.Address + " blackhole dport "
		return ip("", rule+"7445", rule+"7449", rule+"7459")
	}

	return func() error { return set("del") }, set("add")
}

// connect gives a machine a network of its own, with a cable to the router.
func (m *Machine) connect() error {
	return errors.Join(
		ip("", "netns add "+m.Name,
			fmt.Sprintf("link add %s type veth peer name eth0 netns %[1]s", m.Name),
			fmt.Sprintf("address add 10.0.0.1 peer %s dev %s", m.Address, m.Name),
			"link set "+m.Name+" up"),
		ip(m.Name, "link set lo up",
			fmt.Sprintf("address add %s peer 10.0.0.1 dev eth0", m.Address),
			"link set eth0 up", "route add default via 10.0.0.1"))
}

// ip runs commands of the program ip in the network of a machine, or in that of the router for "".
func ip(machine string, lines ...string) error {
	args := []string{"-batch", "-"}
	if machine != "" {
		args = append([]string{"-netns", machine}, args...)
	}

	return run(strings.Join(lines, "\n"), "ip", args...)
}

func run(input, program string, args ...string) error {
	cmd := exec.CommandContext(context.Background(), program, args...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", cmd, input, err, out)
	}

	return nil
}
