package main

import (
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// tinyFlags make each part as small as it can be.
const tinyFlags = "-rounds 1 -trials 1 -length 100ms -backup-time 100ms -objects 20 -records 12 -tasks 5 " +
	"-nodes 2 -clients 2 -files 20 -mib 1 -many 20 -folder 20 -repositories 2 -servers 2 -users 3 " +
	"-nas-files 300 -nas-delay 1ms -readers 2 -history 2 -link 100 -night 6 -image 2 -server-tasks 5 " +
	"-watch-time 0 -runs 2"

// tinyParts has an entry for each part.
var tinyParts = map[string]struct {
	want      []string          // figures
	wantRival map[string]string // a further figure for each rival that is installed
	long      string            // why the part runs only in make test-systems
}{
	"requests": {
		want: []string{
			"writes at the leader", "writes through a follower", "linearizable reads", "local reads", "256 writers",
		},
		wantRival: map[string]string{"etcd": "256 writers, plain etcd"},
	},
	"failover": {
		want: []string{"next write after kill -9 of the leader", "next write after a planned change of the leader"},
	},
	"size": {
		want: []string{"writes with 20 clients, 4 tasks, 12 backups"},
		long: "it starts three grids",
	},
	"restart": {want: []string{"next write after kill -9 of all managers, bcm"}, long: "it starts two grids"},
	"crowd":   {want: []string{"2 agents join at once", "elections"}, long: "a schedule is due only at a full minute"},
	"tiny":    {want: []string{"CPU of a tiny backup, bcm"}, long: "it starts two grids"},
	"history": {want: []string{"CPU of a tiny run after 2 runs, bcm", "ratio"}, long: "it makes two repositories"},
	"chunks":  {want: []string{"CPU of a tiny run beside 20 chunks, bcm"}, long: "it is like history"},
	"contents": {
		want:      []string{"video, bcm", "image after a small change, bcm", "small files, bcm"},
		wantRival: map[string]string{"restic": "CPU, bcm / restic"},
		long:      "it starts three grids",
	},
	"clients": {
		want: []string{"memory of a manager with 0 idle clients", "memory of a manager with 2 idle clients", "traffic"},
	},
	"dispatch": {
		want: []string{"95 % of 5 tasks that are due at once start within"},
		long: "a schedule is due only at a full minute",
	},
	"scale": {
		want: []string{"used share of the total speed of 2 simulated nodes"},
	},
	"restic": {
		want:      []string{"first backup, bcm", "1 % changed, bcm", "restore, bcm", "verify, bcm"},
		wantRival: map[string]string{"restic": "CPU, bcm / restic", "kopia": "time, bcm / kopia"},
	},
	"restore": {
		want:      []string{"restore to a disk, bcm", "time, bcm / earlier bcm"},
		wantRival: map[string]string{"restic": "time, bcm / restic"},
	},
	"unchanged": {
		want:      []string{"20 unchanged files, bcm", "memory of the agent, bcm"},
		wantRival: map[string]string{"restic": "time, bcm / restic"},
	},
	"memory": {
		want: []string{"memory of an agent for a folder with 20 files", "its peak while 2 repositories are browsed"},
	},
	"bucket": {
		want:      []string{"first backup, bcm on S3", "verify, bcm on S3", "requests"},
		wantRival: map[string]string{"restic": "time, bcm / restic on S3", "kopia": "time, bcm / kopia on S3"},
	},
	"mount": {
		want: []string{"in order, 40ms", "random 4 KiB, 0s"},
		long: "it reads over a far link",
	},
	"mounts": {
		want: []string{"memory of the manager for 2 mounts"},
		long: "it mounts many backups",
	},
	"dumps": {
		want:      []string{"shop.sql, first backup", "stored after the change"},
		wantRival: map[string]string{"restic": "the same in restic"},
	},
	"postgres":        {want: []string{"stored", "restore"}, long: "it runs pgbench"},
	"machine":         {want: []string{"read", "most memory of the agent"}, long: "it starts QEMU"},
	"nights":          {want: []string{"speed after balancing"}, long: "it starts two grids"},
	"nights-unequal":  {want: []string{"8 storages: moved / least needed"}, long: "it starts two grids"},
	"stripes":         {want: []string{"8 stripes: speed of a restore"}, long: "it starts eight storages"},
	"striped-readers": {want: []string{"four readers on four stripes: restore"}, long: "it starts eight nodes"},
	"far-image":       {want: []string{"restore", "verify", "download", "copy", "share of the link"}},
	"far-bucket":      {want: []string{"restore", "copy"}, long: "it waits for a far bucket"},
	"far-files":       {want: []string{"download", "bytes fetched / size"}, long: "it is like far-image"},
	"nas-readers": {
		want: []string{"first backup, 2 readers", "nothing changed, 2 readers", "cutting and joining"},
		long: "it makes four backups",
	},
	"nas-busy": {
		want: []string{"busy server, readers: 2", "compared with fewer"},
	},
	"nas-uneven": {
		want: []string{"uneven tree, one slow reader", "compared with the even case"},
	},
	"nas-restic": {
		want:      []string{"slow file server, bcm"},
		wantRival: map[string]string{"restic": "time, restic / bcm"},
	},
	"server-users": {want: []string{"a new user exists on 2 servers", "a user is disabled on 2 servers"}},
	"server-watch": {
		want: []string{
			"2 servers with 5 tasks each are added and judged", "a failure on each server has its alert",
			"the overview answers meanwhile", "a server sends, from its first read on",
		},
		long: "it waits for the next read of the servers",
	},
	"servers": {
		want: []string{
			"3 users and 1 groups on a new server",
			"all servers are right again after the last fault",
		},
		long: "the leader waits before it tries a failed server again",
	},
	"proxy-failover": {
		want: []string{"last failed request through the proxy after a killed leader"},
	},
	"proxy": {
		want:      []string{"requests, proxy", "stream, entrance", "stream, tunnel / proxy"},
		wantRival: map[string]string{"nginx": "requests, proxy / nginx"},
	},
}

// mayBeZero matches the figures of which a tiny run may have nothing.
var mayBeZero = regexp.MustCompile("elections|share of the CPU time|further memory")

func TestEachPartInATinyForm(t *testing.T) {
	for _, p := range parts {
		t.Run(p.name, func(t *testing.T) {
			tiny, ok := tinyParts[p.name]
			if !ok {
				t.Fatal("the part has no entry in tinyParts")
			}
			if tiny.long != "" {
				testenv.Long(t, tiny.long)
			}

			t.Parallel()

			b := newTinyBench(t)
			if p.name == "restore" {
				b.earlier = b.bcm
			}

			err := b.runPart(t.Context(), p)
			if isUnavailable(err) {
				t.Skipf("SKIPPED: %v", err)
			}
			if err != nil {
				t.Fatal(err)
			}

			want := slices.Clone(tiny.want)
			for program, figure := range tiny.wantRival {
				if _, err := exec.LookPath(program); err == nil {
					want = append(want, figure)
				}
			}

			checkFigures(t, &b.report, want)
		})
	}
}

// newTinyBench returns a benchmark that compares with the programs on the PATH, and builds none.
func newTinyBench(t *testing.T) *bench {
	t.Helper()

	flags := strings.Fields(tinyFlags + " -etcd etcd -restic restic -kopia kopia")
	o, err := parseOptions(append(flags, "-bcm", testenv.Program(t, "bcm"), "-profiles", t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}

	return &bench{options: o}
}

// checkFigures checks that a report has the wanted figures, and that all values are plausible.
func checkFigures(t *testing.T, r *report, want []string) {
	t.Helper()

	var names []string
	for _, f := range r.figures {
		names = append(names, strings.TrimSpace(f.name))
		if len(f.values) == 0 {
			t.Fatalf("%q has no values", f.name)
		}

		for _, v := range f.values {
			if math.IsNaN(v) || math.IsInf(v, 0) || v < 0 || v == 0 && !mayBeZero.MatchString(f.name) {
				t.Errorf("%q is %v, want a finite value above zero", f.name, v)
			}
		}
	}

	for _, name := range want {
		if !slices.Contains(names, name) {
			t.Errorf("the report lacks the figure %q", name)
		}
	}

	if err := r.print(t.Output()); err != nil {
		t.Error(err)
	}
}

func TestMissingRivalsAreNoted(t *testing.T) {
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())

	for _, c := range []struct{ name, flag, wantReason string }{
		{name: "without the module proxy", flag: "", wantReason: "could not be built"},
		{name: "at a wrong path", flag: filepath.Join(t.TempDir(), "etcd"), wantReason: "no such file"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := &bench{options: options{etcd: c.flag}}
			if path := b.findRival(t.Context(), "etcd"); path != "" {
				t.Fatalf("got %s, want no program", path)
			}

			notes := strings.Join(b.notes, "\n")
			for _, want := range []string{"SKIPPED the comparison with etcd", c.wantReason} {
				if !strings.Contains(notes, want) {
					t.Errorf("got the notes %q, want %q in them", notes, want)
				}
			}
		})
	}
}

func TestInvalidFlags(t *testing.T) {
	for _, c := range []struct{ flags, want string }{
		{flags: "-only proxy,tables", want: `unknown part "tables"`},
		{flags: "-servers 1", want: "-servers must be at least 2"},
		{flags: "-length 0s", want: "must be positive"},
		{flags: "proxy", want: "unexpected arguments"},
	} {
		_, err := parseOptions(strings.Fields(c.flags))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error with %q", c.flags, err, c.want)
		}
	}
}

func TestThePartsOfTheManualExist(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/reference/benchmarks.md")
	if err != nil {
		t.Fatal(err)
	}

	var named []string
	for _, match := range regexp.MustCompile(`bcmbench -only ([a-z,-]+)`).FindAllSubmatch(manual, -1) {
		named = append(named, strings.Split(string(match[1]), ",")...)
	}

	if _, err := parseOptions([]string{"-only", strings.Join(named, ",")}); err != nil {
		t.Error(err)
	}
}
