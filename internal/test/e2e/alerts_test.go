package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/internal/test/testenv"
)

// webhookReceiver is a webhook that records its messages.
type webhookReceiver struct {
	*httptest.Server
	mu       sync.Mutex
	received []webhookMessage
}

// webhookMessage is a message that arrived at a [webhookReceiver].
type webhookMessage struct {
	id, kind, text string
	alerts         []string // ids
}

func newWebhookReceiver(t *testing.T) *webhookReceiver {
	h := new(webhookReceiver)
	h.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct {
			Type string
			Data struct {
				Text   string
				Alerts []struct{ ID string }
			}
		}
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}

		m := webhookMessage{id: r.Header.Get("webhook-id"), kind: body.Type, text: body.Data.Text}
		for _, a := range body.Data.Alerts {
			m.alerts = append(m.alerts, a.ID)
		}

		h.mu.Lock()
		defer h.mu.Unlock()

		h.received = append(h.received, m)
	}))
	t.Cleanup(h.Close)

	return h
}

// messages returns the messages of a type. A message that arrived twice with the same id, because
// a leader died after its delivery, counts once; repeated is the number of alerts in the others.
func (h *webhookReceiver) messages(kind string) (all []webhookMessage, repeated int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, m := range h.received {
		switch {
		case m.kind != kind:
		case slices.ContainsFunc(all, func(before webhookMessage) bool { return before.id == m.id }):
			repeated += len(m.alerts)
		default:
			all = append(all, m)
		}
	}

	return all, repeated
}

// countByAlert returns how many messages of a type mention each alert.
func (h *webhookReceiver) countByAlert(kind string) map[string]int {
	count := make(map[string]int)
	all, _ := h.messages(kind)
	for _, m := range all {
		for _, id := range m.alerts {
			count[id]++
		}
	}

	return count
}

// simulation is a process with simulated nodes.
type simulation struct {
	g    *testGrid
	args []string
	stop func(syscall.Signal)
}

// simulate runs simulated nodes until the test ends. A share of their backups fails.
func (g *testGrid) simulate(name string, nodes int, role string, failures int) *simulation {
	g.t.Helper()
	var token struct{ Token string }
	g.mustCall(http.MethodPost, "/v1/join-tokens", object{"roles": []string{role}, "uses": nodes, "ttl": "1h"}, &token)
	s := &simulation{
		g: g,
		args: []string{
			"agent",
			"--sim",
			fmt.Sprint(nodes),
			"--name",
			name,
			"--roles",
			role,
			"--slots",
			"50",
			"--join",
			token.Token + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://"),
			"--data-dir",
			filepath.Join(g.t.TempDir(), name),
			"--sim-failures",
			fmt.Sprint(failures),
			"--sim-size",
			"1000",
			"--log-level",
			"error",
		},
	}

	s.start()
	g.eventually("the simulated nodes are online", func() error {
		var list struct{ Total int }
		g.mustCall(http.MethodGet, "/v1/nodes?status=online&limit=1&role="+role, nil, &list)
		if list.Total < nodes {
			return fmt.Errorf("%d nodes are online, want %d", list.Total, nodes)
		}

		return nil
	})

	return s
}

func (s *simulation) start() {
	s.g.t.Helper()
	s.stop = s.g.process(s.args...)
}

// newNotifyingGrid starts a grid that sends messages about alerts after a short delay.
func newNotifyingGrid(t *testing.T, delay time.Duration, args ...string) *testGrid {
	t.Helper()

	g := plannedGrid(t)
	g.variables = []string{
		"BCM_NOTIFICATIONS_DELAY=" + delay.String(),
		"BCM_NOTIFICATIONS_INTERVAL=2s",
		"BCM_NOTIFICATIONS_CHECK_EVERY=500ms",
		"BCM_NOTIFICATIONS_RETRY_WITHIN=1s",
	}

	g.startForTest(args...)

	return g
}

// awaitTotal waits until a list has a number of items. The path must have a query.
func (g *testGrid) awaitTotal(path string, want int) {
	g.t.Helper()

	g.eventually(path, func() error {
		var list struct{ Total int }
		g.mustCall(http.MethodGet, path+"&limit=1", nil, &list)
		if list.Total != want {
			return fmt.Errorf("got %d items, want %d", list.Total, want)
		}

		return nil
	})
}

// forEach calls do for the numbers from begin to end-1, several at a time.
func (g *testGrid) forEach(begin, end int, do func(i int) error) {
	g.t.Helper()
	var group errgroup.Group
	group.SetLimit(8)

	for i := begin; i < end; i++ {
		group.Go(func() error { return do(i) })
	}

	check(g.t, group.Wait())
}

