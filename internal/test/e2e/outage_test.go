package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
)

// toldWithin is the promised time from an outage to its message.
const toldWithin = 3 * time.Minute

// patientRaft keeps a busy machine from causing elections.
var patientRaft = []string{"BCM_RAFT_HEARTBEAT=2s", "BCM_RAFT_ELECTION=2s", "BCM_RAFT_LEADER_LEASE=2s"}

// outageEnv is a grid with the default timing. Its only storage, its only backup manager, the agent
// of a client and the leader of its three managers run on a far host.
type outageEnv struct {
	*testGrid
	far       farHost
	first     *process // the manager that answers the test
	hook      *webhookReceiver
	args      map[string][]string // of the far nodes, by name
	processes map[string]*process
}

func newOutageEnv(t *testing.T) *outageEnv {
	g := plannedGrid(t)
	g.monitor = newMonitor(t)
	g.variables = patientRaft
	o := &outageEnv{testGrid: g, far: newFarHost(t, g.monitor), processes: make(map[string]*process)}
	o.startFirst()

	join := func(role, name, host string) []string {
		return []string{
			"--join", g.token(1, role) + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://"),
			"--name", name, "--advertise-host", host, "--data-dir", filepath.Join(t.TempDir(), name),
		}
	}

	manager := func(name, host string) []string {
		return append([]string{"manager", "--stable-for", "1s"}, join("cluster-manager", name, host)...)
	}
	agent := func(role, name string) []string {
		return append([]string{"agent", "--roles", role}, join(role, name, farAddress)...)
	}

	enrolled := agentFlags(t, g.mustRun("client", "enroll", "web", "--path", "/etc/hostname", "--json"))
	o.args = map[string][]string{
		"vault":  agent("backup-storage", "vault"),
		"worker": agent("backup-manager", "worker"),
		"chief":  manager("chief", farAddress),
		"web":    append([]string{"agent", "--data-dir", t.TempDir()}, enrolled...),
	}

	g.process(append(manager("spare", nearAddress), "--listen-api=:0", "--listen-member=:0", "--listen-gossip=:0")...)
	o.startAll()
	g.setPassphrase()
	g.waitFor(g.backup("web"), "succeeded")
	g.eventually("there is no alert", o.noAlerts)
	g.eventually("the first rehearsal has passed", o.hasRehearsed)

	o.hook = newWebhookReceiver(t)
	g.mustCall(http.MethodPost, "/v1/receivers", object{"name": "ops", "type": "webhook", "url": o.hook.URL}, nil)
	g.mustRun("operator", "raft", "transfer-leadership", "chief")
	g.eventually("there is no alert", o.noAlerts)

	return o
}

// startFirst creates the cluster and logs in. "bcm dev" would only listen on loopback addresses.
func (o *outageEnv) startFirst() {
	dir := filepath.Join(o.t.TempDir(), "first")
	o.first = o.monitor.start(o.t, "first", o.command("manager", "--bootstrap-expect", "3", "--name", "first",
		"--stable-for", "1s", "--advertise-host", nearAddress, "--data-dir", dir))
	password := o.first.await(`password +(\S+) `)

	o.file.Managers = []dev.FileNode{{URL: o.first.await(`(https://[0-9.:]+)`)}}
	o.file.CA = filepath.Join(dir, datadir.IdentityDir, "ca.pem")
	o.http = o.client()

	var session struct{ Token string }
	o.mustCall(http.MethodPost, "/v1/login", object{"name": datadir.FirstAdmin, "password": password}, &session)
	o.file.Admin.Token = session.Token
}

// mustRun runs bcm as the administrator and returns its output. An error fails the test.
func (g *testGrid) mustRun(args ...string) string {
	g.t.Helper()

	out, err := g.run(args...)
	if err != nil {
		g.t.Fatalf("bcm %s: got %v, want success:\n%s", strings.Join(args, " "), err, out)
	}

	return out
}

// startAll starts the far nodes and waits until they are online.
func (o *outageEnv) startAll() {
	for name, args := range o.args {
		o.processes[name] = o.monitor.start(o.t, name, o.far.command(o.command(args...)))
	}

	for name := range o.args {
		o.statusOf(name, "online")
	}
}

// endAll ends the far nodes. The agents go first, so that they can sign off.
func (o *outageEnv) endAll(signal syscall.Signal) {
	for _, name := range []string{"web", "worker", "vault", "chief"} {
		o.processes[name].stop(signal)
	}
}

// noAlerts returns an error if there are alerts other than notices.
func (o *outageEnv) noAlerts() error {
	var list struct {
		Items []struct{ Severity, Text string }
	}
	o.mustCall(http.MethodGet, "/v1/alerts", nil, &list)

	for _, a := range list.Items {
		if a.Severity != "notice" {
			return fmt.Errorf("got the alert %q, want none", a.Text)
		}
	}

	return nil
}

