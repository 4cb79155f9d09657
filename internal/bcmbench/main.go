package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/nas"
	"bcm/internal/bcmbench/report"
)

// options are the command-line flags.
type options struct {
	bcm            string
	only           string
	rounds         int
	roundLength    time.Duration
	trials         int
	objects        int
	records        int
	tasks          int
	nodes          int
	clients        int
	files          int
	unchangedFiles int
	mib            int64
	servers        int
	users          int
	seed           uint64
	nas            nas.Options
	rivalPaths
}

// rivalPaths are the paths of the programs to compare with.
type rivalPaths struct{ etcd, restic, kopia, restServer, nginx string }

// bench is one run of the program.
type bench struct {
	options
	report report.Report
	grid   *benchgrid.Grid // nil until a part needs it
}

// part is a group of related measurements.
type part struct {
	name string
	run  func(b *bench, ctx context.Context) error
}

// parts returns all parts, which run one after the other. The part "restart" leaves many objects in
// the shared grid; parts with simulated nodes start their own grids.
func parts() []part {
	return []part{
		{"tables", (*bench).measureTables},
		{"idle", (*bench).measureIdle},
		{"writes", (*bench).measureWrites},
		{"reads", (*bench).measureReads},
		{"failover", (*bench).measureFailover},
		{"handover", (*bench).measureHandover},
		{"restart", (*bench).measureRestart},
		{"size", (*bench).measureSize},
		{"servers", (*bench).measureServers},
		{"proxy", (*bench).measureProxy},
		{"carry", (*bench).measureProxyFailover},
		{"dispatch", (*bench).measureDispatch},
		{"scale", (*bench).measureScale},
		{"clients", (*bench).measureClients},
		{"restic", (*bench).measureRestic},
		{"bucket", (*bench).measureBucket},
		{"unchanged", (*bench).measureUnchanged},
		{"memory", (*bench).measureMemory},
		{"scaleout", (*bench).measureScaleOut},
		{"nas-readers", onNAS(nas.MeasureReaders)},
		{"nas-reads", onNAS(nas.MeasureMaxReads)},
		{"nas-restic", (*bench).measureResticOnNAS},
		{"nas-busy", onNAS(nas.MeasureBusyServer)},
		{"nas-uneven", onNAS(nas.MeasureUneven)},
	}
}

