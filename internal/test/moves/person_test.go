package moves_test

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
	"bcm/internal/test/sesamgrid"
)

// assign is the request to move erp.
func assign(from, to *server) sesamclient.Request {
	r := drain(from, to)
	r.From, r.Client = "", fsm.RemoteObjectID(from.Name, fsm.ServerClient, "erp")
	return r
}

func drain(from, to *server) sesamclient.Request {
	pools := map[string]string{sesamclient.OtherPools: "TAPE-" + to.Name}
	return sesamclient.Request{From: from.Name, To: to.Name, Pools: pools}
}

// request reads the preview, and confirms it.
func (w *world) request(r sesamclient.Request) (notes []string, _ error) {
	if w.a.named("tasks", oracleTask) != nil {
		r.Choices = append(slices.Clone(r.Choices), sesamclient.DropOutsideStarts)
	}

	plans, err := sesamclient.PlanMoves(w.state.Now().Tables, r, table.At(time.Now()))
	if err != nil {
		return nil, err
	}

	for _, p := range plans {
		w.gains, notes = append(w.gains, p.Gains()...), append(notes, p.Notes...)
		w.logf("plan for %s: %v %v %v", p.Move.Client, p.Blockers, p.Gains(), p.Notes)
	}

	w.notes = append(w.notes, notes...)
	return notes, w.try(&command.MoveClients{Request: r})
}

// move gives the command once, and waits.
func (w *world) move(r sesamclient.Request) (notes []string) {
	w.t.Helper()
	notes, err := w.request(r)
	w.accept(err)
	w.rest()

	return notes
}

// status returns an unfinished move if there is one, as the API shows it.
func (w *world) status() (shown model.ClientMove) {
	v := w.state.Now()
	for m := range v.ClientMoves.All() {
		if shown.Status == "" || !m.Done {
			shown = model.ShowClientMove(v, m)
		}
	}

	return shown
}

func (w *world) expectStatus(status, detail string) {
	w.t.Helper()
	m := w.status()
	w.expect(m.Status == status && strings.Contains(m.Detail+m.Advice, detail),
		"the move is %s (%s); want %s (%s)", m.Status, m.Detail, status, detail)
}

// finish repeats the command, and does only what the move asks for.
func (w *world) finish(r sesamclient.Request) {
	w.t.Helper()
	for range 10 {
		w.move(r)
		if w.hasEnded() {
			return
		}

		w.obey(w.servers[r.To])
	}

	w.t.Fatalf("the move doesn't finish: %s", w.status().Detail)
}

func (w *world) hasEnded() bool {
	status := w.status().Status
	return status == sesamclient.Done || status == sesamclient.Moved
}

var (
	adviceToDisable = regexp.MustCompile(`(\w) doesn't let bcm disable tasks; disable (\S+) on the server`)
	adviceToEnable  = regexp.MustCompile(`task (\S+): .*enable it on the server`)
	adviceToCreate  = regexp.MustCompile(`(\w+) (\S+): .*create it there with these entries: (.*)`)
	adviceToInherit = regexp.MustCompile(`give the location (\S+) there these entries: (.*)`)
	adviceToSet     = regexp.MustCompile(`(\w+) (\S+): .*give it these entries there: (.*)`)
)

// obey follows the advice of a move.
func (w *world) obey(target *server) {
	m := w.status()
	w.logf("%s: %s. %s", m.Status, m.Detail, m.Advice)
	if strings.Contains(m.Advice, `run "sm_setup set_client `+target.Name) {
		check(target.SetHostRefusal(m.Client, false))
		return
	}

	for _, found := range adviceToDisable.FindAllStringSubmatch(m.Detail, -1) {
		s := w.servers[found[1]]
		before := s.observe()
		s.set("tasks", found[2], "exec", false)
		if target.diedAt.IsZero() {
			w.judgeWrite(s, before, s.observe())
		}
	}

	if found := adviceToEnable.FindStringSubmatch(m.Detail); found != nil {
		target.set("tasks", found[1], "exec", true)
	}
	if found := adviceToInherit.FindStringSubmatch(m.Detail); found != nil {
		target.setList("locations", found[1], strings.Split(found[2], ", ")...)
	}

	found := adviceToCreate.FindStringSubmatch(m.Detail)
	switch {
	case found == nil:
		found = adviceToSet.FindStringSubmatch(m.Detail)
	case found[1] == "task":
		target.addTask(found[2])
	default:
		target.addLocation(found[2])
	}

	if found != nil {
		target.setList(found[1]+"s", found[2], strings.Split(found[3], ", ")...)
	}

	w.pass(sesamgrid.ReadInterval + time.Second)
	w.rest()
}