// hasRehearsed returns an error until a recovery was rehearsed. That would fail if its storage went away meanwhile.
func (o *outageEnv) hasRehearsed() error {
	var copies struct{ Rehearsal struct{ OK bool } }
	if o.mustCall(http.MethodGet, "/v1/cluster/state-copies", nil, &copies); !copies.Rehearsal.OK {
		return errors.New("no rehearsal has passed")
	}

	return nil
}

// wantHarms waits for the messages about the far nodes, which went away at some time. The client may sleep.
func (o *outageEnv) wantHarms(since time.Time) {
	o.awaitTexts(since,
		"critical: The only copy for web is on vault",
		"critical: No backups run, because no backup manager is available: worker",
		"critical: One manager fewer may fail: chief",
	)

	if out, _ := o.run("protection", "list"); !strings.Contains(out, "unprotected") { //nolint:errcheck // 3 is right
		o.t.Errorf("got %s, want an unprotected client", out)
	}
}

// awaitTexts waits until the messages contain each text once.
func (o *outageEnv) awaitTexts(since time.Time, texts ...string) {
	check(o.t, poll(o.monitor.ctx, toldWithin-time.Since(since), func(context.Context) error {
		all, _ := o.hook.messages("alert")
		for _, want := range texts {
			if strings.Count(fmt.Sprint(all), want) != 1 {
				return fmt.Errorf("got the messages %+v, want %q once", all, want)
			}
		}

		return nil
	}))

	o.t.Logf("told after %v", time.Since(since).Round(time.Second))
}

// wantSilence waits until any message about an outage is overdue, and checks that none was queued.
func (o *outageEnv) wantSilence(since time.Time) {
	<-time.After(toldWithin - time.Since(since))

	var list struct{ Items []struct{ Subject string } }
	if o.mustCall(http.MethodGet, "/v1/notifications", nil, &list); len(list.Items) > 0 {
		o.t.Errorf("got the messages %v, want none", list.Items)
	}

	check(o.t, o.noAlerts())
}

// reboot is how long the far host takes to start again.
const reboot = 2 * time.Minute

var outages = map[string]func(o *outageEnv, began time.Time){
	"SIGTERM": func(o *outageEnv, began time.Time) {
		o.endAll(syscall.SIGTERM)
		o.wantHarms(began)
	},
	"SIGKILL": func(o *outageEnv, began time.Time) {
		o.endAll(syscall.SIGKILL)
		o.wantHarms(began)
	},
	"SIGSTOP": func(o *outageEnv, began time.Time) {
		defer o.endAll(syscall.SIGKILL)
		for _, p := range o.processes {
			check(o.t, p.cmd.Process.Signal(syscall.SIGSTOP))
		}
		o.wantHarms(began)
	},
	"cut_network": func(o *outageEnv, began time.Time) {
		defer o.endAll(syscall.SIGKILL)
		o.far.unplug(o.t)
		o.wantHarms(began)
	},
	"lost_majority": func(o *outageEnv, began time.Time) {
		o.endAll(syscall.SIGKILL)
		o.first.stop(syscall.SIGKILL)
		o.awaitTexts(began, "critical: spare has seen no majority")
	},
	"maintenance": func(o *outageEnv, began time.Time) {
		for name := range o.args {
			o.mustCall(http.MethodPatch, "/v1/nodes/"+name, object{"mode": "maintenance"}, nil)
		}
		o.endAll(syscall.SIGKILL)
		o.wantSilence(began)
	},
	"upgrade_and_reboot": func(o *outageEnv, _ time.Time) {
		o.endAll(syscall.SIGTERM)
		o.startAll()

		began := time.Now()
		o.endAll(syscall.SIGTERM)
		<-time.After(reboot - time.Since(began))
		check(o.t, o.noAlerts())
		o.startAll()
		o.wantSilence(began)
	},
	"power_cut": func(o *outageEnv, began time.Time) {
		o.endAll(syscall.SIGKILL)
		<-time.After(reboot - time.Since(began))
		o.startAll()
		o.wantSilence(began)
	},
}

// People hear within three minutes of every kind of node that has stopped, however it stopped. They
// hear nothing of planned or short absences.
func TestOutages(t *testing.T) {
	testenv.Long(t, "it waits three minutes for messages")
	t.Parallel()

	var running sync.WaitGroup // all at once, whatever the limit for parallel tests
	defer running.Wait()

	for name, happen := range outages {
		running.Go(func() {
			t.Run(name, func(t *testing.T) {
				if inOwnNetwork(t) {
					o := newOutageEnv(t)
					happen(o, time.Now())
				}
			})
		})
	}
}
