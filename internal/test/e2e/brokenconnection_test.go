package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"bcm/internal/test/testenv"
)

// breakableGrid has five managers, whose connections can be broken. The commands reach all of them.
type breakableGrid struct {
	*routedGrid
	managers []string
	tokens   map[string]string // by user
}

func newBreakableGrid(t *testing.T) *breakableGrid {
	t.Helper()
	routed := newRoutedGrid(t)
	if routed == nil {
		return nil
	}

	const byName = "advertise_host: HOST\n"

	g := &breakableGrid{routed, slices.Concat(routedManagers, []string{"manager-4", "manager-5"}), map[string]string{}}
	g.addHosts(insideNet, g.managers[3:]...)
	g.startManagers(byName)
	g.setUp("https://manager-1:7443", g.ca(), "join: [TOKEN, manager-1]\n")

	for _, m := range g.managers[3:] {
		g.start(m, "manager --join "+g.bcm("token create --quiet --roles cluster-manager")+",manager-1", byName)
	}

	g.retry("desk", "operator raft wait --managers 5")
	for _, user := range []string{"ada", "bob", "cleo", "gone"} {
		g.bcm("user create " + user + " PASSWORD --group Superusers") // all hosts here are the machine of a manager
		g.tokens[user] = g.bcm("token create --api --quiet --name test --user " + user)
	}

	return g
}

// breakConnections replaces the broken connections. Each has two hosts, and the first can't connect to the second.
func (g *breakableGrid) breakConnections(connections ...[2]string) {
	g.t.Helper()
	rules := "flush ruleset\ntable ip grid {\nchain filter { type filter hook forward priority 0\n"
	for _, l := range connections {
		rules += fmt.Sprintf("ip saddr %s ip daddr %s th dport 7440-7460 drop\n", g.address(l[0]), g.address(l[1]))
	}

	if out, err := output(exec.Command("nft", "-f", g.write("rules", rules+"}\n}\n"))); err != nil {
		g.t.Fatalf("nft: %v: %s", err, out)
	}
}

// between returns the connections between two groups of hosts, in both directions.
func between(some, others []string) (connections [][2]string) {
	for _, a := range some {
		for _, b := range others {
			connections = append(connections, [2]string{a, b}, [2]string{b, a})
		}
	}

	return connections
}

// leaderFirst returns the managers, beginning with the leader.
func (g *breakableGrid) leaderFirst() []string {
	g.t.Helper()
	g.retry("desk", "operator raft wait --managers 5")

	var state struct{ Leader string }
	check(g.t, json.Unmarshal([]byte(g.bcm("operator raft list-peers --json")), &state))

	at := slices.Index(g.managers, state.Leader)
	return slices.Concat(g.managers[at:], g.managers[:at])
}

// as runs a command of a user who names some managers, and returns both of its outputs.
func (g *breakableGrid) as(user string, managers []string, line string) (string, error) {
	addresses := strings.Join(managers, ":7443,") + ":7443"
	return g.run("desk", g.line(line+" --addr "+addresses+" --cacert "+g.ca()+" --token "+g.tokens[user])...)
}

// status returns the status with which a manager answers a plain request.
func (g *breakableGrid) status(user, manager, path string) string {
	return g.must("desk", "curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "--cacert", g.ca(),
		"-H", "Authorization: Bearer "+g.tokens[user], "https://"+manager+":7443"+path)
}

func (g *breakableGrid) awaitOutput(managers []string, line, want string) (out string) {
	g.t.Helper()
	check(g.t, g.monitor.poll(func() (err error) {
		out, _ = g.as("ada", managers, line)
		if !strings.Contains(out, want) {
			return fmt.Errorf("%s lacks %q: %s", line, want, out)
		}
		return nil
	}))

	return out
}

