package kopia

import (
	"bufio"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/divide"
	"bcm/fsm"
)

// tornEnv backs up a folder while programs write to it.
type tornEnv struct {
	*dividedEnv
	dir string
}

func newTornEnv(t *testing.T, dir string) tornEnv {
	opt := Options{
		Parallel:        1,
		ctimeResolution: 20 * time.Millisecond,
		Division:        divide.Tuning{HugeFileBytes: 2 * testRangeBytes, RangeBytes: testRangeBytes},
	}
	return tornEnv{newDividedEnv(t, 2, opt, dir), dir}
}

// meanwhile calls write for each folder, file and block that a node reads, and numbers the calls from 1.
func (e tornEnv) meanwhile(write func(step int)) {
	var mu sync.Mutex
	step := 0
	for _, node := range e.nodes {
		e.whileReading(node, func() {
			mu.Lock()
			defer mu.Unlock()

			step++
			write(step)
		})
	}
}

func (e tornEnv) rest() { e.meanwhile(func(int) {}) }

// paths returns the whole paths for some names in the folder.
func (e tornEnv) paths(names string) (all []string) {
	for name := range strings.FieldsSeq(names) {
		all = append(all, strings.TrimSuffix(e.dir+"/"+name, "/."))
	}
	return all
}

func (e tornEnv) run() backup.Snapshot {
	e.t.Helper()
	snap, err := e.engine.Backup(e.t.Context(), e.repo, e.source, e.options, nil)
	noError(e.t, err)

	return snap
}

// wantLacks checks the kinds and the relative paths of the omissions of a backup.
func (e tornEnv) wantLacks(what string, snap backup.Snapshot, want string) {
	e.t.Helper()
	var all []string
	for _, o := range snap.Omissions {
		all = append(all, fmt.Sprint(o.Kind, ":", strings.TrimPrefix(o.Path, e.dir+"/")))
	}

	got := strings.Join(all, " ")
	if got != want || snap.WarningCount < int64(len(all)) {
		e.t.Errorf("%s: got %q, want %q; warnings: %v", what, got, want, snap.Warnings)
	}
}

// wantLacksBeside makes a backup while the client has another task.
func (e tornEnv) wantLacksBeside(other fsm.Source, want string) {
	e.t.Helper()
	e.options.OtherSources = []fsm.Source{other}
	e.wantLacks(fmt.Sprintf("beside %+v", other), e.run(), want)
	e.options.OtherSources = nil
}

// startSession starts the client of a database, and returns a function that waits until it has run statements.
func startSession(t *testing.T, client *exec.Cmd) func(sql string) {
	t.Helper()
	client.Stdin, client.Stderr = nil, t.Output()
	in, err := client.StdinPipe()
	noError(t, err)
	out, err := client.StdoutPipe()
	noError(t, err)
	noError(t, client.Start())
	t.Cleanup(func() { _ = client.Wait() }) // it ends with the context of the test

	lines := bufio.NewScanner(out)
	return func(sql string) {
		_, _ = fmt.Fprintf(in, "%s;\nSELECT 'done';\n", sql) // a client that has ended doesn't answer
		for lines.Scan() {
			if lines.Text() == "done" {
				return
			}
		}
		t.Errorf("%s has failed", sql)
	}
}
