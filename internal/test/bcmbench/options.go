package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// options are the command-line flags.
type options struct {
	bcm, earlier, etcd, restic, kopia, nginx string // programs

	only     string
	profiles string // directory

	rounds, trials                       int
	objects, records                     int
	tasks, nodes, clients                int
	files, mib, unchangedFiles           int
	folderFiles, repositories            int
	servers, serverTasks, users          int
	runs, history, storageRate           int
	nightMiB, imageMiB                   int
	nasFiles, readers                    int
	roundLength, simulatedTime, nasDelay time.Duration
	watchTime                            time.Duration
}

// parseOptions parses and validates the flags.
func parseOptions(args []string) (o options, err error) {
	self, err := os.Executable()
	if err != nil {
		return o, err
	}

	f := flag.NewFlagSet("bcmbench", flag.ContinueOnError)
	f.StringVar(&o.bcm, "bcm", filepath.Join(filepath.Dir(self), "bcm"), "the bcm binary to measure")
	f.StringVar(&o.earlier, "earlier", "",
		"bcm binary to compare with in the parts restart, restic, contents, restore, unchanged, tiny, "+
			"history and chunks")
	f.StringVar(&o.only, "only", strings.Join(partNames(), ","), "the parts to measure")
	f.StringVar(&o.profiles, "profiles", "",
		"directory for a CPU profile of the leader under each load of the part requests, from an extra round")
	f.StringVar(&o.etcd, "etcd", "", "etcd binary to compare with; by default one is built from the Go module proxy")
	f.StringVar(&o.restic, "restic", "", "restic binary to compare with; by default one is built like etcd")
	f.StringVar(&o.kopia, "kopia", "", "kopia binary to compare with; by default one is built like etcd")
	f.StringVar(&o.nginx, "nginx", "nginx", "nginx binary to compare the proxy with")
	f.DurationVar(&o.roundLength, "length", 3*time.Second, "length of one round")
	f.DurationVar(&o.simulatedTime, "backup-time", 40*time.Second, "length of a backup on a simulated node")
	f.DurationVar(&o.watchTime, "watch-time", 10*time.Minute, "least length of the part server-watch")
	f.DurationVar(&o.nasDelay, "nas-delay", 60*time.Millisecond, "delay of each operation in the parts nas-*")

	counts := []struct {
		value           *int
		name            string
		preset, minimum int
		usage           string
	}{
		{&o.rounds, "rounds", 3, 1, "number of rounds"},
		{&o.trials, "trials", 10, 1, "killed leaders and planned changes in the part failover"},
		{&o.objects, "objects", 100_000, 10, "clients in the large grid of the parts size and restart"},
		{&o.records, "records", 1_000_000, 1, "backups in that grid"},
		{&o.tasks, "tasks", 1000, 1, "tasks that are due in the same second in the part dispatch"},
		{&o.nodes, "nodes", 1000, 1, "simulated nodes in the largest grid of the part scale"},
		{&o.clients, "clients", 10_000, 1, "most clients in the parts clients and crowd; tiny has a twentieth"},
		{&o.files, "files", 20_000, 1, "files in the parts restic, restore, bucket and far-files"},
		{&o.mib, "mib", 500, 1, "total size of these files, and size of a proxied stream, in MiB"},
		{&o.unchangedFiles, "many", 1_000_000, 1, "files in the parts unchanged and chunks"},
		{&o.folderFiles, "folder", 200_000, 1, "files in the folder of the part memory"},
		{&o.repositories, "repositories", 100, 1, "repositories to browse in the part memory"},
		{&o.servers, "servers", 50, 2, "simulated SEP sesam servers in the parts servers and server-*"},
		{&o.serverTasks, "server-tasks", 2000, 1, "tasks of each of them in the part server-watch"},
		{&o.users, "users", 1000, 1, "users to synchronise to a new server"},
		{&o.nasFiles, "nas-files", 15000, 30, "files of a first backup by several readers in the parts nas-*"},
		{&o.runs, "runs", 1000, 1, "runs of the old task in the part history"},
		{&o.history, "history", 30, 1, "earlier backups in the parts nights*, stripes and far-*"},
		{&o.storageRate, "link", 4, 1, "MiB per second of each storage in the parts nights* and stripe*"},
		{&o.nightMiB, "night", 240, 2, "MiB that all clients add in a night; a stripe gets two thirds of that"},
		{&o.imageMiB, "image", 1024, 1, "MiB of the data in contents, far-* and postgres; machine has four times that"},
		{&o.readers, "readers", 8, 2, "most readers in the parts nas-*"},
	}
	for _, c := range counts {
		f.IntVar(c.value, c.name, c.preset, c.usage)
	}

	if err := f.Parse(args); err != nil {
		return o, err
	}

	for _, c := range counts {
		if *c.value < c.minimum {
			return o, fmt.Errorf("-%s must be at least %d", c.name, c.minimum)
		}
	}

	if min(o.roundLength, o.simulatedTime, o.nasDelay) <= 0 {
		return o, errors.New("-length, -backup-time and -nas-delay must be positive")
	}
	if f.NArg() > 0 {
		return o, fmt.Errorf("unexpected arguments %q; see -help", f.Args())
	}

	for name := range strings.SplitSeq(o.only, ",") {
		if !slices.Contains(partNames(), name) {
			return o, fmt.Errorf("-only: unknown part %q; see -help", name)
		}
	}

	return o, nil
}