func TestManagerThatIsCutOff(t *testing.T) {
	g := newBreakableGrid(t)
	if g == nil {
		return
	}

	backUp := func(file string) {
		check(t, os.WriteFile(g.dir+"/source/"+file, nil, 0o600))
		g.bcm("backup run files --wait")
	}

	backUp("yesterday")
	managers := g.leaderFirst()
	leader, cut := managers[:1], managers[1:2]
	g.breakConnections(between(leader, cut)...)

	out, err := g.as("ada", leader, "user disable gone")
	disabledAt := time.Now()
	if err != nil || !strings.Contains(out, "manager "+cut[0]+" doesn't have this change") {
		t.Errorf("got %q and %v, want a warning about %s", out, err, cut[0])
	}

	for asked := time.Now(); g.status("gone", cut[0], "/v1/backups") != "401"; asked = time.Now() {
		if asked.Sub(disabledAt) > 5*time.Second {
			t.Fatal("the manager still takes the token of a disabled user")
		}
	}

	if out, err := g.as("bob", cut, "client add later"); err != nil {
		t.Errorf("a change through the manager: %v: %s", err, out)
	}

	backUp("today")
	if out, err := g.as("bob", cut, "backup download files --path today -o "+g.dir+"/today.zip"); err != nil {
		t.Errorf("got %q and %v, want today's file", out, err)
	}

	ends := slices.Sorted(slices.Values(managers[:2]))
	for i := range managers {
		alerts := g.awaitOutput(managers[i:i+1], "alert list --json", "broken between "+ends[0]+" and "+ends[1])
		if strings.Contains(alerts, "no_leader") || strings.Contains(alerts, "manager recover") {
			t.Errorf("%s misses the majority: %s", managers[i], alerts)
		}
	}

	// Alone, it serves its old state, and says so.
	g.breakConnections(between(cut, slices.Concat(leader, managers[2:]))...)
	g.awaitOutput(cut, "backup download files --path yesterday -o -", "no leader: this is the state of")
	g.awaitOutput(cut, "client show later", "no leader: this is the state of")

	if got := g.status("gone", cut[0], "/v1/backups"); got != "401" {
		t.Errorf("got status %s for a token that the manager has refused before", got)
	}
	if alerts := g.awaitOutput(cut, "alert list --json", "no_leader"); strings.Contains(alerts, "manager recover") {
		t.Errorf("the manager advises a recovery: %s", alerts)
	}

	out, err = g.as("bob", managers[1:], "client show later")
	if err != nil || strings.Contains(out, "no leader") {
		t.Errorf("with further addresses: got %q and %v, want the cluster's answer", out, err)
	}

	g.restart(cut[0])
	g.breakConnections()
	g.awaitOutput(leader, "audit list --json --action backup.download", "through "+cut[0]+": /yesterday")
}

// retention is the part of a task that the users change, each in another field.
type retention map[string]int

// retentionChange sets a field, or reads all if the field is "".
type retentionChange struct {
	field string
	value int
}

var retentionModel = porcupine.Model{
	Init: func() any { return retention{} },
	Step: func(state, in, out any) (bool, any) {
		was, change := state.(retention), in.(retentionChange)
		if change.field == "" {
			return maps.Equal(was, out.(retention)), was
		}

		next := maps.Clone(was)
		next[change.field] = change.value
		return true, next
	},
	Equal: func(a, b any) bool { return maps.Equal(a.(retention), b.(retention)) },
}

// commandHistory has the commands that were confirmed, and the changes that may have been made.
type commandHistory struct {
	mu    sync.Mutex
	began time.Time
	ops   []porcupine.Operation
}

// run changes or reads the task. It leaves out reads that failed, and those that say that they are old.
func (h *commandHistory) run(
	g *breakableGrid, user string, managers []string, change retentionChange,
) (confirmed bool) {
	line := "task show files --json"
	if change.field != "" {
		line = fmt.Sprintf("task update files --keep-%s %d", change.field, change.value)
	}

	op := porcupine.Operation{Input: change, Call: int64(time.Since(h.began))}
	out, err := g.as(user, managers, line)
	op.Return = int64(time.Since(h.began))

	var task struct{ Retention retention }
	switch {
	case change.field != "" && err != nil:
		op.Return = math.MaxInt64
	case change.field != "":
	case err != nil || strings.Contains(out, "no leader: "):
		return false
	default:
		if err := json.Unmarshal([]byte(out), &task); err != nil {
			g.t.Errorf("%v: %s", err, out)
		}
		op.Output = task.Retention
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	h.ops = append(h.ops, op)

	return err == nil
}

func TestCommandsAreLinearizableOverBrokenConnections(t *testing.T) {
	g := newBreakableGrid(t)
	if g == nil {
		return
	}

	h := &commandHistory{began: time.Now()}
	for round, fault := range []func(m []string) [][2]string{ // m begins with the leader
		func(m []string) [][2]string { return between(m[:1], m[1:2]) },
		func(m []string) [][2]string { return [][2]string{{m[0], m[1]}, {m[2], m[0]}} },
		func(m []string) [][2]string { return between(m[:2], m[2:]) },
		func(m []string) [][2]string { return between(m[:1], m[1:]) },
		func(m []string) [][2]string { return between(m[:3], m[3:]) },
	} {
		managers := g.leaderFirst()
		g.breakConnections(fault(managers)...)

		var users sync.WaitGroup
		for user, field := range map[string]string{"ada": "daily", "bob": "weekly", "cleo": "yearly"} {
			random := rand.New(rand.NewPCG(testenv.FirstSeed(), uint64(round)<<8|uint64(user[0])))
			users.Go(func() {
				for confirmed, step := 0, 1; confirmed < 8 && step < 100; step++ {
					order := slices.Clone(managers)
					random.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })

					var change retentionChange
					if random.IntN(2) == 0 {
						change = retentionChange{field, 100*round + step}
					}
					if h.run(g, user, order, change) {
						confirmed++
					}
				}
			})
		}

		users.Wait()
		g.breakConnections()
	}

	h.run(g, "ada", g.leaderFirst(), retentionChange{})
	if len(h.ops) < 5*3*8 || !porcupine.CheckOperations(retentionModel, h.ops) {
		t.Errorf("these commands are too few, or not linearizable: %v", h.ops)
	}
}
