package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/rival"
	"bcm/internal/test/testenv/s3server"
	"bcm/internal/test/testenv/slowfs"
	"bcm/internal/test/testenv/workloads"
)

// part is a group of related measurements.
type part struct {
	name    string
	measure func(*bench, context.Context) error
}

// parts are in the order of the manual.
var parts = []part{
	{"requests", (*bench).measureRequests},
	{"failover", (*bench).measureFailover},
	{"size", (*bench).measureSize},
	{"restart", (*bench).measureRestart},
	{"clients", (*bench).measureClients},
	{"crowd", (*bench).measureCrowd},
	{"dispatch", (*bench).measureDispatch},
	{"scale", (*bench).measureScale},
	{"restic", (*bench).measureRestic},
	{"contents", (*bench).measureContents},
	{"restore", (*bench).measureRestore},
	{"unchanged", (*bench).measureUnchanged},
	{"tiny", (*bench).measureTiny},
	{"history", (*bench).measureHistory},
	{"chunks", (*bench).measureChunks},
	{"dumps", (*bench).measureDumps},
	{"postgres", (*bench).measurePostgres},
	{"machine", (*bench).measureMachine},
	{"memory", (*bench).measureMemory},
	{"bucket", (*bench).measureBucket},
	{"nights", nightsOf(12, 1, 4)},
	{"nights-unequal", nightsOf(40, 10, 4, 8)},
	{"stripes", (*bench).measureStripes},
	{"striped-readers", (*bench).measureStripedReaders},
	{"far-image", farPart(true, false)},
	{"far-bucket", farPart(true, true)},
	{"far-files", farPart(false, false)},
	{"mount", (*bench).measureMount},
	{"mounts", (*bench).measureManyMounts},
	{"nas-readers", (*bench).measureReaders},
	{"nas-busy", (*bench).measureBusyServer},
	{"nas-uneven", (*bench).measureUneven},
	{"nas-restic", (*bench).measureResticOnNAS},
	{"servers", (*bench).measureServers},
	{"server-users", (*bench).measureServerUsers},
	{"server-watch", (*bench).measureServerWatch},
	{"proxy-failover", (*bench).measureProxyFailover},
	{"proxy", (*bench).measureProxy},
}

func partNames() (names []string) {
	for _, p := range parts {
		names = append(names, p.name)
	}
	return names
}

// bench is one run of the program.
type bench struct {
	options
	report
	cleanups []func() error // of the present part
}

// fields are the body of a request.
type fields = map[string]any

func main() {
	o, err := parseOptions(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		fail(2, err)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	b := &bench{options: o}
	err = b.run(ctx)
	stop()

	if err := errors.Join(err, b.print(os.Stdout)); err != nil {
		fail(1, err)
	}
}

func fail(code int, err error) {
	fmt.Fprintln(os.Stderr, "bcmbench:", err)
	os.Exit(code)
}

// run measures the selected parts, one after the other.
func (b *bench) run(ctx context.Context) error {
	b.note("%s, %d cores, load %s at the start",
		time.Now().UTC().Format("2006-01-02 15:04 MST"), runtime.NumCPU(), loadAverage())

	for _, p := range parts {
		if !slices.Contains(strings.Split(b.only, ","), p.name) {
			continue
		}

		begin := time.Now()
		fmt.Fprintf(os.Stderr, "measuring %s …\n", p.name)

		switch err := b.runPart(ctx, p); {
		case isUnavailable(err):
			b.note("SKIPPED %s: %v", p.name, err)
		case err != nil:
			return fmt.Errorf("%s: %w", p.name, err)
		default:
			b.note("%s took %.0f s, load then %s", p.name, time.Since(begin).Seconds(), loadAverage())
		}
	}

	return nil
}

// isUnavailable reports whether an error means that this machine can't run a part.
func isUnavailable(err error) bool {
	return errors.Is(err, slowfs.ErrUnavailable) || errors.Is(err, s3server.ErrNotInstalled) ||
		errors.Is(err, workloads.ErrUnavailable)
}

// runPart measures a part and removes all that it has started.
func (b *bench) runPart(ctx context.Context, p part) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	err := p.measure(b, ctx)
	for _, cleanUp := range slices.Backward(b.cleanups) {
		err = errors.Join(err, cleanUp())
	}

	b.cleanups = nil
	return err
}

// atEnd calls cleanUp when the part ends, in the order of deferred calls.
func (b *bench) atEnd(cleanUp func() error) { b.cleanups = append(b.cleanups, cleanUp) }

// tempDir returns a directory that exists until the part ends.
func (b *bench) tempDir(parent string) (string, error) {
	dir, err := os.MkdirTemp(parent, "bcmbench-")
	if err == nil {
		b.atEnd(func() error { return os.RemoveAll(dir) })
	}

	return dir, err
}

// startGrid starts a grid that runs until the part ends.
func (b *bench) startGrid(ctx context.Context, shape benchgrid.Shape) (*benchgrid.Grid, error) {
	g, err := benchgrid.Start(ctx, b.bcm, shape)
	if err == nil {
		b.atEnd(g.Stop)
	}

	return g, err
}

// versusEarlier measures a grid of the program and, if a flag names one, of the earlier version.
func (b *bench) versusEarlier(
	ctx context.Context, shape benchgrid.Shape, measure func(g *benchgrid.Grid, name string) ([]float64, error),
) error {
	run := func(program, name string) ([]float64, error) {
		g, err := benchgrid.Start(ctx, program, shape)
		if err != nil {
			return nil, err
		}

		values, err := measure(g, name)
		return values, errors.Join(err, g.Stop())
	}

	now, err := run(b.bcm, "bcm")
	if err != nil || b.earlier == "" {
		return err
	}

	earlier, err := run(b.earlier, "earlier bcm")
	if err == nil {
		b.addRatio("bcm / earlier bcm", now, earlier)
	}

	return err
}

// startSimulated starts a grid with simulated backup managers that runs until the part ends.
func (b *bench) startSimulated(ctx context.Context, nodes, slots int) (*benchgrid.SimulatedGrid, error) {
	s := benchgrid.Simulation{Nodes: nodes, Slots: slots, BackupTime: b.simulatedTime}
	if nodes == 0 { // the agents of clients do the work
		s.Clients = b.clients
	}

	g, err := benchgrid.StartSimulated(ctx, b.bcm, s)
	if err == nil {
		b.atEnd(g.Stop)
	}

	return g, err
}

// findRival returns the path of a program to compare with: the one that its flag names, or else a
// built one. If there is none, it notes the reason in the report and returns "".
func (b *bench) findRival(ctx context.Context, name string) string {
	flags := map[string]string{"etcd": b.etcd, "restic": b.restic, "kopia": b.kopia, "nginx": b.nginx}

	path, err := exec.LookPath(flags[name])
	if flags[name] == "" {
		path, err = rival.Build(ctx, name, b.bcm)
	}
	if err != nil {
		b.note("SKIPPED the comparison with %s: %v", name, err)
		return ""
	}

	b.note("compared with %s: %s", name, rival.Version(ctx, name, path))
	return path
}

// loadAverage returns the machine's load average of the last minute.
func loadAverage() string {
	data, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}

	one, _, _ := strings.Cut(string(data), " ")
	return one
}
