package sesam

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// polled is a server with fixed lists, and what its watch has reported. It works in a bubble.
type polled struct {
	*watch
	mu          sync.Mutex
	lists       map[string]string
	resultsTake time.Duration
	bytes       int

	names map[fsm.RemoteKind]map[string]bool
	runs  map[string]fsm.RunSummary
	lacks map[string]string
}

func poll(t *testing.T, resultsTake time.Duration, lists map[string]string) *polled {
	p := &polled{lists: lists, resultsTake: resultsTake, runs: map[string]fsm.RunSummary{}}
	p.names = map[fsm.RemoteKind]map[string]bool{fsm.ServerClient: {"known": true}, fsm.ServerTask: {"known": true}}
	p.watch = newWatch(fsm.ServerAccess{Address: "https://server", Zone: &fsm.Zone{}}, New(Config{Report: p.take}).cfg)
	p.HTTP = &http.Client{Transport: p, Timeout: p.HTTP.Timeout}

	go p.run(t.Context())
	t.Cleanup(func() { <-p.done })
	return p
}

func (p *polled) RoundTrip(r *http.Request) (*http.Response, error) {
	path := strings.TrimPrefix(r.URL.Path, rest.PathV2)
	if path == "backups" {
		time.Sleep(p.resultsTake)
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	body, ok := p.lists[path]
	if path == "auth/login" {
		body = `"session"`
	} else if !ok {
		body = "[]"
	}

	p.bytes += len(body)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, r.Context().Err()
}

func (p *polled) take(_ context.Context, cmd fsm.Command) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	switch c := cmd.(type) {
	case *command.ObserveServer:
		p.lacks = c.MissingCapabilities
	case *command.ObserveRuns:
		for _, t := range c.Tasks {
			p.runs[t.Task] = t.Runs
		}
	case *command.ObserveObjects:
		if c.Complete {
			p.names[c.Kind] = map[string]bool{}
		}
		for _, o := range c.Objects {
			p.names[c.Kind][o.Name] = true
		}
		for _, name := range c.Gone {
			delete(p.names[c.Kind], name)
		}
	}

	return nil
}

// after lets some time pass, and then looks at or changes the server.
func (p *polled) after(d time.Duration, do func()) {
	time.Sleep(d)
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

func TestLargeServerIsSparedAndStillFollowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := func(state string) string {
			list := fmt.Appendf(nil, `[{"name":"t","client":"c","resultsSts":%q}`, state)
			for i := range minPacked {
				list = fmt.Appendf(list, `,{"name":"t%d","client":"c","x":"%04500d"}`, i, 0)
			}

			return string(list) + "]"
		}
		result := fmt.Sprintf(`{"saveset":"s","task":"t","state":"0","startTime":%d,"x":"%0100000d"}`,
			time.Now().UnixMilli(), 0)
		p := poll(t, 4*time.Minute, map[string]string{
			"backups/findTasks": tasks("0"),
			"backups":           "[" + strings.Repeat(result+",", 200) + result + "]",
		})

		time.Sleep(time.Minute)
		begun := time.Now()
		err := p.refresh(t.Context())
		if err != nil || time.Since(begun) > 0 {
			t.Errorf("a sync waits %v for the results: %v", time.Since(begun), err)
		}

		time.Sleep(5 * time.Minute)
		steps := [][2]string{{"2", "failed"}, {"a", "failed"}, {"3", "failed"}, {"0", ""}, {"?", "unknown"}}
		for _, step := range steps {
			p.after(0, func() { p.lists["backups/findTasks"] = tasks(step[0]) })
			p.after(70*time.Second, func() {
				got := p.runs["t"]
				if string(got.Failure.Status) != step[1] || got.GoodAt == 0 {
					t.Errorf("in state %s: got %+v, want a success and the failure %q", step[0], got, step[1])
				}
			})
		}

		p.after(15*time.Minute, func() {
			if rate := float64(p.bytes) / time.Since(begun).Seconds(); rate > 60_000 {
				t.Errorf("the server has sent %.0f bytes a second", rate)
			}
		})
	})
}

func TestUnknownFormsRemoveNothing(t *testing.T) {
	for _, form := range []string{`{"items":[]}`, `<html>`, `[{"Name":"known"}]`, `["known"]`, `[{"name":"new"},{}]`} {
		synctest.Test(t, func(t *testing.T) {
			p := poll(t, 0, map[string]string{"clients": form})
			for _, step := range []struct {
				kept, next string
				lacks      bool
			}{{"known", `[{"name":"other"}]`, true}, {"other", form, false}, {"other", form, true}} {
				p.after(time.Minute, func() {
					names := p.names[fsm.ServerClient]
					lacks := p.lacks[fsm.CanClients] != ""
					if !names[step.kept] || lacks != step.lacks || !lacks && len(names) > 1 {
						t.Errorf("%s: got %v and the lacks %v, want %+v", form, names, p.lacks, step)
					}

					p.lists["clients"] = step.next
				})
			}
		})
	}
}

