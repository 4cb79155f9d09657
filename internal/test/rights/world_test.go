package rights_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/internal/test/sesamgrid"
)

const (
	chief          = "chief" // gives all commands
	passwordPrefix = "Password-"
	formerFormat   = 14
)

// world is a cluster with its servers, and the judge's records.
type world struct {
	*rand.Rand
	seed  uint64
	state *machine.FSM

	mu      sync.Mutex // the history holds it, except while time passes
	index   uint64
	serial  int
	servers []*server
	fault   string

	gifts, permits []gift
	known, ended   map[string]bool   // ids in the cluster: all so far, and the disabled or removed users
	lastNamed      map[string]string // ids in the cluster, by folded name
	unjudged       bool              // before an upgrade

	history  []string
	findings []string
}

// live runs a history in a new cluster of some format.
func live(t *testing.T, seed uint64, format int, history func(*world)) (w *world) {
	synctest.Test(t, func(t *testing.T) {
		w = &world{
			Rand:      rand.New(rand.NewPCG(seed, 0)),
			seed:      seed,
			state:     machine.New(hclog.NewNullLogger()),
			known:     make(map[string]bool),
			ended:     make(map[string]bool),
			lastNamed: make(map[string]string),
		}

		w.initCluster(format)
		var leaders sync.WaitGroup
		t.Cleanup(leaders.Wait)
		leaders.Go(func() {
			for t.Context().Err() == nil {
				w.lead(t.Context())
			}
		})

		w.mu.Lock()
		defer w.mu.Unlock()

		history(w)
		w.rest()
	})

	return w
}

func (w *world) initCluster(format int) {
	check(w.apply("system:init", sesamgrid.InitCommand(chief, format), func() {
		w.give(nil, fact{who: owned(chief), verb: exists})
		w.giveGroups(nil, chief, fsm.SuperusersID)
		for g := range w.state.Now().Groups.All() {
			w.giveRights(g.ID, g.Rights)
		}
	}))

	check(w.apply("plan:members", &command.MarkNode{ID: "m1", From: fsm.Joining, To: fsm.Online}, func() {}))

	for _, name := range clientNames {
		repository := fsm.NewRepository{ID: name, Password: []byte("sealed")}
		check(w.apply("user:"+chief, &command.CreateClient{ID: name, Name: name, Repository: repository}, func() {}))
	}
}

func (w *world) raiseFormat() {
	check(w.apply("plan:version", &command.RaiseVersion{To: fsm.Version}, func() {}))
}

// apply applies a command. If it is accepted, record notes what it gives, and then the grid is judged.
func (w *world) apply(by string, cmd fsm.Command, record func()) error {
	e := must(machine.NewEntry(context.Background(), by, cmd))
	w.index, e.At = w.index+1, table.At(time.Now())
	if _, err := must(w.state.Replay(w.index, e)).At(0); err != nil {
		if fsm.CodeOf(err) == fsm.Internal {
			w.failf("%v", err)
		}
		return err
	}

	record()
	if v := w.state.Now(); max(v.Users.LastIndex(), v.Groups.LastIndex()) == w.index {
		w.judgeGrid(v)
	}

	return nil
}

// run applies a person's command, and reports whether it was accepted.
func (w *world) run(line string, cmd fsm.Command, record func()) bool {
	w.logf("bcm %s", line)
	err := w.apply("user:"+chief, cmd, record)
	if err != nil {
		w.logf("    refused: %v", err)
	}

	return err == nil
}

func (w *world) pass(d time.Duration) {
	w.mu.Unlock()
	defer w.mu.Lock()
	time.Sleep(d)
}

// rest ends the fault, and waits until bcm has read all servers and has nothing left to write.
func (w *world) rest() {
	w.pass(time.Second)
	w.fault = ""
	w.pass(sesamgrid.ReadInterval)

	for start := time.Now(); ; {
		index := w.index
		w.pass(time.Second)
		busy := last(w.servers, w.isBusy)
		if busy == nil && index == w.index {
			break
		}

		if time.Since(start) > 5*time.Minute {
			w.unjudged = false
			w.failf("bcm doesn't come to rest: %+v", fsm.ValueOf(w.stored(cmp.Or(busy, w.servers[0]))).Sync)
			break
		}
	}

	w.logf("(rest)")
	for _, s := range filter(w.servers, w.isManaged) {
		s.oldFacts = s.facts
		w.permits = slices.DeleteFunc(w.permits, func(g gift) bool {
			waits := func(d fsm.Step) bool { return d.Held == fsm.HeldDoubt && d.Object == g.who.owner }
			return g.server == s && w.succeeds(s) && !slices.ContainsFunc(w.stored(s).Sync.Drift, waits)
		})
		w.judgeInStep(s)
	}
}

func (w *world) isBusy(s *server) bool {
	stored := w.stored(s)
	canSucceed := func(failure string) bool { // the others need a person, and say so
		isDeletedGroup := func(d fsm.Step) bool {
			return d.Do == fsm.CreateStep && strings.Contains(failure, "has no group "+d.Name)
		}
		return !strings.Contains(failure, "has dropped a denial") &&
			!slices.ContainsFunc(stored.Sync.Drift, isDeletedGroup)
	}

	retries := stored.Sync.Failures > 0 && slices.ContainsFunc(strings.Split(stored.Sync.Error, "\n"), canSucceed)

	return !stored.Reachable() || stored.Sync.TakingOver || retries || w.state.Now().Jobs.Count("sync", s.name) > 0
}

func (w *world) server(name string) *server {
	return last(w.servers, func(s *server) bool { return s.name == name })
}

func (w *world) stored(s *server) *fsm.SesamServer {
	stored, _ := w.state.Now().Servers.Get(s.name)
	return stored
}

func (w *world) isManaged(s *server) bool { return w.stored(s).Mode == fsm.Managed }

func (w *world) succeeds(s *server) bool { return w.stored(s).Sync.Failures == 0 }

func (w *world) unique(prefix string) string {
	w.serial++
	return fmt.Sprint(prefix, "-", w.serial)
}

func (w *world) logf(format string, args ...any) {
	if w.findings == nil {
		line := strings.NewReplacer(`\"`, "", `"`, "").Replace(fmt.Sprintf(format, args...))
		w.history = append(w.history, time.Now().Format("04:05.000 ")+line)
	}
}

// logChange explains the last request, which has only ids.
func (w *world) logChange(added, removed []fact) {
	for i, f := range slices.Concat(added, removed) {
		sign := "; now "
		if i >= len(added) {
			sign = "; no longer "
		}

		if w.findings == nil {
			w.history[len(w.history)-1] += sign + f.String()
		}
	}
}

func (w *world) failf(format string, args ...any) {
	if !w.unjudged {
		w.findings = append(w.findings, fmt.Sprintf(format, args...))
	}
}

func (w *world) report(t *testing.T) {
	t.Helper()
	if w.findings != nil {
		t.Errorf("%s\nseed %d: %s", "\n"+strings.Join(w.history, "\n"), w.seed, w.findings[0])
	}
}