// While three leaders are killed, the backups of many tasks fail. Each alert arrives in one
// message, and once more when its problem is solved. No message is sent about problems that are
// solved before their first message.
func TestAlertsWhileLeadersAreKilled(t *testing.T) {
	t.Parallel() // mostly waits

	tasks := testenv.Size(40, 1000)
	first, brief := tasks*2/5, tasks/20
	g := newNotifyingGrid(t, time.Second, "--demo=false", "--backup-managers", "0", "--storages", "0")
	g.simulate("storage", 2, "backup-storage", 0)
	g.simulate("backup", 4, "backup-manager", 1)
	h := newWebhookReceiver(t)
	g.mustCall(http.MethodPost, "/v1/receivers",
		object{"name": "ops", "type": "webhook", "url": h.URL, "alerts": []string{"backup_failed"}}, nil)
	name := func(i int) string { return fmt.Sprintf("task-%d", i) }

	fail := func(begin, end int) {
		t.Helper()
		g.forEach(begin, end, func(i int) error { return g.backUpNew(name(i)) })
	}

	solve := func(begin, end int) {
		t.Helper()
		g.forEach(begin, end, func(i int) error {
			return g.call(http.MethodPatch, "/v1/tasks/"+name(i), object{"enabled": false}, nil)
		})
	}

	fail(0, first)
	g.failover()
	h.await(g, "alert", first)
	g.failover() // perhaps before the delivery is recorded

	// The receiver pauses, so that some problems end before their first message on any machine.
	g.mustCall(http.MethodPatch, "/v1/receivers/ops", object{"enabled": false}, nil)
	fail(first, tasks)
	g.awaitTotal("/v1/backups?status=failed", tasks)
	solve(tasks-brief, tasks)
	g.mustCall(http.MethodPatch, "/v1/receivers/ops", object{"enabled": true}, nil)

	g.failover()
	h.await(g, "alert", tasks-brief)
	solve(0, tasks-brief)
	h.await(g, "resolved", tasks-brief)

	for _, kind := range []string{"alert", "resolved"} {
		all, repeated := h.messages(kind)
		t.Logf("%s: %d alerts in %d messages; %d alerts arrived again with the id of an earlier message",
			kind, len(h.countByAlert(kind)), len(all), repeated)

		for id, n := range h.countByAlert(kind) {
			if n != 1 {
				t.Errorf("%s: %d messages mention %s", kind, n, id)
			}
		}
	}
}

// backUpNew creates a client and a task of the same name, and starts a backup.
func (g *testGrid) backUpNew(name string) error {
	err := g.call(http.MethodPost, "/v1/clients", object{"name": name}, nil)
	if err == nil {
		err = g.call(http.MethodPost, "/v1/tasks",
			object{"name": name, "client": name, "source": object{"paths": []string{"/srv/" + name}}}, nil)
	}
	if err == nil {
		err = g.call(http.MethodPost, "/v1/backups", object{"task": name}, nil)
	}

	return err
}

// The death of a storage with the data of many clients causes one message, and its return
// another one.
func TestStorageOfManyClientsDies(t *testing.T) {
	t.Parallel() // mostly waits

	clients := testenv.Size(20, 100)
	const delay = 8 * time.Second // outlasts the alerts about elections on a busy machine
	g := newNotifyingGrid(t, delay, "--demo=false", "--backup-managers", "0", "--storages", "0")
	storage := g.simulate("storage", 1, "backup-storage", 0)
	g.simulate("backup", 2, "backup-manager", 0)
	g.forEach(0, clients, func(i int) error { return g.backUpNew(fmt.Sprintf("web-%03d", i)) })
	g.awaitTotal("/v1/backups?status=succeeded&status=warning", clients)
	g.mustRun("alert", "silence", "no_state_copies", "cluster") // simulated storages take no copy of the state
	h := newWebhookReceiver(t)
	g.mustCall(http.MethodPost, "/v1/receivers", object{"name": "ops", "type": "webhook", "url": h.URL}, nil)
	storage.stop(syscall.SIGKILL)
	h.await(g, "alert", 1)
	storage.start()
	h.await(g, "resolved", 1)

	for _, kind := range []string{"alert", "resolved"} {
		all, _ := h.messages(kind)
		if len(all) != 1 || !strings.Contains(all[0].text, "storage-0001") {
			t.Errorf("messages of type %s: %+v", kind, all)
		}
	}
}

// await waits until messages of a type have mentioned a number of alerts.
func (h *webhookReceiver) await(g *testGrid, kind string, alerts int) {
	g.t.Helper()
	g.eventually("messages of type "+kind, func() error {
		if n := len(h.countByAlert(kind)); n != alerts {
			return fmt.Errorf("%d alerts arrived, want %d", n, alerts)
		}
		return nil
	})
}
