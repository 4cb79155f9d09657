package e2e

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"bcm/pki"
)

// wantAllWrites checks that every manager has all acknowledged writes.
func (u *upgradeEnv) wantAllWrites() {
	u.t.Helper()
	for _, m := range u.file.Managers {
		have := make(map[string]bool)
		for next := "start"; next != ""; {
			var page struct {
				Items []struct{ Name string }
				Next  string
			}

			path := "/v1/clients?limit=1000&next=" + strings.TrimPrefix(next, "start")
			check(u.t, u.callOne(u.t.Context(), m.URL, pki.NewID(), http.MethodGet, path, nil, &page))

			for _, c := range page.Items {
				have[c.Name] = true
			}

			next = page.Next
		}

		lost := slices.DeleteFunc(slices.Clone(u.written), func(name string) bool { return have[name] })
		if len(lost) > 0 || len(u.written) == 0 {
			u.t.Errorf("%s lacks %d of %d acknowledged writes: %v",
				m.Name, len(lost), len(u.written), lost[:min(len(lost), 5)])
		}
	}
}

// ranOnce checks that each backup has one result and one snapshot, and that no planned time
// ran twice. A node repeats a report if the response was lost; that changes nothing, and
// its event has no detail.
func (u *upgradeEnv) ranOnce(runs []string) {
	u.t.Helper()
	var backups struct {
		Items []struct{ ID, Task, Repository, Slot string }
	}
	u.mustCall(http.MethodGet, "/v1/backups?limit=1000", nil, &backups)
	slots := make(map[string]int)
	snapshots := make(map[string]int)

	repositories := make(map[string]bool)
	for _, b := range backups.Items {
		if b.Slot != "" {
			slots[b.Task+" "+b.Slot]++
		}
		repositories[b.Repository] = true
	}

	for slot, n := range slots {
		if n != 1 {
			u.t.Errorf("planned time %s ran %d times", slot, n)
		}
	}

	for r := range repositories {
		var all struct{ Items []struct{ Backup string } }
		u.mustCall(http.MethodGet, "/v1/repositories/"+r+"/snapshots", nil, &all)
		for _, s := range all.Items {
			snapshots[s.Backup]++
		}
	}

	for _, id := range runs {
		var events struct {
			Items []struct{ Action, Result, Detail string }
		}
		u.mustCall(http.MethodGet, "/v1/events?limit=1000&q="+id, nil, &events)

		finished := 0
		for _, e := range events.Items {
			if e.Action == "backup.finish" && e.Result == "ok" && e.Detail != "" {
				finished++
			}
		}

		if finished != 1 || snapshots[id] != 1 {
			data, _ := json.Marshal(events.Items)
			u.t.Errorf("run %s has %d results and %d snapshots: %s", id, finished, snapshots[id], data)
		}
	}
}

// followManual runs the commands of the manual's page on upgrades word for word, except those
// that need root.
func (u *upgradeEnv) followManual() {
	u.t.Helper()
	text, err := os.ReadFile("../../../docs/tasks/upgrading.md")
	check(u.t, err)

	ran, shell := 0, false
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "```") {
			shell = line == "```sh"
		}
		if !shell || !strings.HasPrefix(line, "bcm ") {
			continue
		}

		cmd := exec.CommandContext(u.monitor.ctx, "sh", "-c", line)
		cmd.Dir = u.dir
		cmd.Env = append(u.env(), "PATH="+filepath.Dir(u.new)+":"+os.Getenv("PATH"))
		out, err := output(cmd)
		exit, ended := errors.AsType[*exec.ExitError](err)

		alerts := ended && exit.ExitCode() == 3 && line == "bcm alert list"
		if err != nil && !alerts {
			u.t.Errorf("%s: %v\n%s", line, err, out)
		}

		ran++
	}

	if ran < 6 {
		u.t.Errorf("the page has only %d commands to run", ran)
	}
}

// env returns the environment for commands that connect to the cluster.
func (g *testGrid) env() []string {
	var urls []string
	for _, m := range g.file.Managers {
		urls = append(urls, m.URL)
	}

	return append(os.Environ(), "BCM_ADDR="+strings.Join(urls, ","), "BCM_CACERT="+g.file.CA,
		"BCM_TOKEN="+g.file.Admin.Token)
}