func main() {
	var b bench
	self, err := os.Executable()
	if err != nil {
		fail(1, err)
	}

	b.defineFlags(self)
	flag.Parse()

	chosen, err := b.selectParts()
	if err != nil {
		fail(2, err)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	if err := b.run(ctx, chosen); err != nil {
		stop()
		fail(1, err)
	}
}

// defineFlags binds the flags to the settings. self is the path of this program.
func (b *bench) defineFlags(self string) {
	var names []string
	for _, p := range parts() {
		names = append(names, p.name)
	}

	flag.StringVar(&b.bcm, "bcm", filepath.Join(filepath.Dir(self), "bcm"), "the bcm binary to measure")
	flag.StringVar(&b.only, "only", strings.Join(names, ","), "what to measure; tables needs the source and Go")
	flag.IntVar(&b.rounds, "rounds", 3, "number of interleaved rounds")
	flag.DurationVar(&b.roundLength, "length", 3*time.Second, "length of one round")
	flag.IntVar(&b.trials, "trials", 10, "number of failovers and of planned handovers")
	flag.IntVar(&b.objects, "objects", 100_000,
		"objects in the grid for the part restart, and clients in the large grid of the part size")
	flag.IntVar(&b.records, "records", 1_000_000, "backups in the state of the large grid")
	flag.IntVar(&b.tasks, "tasks", 1000, "tasks scheduled for the same second")
	flag.IntVar(&b.nodes, "nodes", 1000, "simulated nodes of the largest grid")
	flag.IntVar(&b.clients, "clients", 10_000, "idle clients with an agent in the largest grid")
	flag.IntVar(&b.files, "files", 20_000, "files to back up")
	flag.IntVar(&b.unchangedFiles, "many", 1_000_000, "files in the part unchanged")
	flag.Int64Var(&b.mib, "mib", 500, "total size of these files, and size of a proxied stream, in MiB")
	flag.StringVar(&b.etcd, "etcd", "", "etcd binary to compare with; by default one is built from the Go module proxy")
	flag.StringVar(&b.restic, "restic", "", "restic binary to compare with; by default one is built like etcd")
	flag.StringVar(&b.kopia, "kopia", "", "kopia binary to compare with; by default one is built like etcd")
	flag.StringVar(&b.restServer, "rest-server", "rest-server",
		"rest-server binary for an additional comparison with restic")
	flag.StringVar(&b.nginx, "nginx", "nginx", "nginx binary to compare the proxy with")
	flag.IntVar(&b.servers, "servers", 50, "simulated SEP sesam servers to synchronise, at least 2")
	flag.IntVar(&b.users, "users", 1000, "users to synchronise to a new server")
	flag.Uint64Var(&b.seed, "seed", 1, "seed for the random faults of SEP sesam servers")
	flag.IntVar(&b.nas.Files, "nas-files", 6000, "files of a first backup by several readers in the parts nas-*")
	flag.DurationVar(&b.nas.Delay, "nas-delay", 15*time.Millisecond, "delay of each operation in the parts nas-*")
	flag.StringVar(&b.nas.Host, "nas-host", "127.0.0.1", "loopback address of the grids in the parts nas-*")
}

func fail(code int, err error) {
	fmt.Fprintln(os.Stderr, "bcmbench:", err)
	os.Exit(code)
}

// selectParts validates the flags and returns the parts to measure.
func (b *bench) selectParts() ([]part, error) {
	if flag.NArg() > 0 {
		return nil, fmt.Errorf("unexpected arguments %q; see -help", flag.Args())
	}

	lowestCount := min(b.rounds, b.trials, b.objects, b.records, b.tasks, b.nodes, b.clients,
		b.files, b.unchangedFiles, b.users, b.nas.Files)
	allPositive := lowestCount > 0 && b.mib > 0 && b.roundLength > 0 && b.nas.Delay > 0
	if !allPositive || b.servers < 2 {
		return nil, errors.New("-rounds, -trials, -records, -objects, -tasks, -nodes, -clients, " +
			"-files, -many, -mib, -users, -length, -nas-files and -nas-delay must be positive, " +
			"and -servers at least 2")
	}

	all := parts()
	want := strings.Split(b.only, ",")
	for _, name := range want {
		if !slices.ContainsFunc(all, func(p part) bool { return p.name == name }) {
			return nil, fmt.Errorf("-only: unknown part %q; see -help", name)
		}
	}

	return slices.DeleteFunc(all, func(p part) bool { return !slices.Contains(want, p.name) }), nil
}

// run runs the parts and prints the report, also after an error.
func (b *bench) run(ctx context.Context, chosen []part) (err error) {
	defer func() {
		b.report.Print(os.Stdout)
		if b.grid != nil {
			err = errors.Join(err, b.grid.Stop())
		}
	}()
	b.report.Note(report.Machine())

	for _, p := range chosen {
		begin := time.Now()
		fmt.Fprintf(os.Stderr, "measuring %s …\n", p.name)
		if err := p.run(b, ctx); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}

		b.report.Note(fmt.Sprintf("%s took %.0f s, load then %s",
			p.name, time.Since(begin).Seconds(), report.LoadAverage()))
	}

	return nil
}

// sharedGrid returns the shared grid, starting it if needed.
func (b *bench) sharedGrid(ctx context.Context) (*benchgrid.Grid, error) {
	if b.grid != nil {
		return b.grid, nil
	}

	g, err := benchgrid.Start(ctx, b.bcm, benchgrid.Shape{Managers: 3})
	b.grid = g
	return g, err
}