func TestEmptyListNeedsTheOtherToAgree(t *testing.T) {
	for path, capability := range map[string]string{"backups": fsm.CanResults, "backups/findTasks": fsm.CanTasks} {
		synctest.Test(t, func(t *testing.T) {
			result := fmt.Sprintf(`[{"saveset":"s","task":"t","state":"0","startTime":%d}]`, time.Now().UnixMilli())
			p := poll(t, 0, map[string]string{
				"backups":           result,
				"backups/findTasks": `[{"name":"t","client":"c","resultsSts":"0"}]`,
			})

			p.after(time.Minute, func() { p.lists[path] = "null" })
			p.after(time.Minute, func() {
				if p.lacks[capability] == "" || !p.names[fsm.ServerTask]["t"] || p.runs["t"].GoodAt == 0 {
					t.Errorf("%s: got %v, %v and the lacks %v", path, p.names, p.runs, p.lacks)
				}
			})
		})
	}
}

func TestEmptyListOfUsersRemovesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := poll(t, 0, map[string]string{"users": `[{"id":1,"name":"ada"}]`})
		p.after(time.Minute, func() { p.lists["users"] = "[]" })
		p.after(time.Minute, func() {
			if !p.names[fsm.ServerUser]["ada"] || p.lacks[fsm.CanUsers] == "" {
				t.Errorf("got %v and the lacks %v", p.names, p.lacks)
			}
		})
	})
}

func TestMovedAndVanishedTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		result := func(task string) string {
			return fmt.Sprintf(`{"saveset":%q,"task":%[1]q,"client":"old","clientId":1,"state":"0","startTime":%d}`,
				task, time.Now().UnixMilli())
		}
		p := poll(t, 0, map[string]string{
			"clients":           `[{"id":1,"name":"renamed"},{"id":2,"name":"new"}]`,
			"backups":           "[" + result("kept") + "," + result("moved") + "]",
			"backups/findTasks": `[{"name":"kept","client":"renamed"},{"name":"moved","client":"new"}]`,
			"backupevents":      `[{"object":"moved","scheduleName":"NIGHT"}]`,
		})

		p.after(time.Minute, func() {
			if p.runs["kept"].GoodAt == 0 || p.runs["moved"].GoodAt != 0 {
				t.Errorf("got %+v, want a backup of only the renamed client", p.runs)
			}
			p.lists["backups/findTasks"] = `[{"name":"kept","client":"renamed"}]`
		})

		for _, evidence := range []string{"backupevents", "backups/tasks/moved", ""} {
			p.after(time.Minute, func() {
				exists := evidence != ""
				if p.names[fsm.ServerTask]["moved"] != exists || (p.lacks[fsm.CanTasks] != "") != exists {
					t.Errorf("with %q: got %v and the lacks %v", evidence, p.names, p.lacks)
				}

				p.lists["backups/tasks/moved"] = `{"name":"moved"}`
				p.lists[evidence] = "null"
			})
		}
	})
}

func TestNamesakeGetsNoBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const result = `[{"saveset":"s","task":"all","client":"fs","clientId":1,"state":"0","startTime":%d}]`
		p := poll(t, 0, map[string]string{
			"clients":           `[{"id":2,"name":"fs"}]`,
			"backups":           fmt.Sprintf(result, time.Now().UnixMilli()),
			"backups/findTasks": `[{"name":"all","client":"fs"}]`,
		})

		p.after(time.Minute, func() {
			runs, ok := p.runs["all"]
			if !ok || runs.GoodAt != 0 {
				t.Errorf("got %+v, want a task without backups", p.runs)
			}
		})
	})
}

func TestShortListsAreDoubted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := poll(t, 0, map[string]string{
			"backups/findTasks":    `[{"name":"listed","client":"c"}]`,
			"backupevents":         `[{"object":"g","scheduleName":"NIGHT"}]`,
			"backupgroups":         `[{"name":"g"}]`,
			"backupgroups/g/tasks": `[{"name":"listed"},{"name":"known"}]`,
			"datastores":           `[{"name":"DISK"}]`,
		})

		p.after(time.Minute, func() { p.lists["datastores"] = "[]" })
		p.after(time.Minute, func() {
			isKept := len(p.names[fsm.ServerTask]) == 2 && p.names[fsm.ServerDatastore]["DISK"]
			if !isKept || p.lacks[fsm.CanTasks] == "" || p.lacks[fsm.CanDatastores] == "" {
				t.Errorf("got %v and the lacks %v", p.names, p.lacks)
			}
		})
	})
}

func TestSpaceOfDatastores(t *testing.T) {
	for _, c := range []struct {
		store       rest.Object
		used, total int64
	}{
		{rest.Object{"used": 0.0, "total": 9.0}, 0, 9},
		{rest.Object{"used": "1.5 GiB", "total": "100GB"}, 3 << 29, 100e9},
		{rest.Object{"filled": 0.5, "capacity": "2"}, 1 << 29, 2 << 30},
		{rest.Object{"filled": 3.0, "capacity": 2.0, "used": 1.0, "total": 9.0}, 2 << 30, 2 << 30},
		{rest.Object{"capacity": 2.0, "total": 9.0}, 0, 0},
		{rest.Object{"used": "much", "total": 9.0}, 0, 0},
	} {
		got := observedDatastore(c.store)
		if got.Used != c.used || got.Total != c.total {
			t.Errorf("%v: got %d of %d bytes", c.store, got.Used, got.Total)
		}
	}
}
