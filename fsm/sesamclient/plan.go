package sesamclient

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// Request selects clients to move, and their target.
type Request struct {
	Client string            `cbor:"client,omitempty"` // id of a [fsm.RemoteObject] or [fsm.KeptClient]
	From   string            `cbor:"from,omitempty"`   // in place of Client: all of the server with this id
	To     string            `cbor:"to"`               // id
	Pools  map[string]string `cbor:"pools,omitempty"`  // the target's, by those of the source or [OtherPools]

	Choices []Choice `cbor:"choices,omitempty" since:"16"`
}

// OtherPools stands for all media pools that the target lacks.
const OtherPools = "*"

// OwnHost is the reason why the client [fsm.ServerItself] can't move.
const OwnHost = "it is the server's own host"

// Planner plans the moves of one request.
type Planner struct {
	Request
	now     table.Time
	to      *Inventory
	sources map[string]*Inventory
	people  map[*Inventory][]person
	planned map[string]sesamdoc.Object // see [Planner.reserveSchedules]
}

// Plan is the move of one client, before anything is written.
type Plan struct {
	*Planner
	Move     *fsm.ClientMove
	Blockers []string // why it can't move
	Offers   []Choice // that would end blockers
	Notes    []string
	Shorter  bool // the target keeps its backups for a shorter time

	from       *Inventory
	definition fsm.Definition
	kept       fsm.Definition  // the part of the definition that its server no longer has
	earlier    *fsm.ClientMove // the unfinished move that this one replaces; empty if there is none

	awaitedBytes map[string]int64 // the usual sizes of the tasks that have no plausible backup since their last move
}

// PlanMoves returns a plan for each client of a request, by name. The same request continues unfinished moves.
func PlanMoves(t *fsm.Tables, r Request, now table.Time) ([]*Plan, error) {
	target, ok := t.Servers.Get(r.To)
	if !ok {
		return nil, fsm.InvalidField("to", "%s", WhyUnwritable(t, r.To))
	}

	p := &Planner{Request: r, now: now, to: NewInventory(t, target)}
	p.sources, p.people = map[string]*Inventory{r.To: p.to}, make(map[*Inventory][]person)
	if err := cmp.Or(p.checkTarget(), checkChoices(r.Choices)); err != nil {
		return nil, err
	}

	p.planned = make(map[string]sesamdoc.Object)
	for m := range t.ClientMoves.By("open", r.To) {
		if m.Error == "" {
			p.reserveSchedules(m)
		}
	}

	clients, err := p.selectClients()
	var plans []*Plan
	for _, c := range clients {
		one := p.plan(c)
		plans = append(plans, one)
		if len(one.Blockers) == 0 {
			p.reserveSchedules(one.Move)
		}
	}

	return plans, cmp.Or(err, p.checkOldPools(plans))
}

func (p *Planner) checkTarget() error {
	if err := p.to.checkWritable(); err != nil {
		return err
	}
	if n, _ := p.to.t.Nodes.Get(p.To); n.Mode == fsm.Draining {
		return fsm.Errorf(fsm.Conflict, "%s is draining; to give it clients: bcm server mode %s active", n.Ref(),
			advice.Quote(n.Name))
	}

	for _, old := range slices.Sorted(maps.Keys(p.Pools)) {
		if err := p.to.checkPool("pools", p.Pools[old]); err != nil {
			return err
		}
	}

	return nil
}

// checkOldPools refuses a mistyped name, by which backups would go to another pool than intended.
func (p *Planner) checkOldPools(plans []*Plan) error {
	for _, old := range fsm.Without(slices.Sorted(maps.Keys(p.Pools)), []string{OtherPools}) {
		mayHaveIt := func(one *Plan) bool {
			return one.definition.Objects == nil || one.from.find(fsm.ServerPool, old) != nil || one.kept.Objects != nil
		}
		if len(plans) > 0 && !slices.ContainsFunc(plans, mayHaveIt) {
			return plans[0].from.checkPool("pools", old)
		}
	}

	return nil
}

// clientRef names a client on a server.
type clientRef struct{ server, name string }

func (p *Planner) selectClients() (all []clientRef, _ error) {
	t := p.to.t
	listed, _ := t.RemoteObjects.Get(p.Client)
	switch k, isKept := t.KeptClients.Get(p.Client); {
	case isKept:
		all = append(all, clientRef{k.Server, k.Name})
	case fsm.ValueOf(listed).Kind == fsm.ServerClient:
		all = append(all, clientRef{listed.Server, listed.Name})
	case p.From == "":
		return nil, fsm.MissingObject("client", p.Client)
	}

	for _, m := range t.ClientsLeftOn(p.From) {
		k, _ := t.KeptClients.Get(m.ID)
		if p.From != p.To || fsm.ValueOf(k).Lost {
			all = append(all, clientRef{m.Server, m.Name})
		}
	}

	own := p.to.byID[key{fsm.ServerClient, fsm.ServerItself}]
	if p.From == p.To && len(all) > 0 && t.KeptClients.Has(fsm.ValueOf(own).ID) {
		all = append(all, clientRef{p.To, own.Name})
	}

	for m := range t.ClientMoves.By("server", p.From) {
		if m.To.Server == p.To && (m.From == p.From && !m.Done || len(StillRunning(t, m, p.From)) > 0) {
			all = append(all, clientRef{p.To, m.Client})
		}
	}

	for i, c := range all {
		m := t.MoveOf(c.server, c.name)
		if m != nil && t.Servers.Has(m.Owner()) {
			all[i].server = m.Owner()
		}
	}

	slices.SortFunc(all, func(a, b clientRef) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.server, b.server))
	})

	return slices.Compact(all), nil
}

func (p *Planner) plan(c clientRef) *Plan {
	t := p.to.t
	if p.sources[c.server] == nil {
		s, _ := t.Servers.Get(c.server)
		p.sources[c.server] = NewInventory(t, s)
	}

	one := &Plan{Planner: p, from: p.sources[c.server], earlier: &fsm.ClientMove{}}
	old := t.MoveOf(c.server, c.name)
	kept, _ := t.KeptClients.Get(fsm.RemoteObjectID(c.server, fsm.ServerClient, c.name))
	if old != nil && c.server == p.To && old.To.Server == p.To && (old.Switched || old.From != p.To) &&
		(kept == nil || !kept.Lost && (!old.Done || len(StillRunning(t, old, old.From)) > 0)) {
		one.resume(old)
		return one
	}

	one.Move = &fsm.ClientMove{Client: c.name, From: c.server, To: fsm.ClientPlace{Server: p.To}}
	old = withNamesOn(old, c.server)
	one.chooseDefinition(kept, old)
	one.keepTasksStopped(old)
	if client := one.definition.Find(fsm.ServerClient, c.name); client != nil {
		one.takePlaces(client, old)
		one.checkSource(client, old)
		one.copyDefinition(*client)
	} else {
		one.block("%s no longer has it, and bcm has no copy", one.from.name)
	}

	return one
}

// chooseDefinition combines what the source lists with what it has lost. Deleted tasks only return to their server.
func (p *Plan) chooseDefinition(kept *fsm.KeptClient, old *fsm.ClientMove) {
	listed := p.from.find(fsm.ServerClient, p.Move.Client)
	if listed != nil {
		p.definition = p.from.Define(listed)
	}

	givesUp := old != nil && !old.Switched && old.To.Server != p.To
	if kept == nil || listed != nil && !kept.Lost && (p.from != p.to || givesUp) {
		return
	}

	switch p.kept = kept.Definition; {
	case listed != nil && listed.Remote == kept.Find(fsm.ServerClient, kept.Name).Remote:
		isKept := func(task string) bool { return kept.Find(fsm.ServerTask, task) != nil }
		p.definition = p.definition.WithoutTasks(isKept).WithTasksOf(p.kept)
	case listed == nil || old != nil: // an interrupted refill has created it
		p.definition = p.kept
	default:
		p.block("%s has lost it, and has another client of this name now; remove that one", p.from.name)
	}

	p.note("%s no longer has it or some of its tasks, so bcm uses its copy of %s", p.from.name, minute(kept.UpdatedAt))
}

// keepTasksStopped leaves out removed tasks, and disables those that the last move could not disable on the source.
func (p *Plan) keepTasksStopped(old *fsm.ClientMove) {
	d := p.definition
	p.definition = d.WithoutTasks(func(task string) bool {
		return IsRemoved(p.from.server, task, d.Find(fsm.ServerTask, task).Enabled)
	})

	for i, o := range p.definition.Objects {
		if o.Kind == fsm.ServerTask && fsm.ValueOf(old).Warning != "" && old.Switched && old.Task(o.Name) == nil {
			p.definition.Objects[i].Enabled = o.Enabled && len(d.EventsOf(o.Name)) > 0
		}
	}
}

func minute(at table.Time) string { return at.Time().UTC().Format("2006-01-02 15:04 UTC") }

// takePlaces continues the history of the client.
func (p *Plan) takePlaces(client *fsm.DefinedObject, old *fsm.ClientMove) {
	m := p.Move
	m.ID = fsm.DeriveID("move", m.From, client.Name, client.Remote)
	places := []fsm.ClientPlace{{Server: m.From, Remote: client.Remote}}

	if old != nil {
		m.ID, m.Job = old.ID, old.Job
		places = old.Places()
		p.awaitedBytes = awaitedBytesOf(old)
		if !old.Switched {
			p.earlier = old
		}
	}

	m.Choices = table.SortedSet(slices.Clone(p.Choices))
	if p.earlier.To.Server == p.To {
		m.Choices = table.SortedSet(slices.Concat(p.Choices, p.earlier.Choices))
	}

	m.Pools = p.Pools
	if len(m.Pools) == 0 && p.earlier.To.Server == p.To {
		m.Pools = p.earlier.Pools
	}

	for _, place := range places {
		if place.Server != m.From && place.Server == p.earlier.To.Server {
			place.Stopped = nil // the earlier move may have enabled them again
		}

		place.Errors = nil
		if place.Server == p.To {
			m.To = place
		} else {
			m.Former = append(m.Former, place)
		}
	}

	if p.usesPresentClient() {
		m.To.Remote = p.to.find(fsm.ServerClient, m.Client).Remote
	}
}

func (p *Plan) checkSource(client *fsm.DefinedObject, old *fsm.ClientMove) {
	t, source := p.to.t, p.from.server
	p.Move.Rescue = p.from == p.to || !source.Reachable() || p.kept.Objects != nil
	if !p.givesUp() {
		p.checkObstacles()
	}

	switch why := WhyUnwritable(t, source.ID); {
	case p.givesUp() && old == nil:
		p.block("it is on %s already", p.to.name)
	case p.givesUp():
		p.note("the move is given up; a client that it has created stays as retired, and may count for that licence")
	case p.from == p.to:
		p.noteLostLogins()
	case client.Remote == fsm.ServerItself:
		p.block(OwnHost)
	case source.RefusesLogin() && !t.ReplaysBefore(16):
		p.blockUnless(OldServerRuns, "%s runs, but refuses the login, so bcm can't stop its tasks; "+
			"enter its password with bcm server update %s --password", p.from.name, advice.Quote(p.from.name))
	case !source.Reachable():
		n, _ := t.Nodes.Get(source.ID)
		p.note("%s, so bcm uses its copy of %s; the old tasks stop when it is back and managed",
			why, minute(n.LastSeen))
	case why != "" && p.from.find(client.Kind, client.Name) != nil:
		p.block("%s", why)
	}

	if p.definition.Zone != p.to.zone && len(p.definition.Of(fsm.ServerSchedule)) > 0 {
		p.note("the schedules keep their times of day, but in the zone %s instead of %s",
			cmp.Or(p.to.zone, "of "+p.to.name), cmp.Or(p.definition.Zone, "of "+p.from.name))
	}
	if source.PassThrough && !p.to.server.PassThrough {
		p.note("%s has no pass-through, so the client can't reach it through the cluster", p.to.name)
	}
	if source.MissingCapabilities[fsm.CanCommandEvents] != "" {
		p.note("the command events of %s can't be read, and none is copied", p.from.name)
	}

	for _, event := range p.definition.Of(fsm.ServerCommandEvent) {
		p.note("the command event %s is not copied", event.Name)
	}
}

// noteLostLogins names the groups of a directory that a refilled server has had as its own.
func (p *Plan) noteLostLogins() {
	var lost []string
	for l := range p.to.t.Pairings.By("server", p.To) {
		isOwn := l.Kind == fsm.ServerExternal && l.Object == ""
		if isOwn && p.to.find(l.Kind, l.Seen.Name) == nil {
			lost = append(lost, l.Seen.Name)
		}
	}

	if len(lost) > 0 {
		p.note("%s no longer has its own external groups (%s), so their members can't log in; "+
			"create them there again, with the directory's credential",
			p.to.name, strings.Join(table.SortedSet(lost), "; "))
	}
}

// givesUp reports whether the client stays where it is, so that nothing is copied.
func (p *Plan) givesUp() bool { return p.from == p.to && p.kept.Objects == nil }

// Guards returns the objects whose access lists apply to the plan.
func (p *Plan) Guards() []fsm.ObjectRef {
	return append(p.to.t.GuardsOf(p.Move), p.to.t.GuardsOfDefined(p.Move.From, p.definition.Objects)...)
}

func (p *Plan) block(format string, args ...any) { p.Blockers = withText(p.Blockers, format, args...) }
func (p *Plan) note(format string, args ...any)  { p.Notes = withText(p.Notes, format, args...) }

func withText(texts []string, format string, args ...any) []string {
	return append(texts, fsm.Without([]string{fmt.Sprintf(format, args...)}, texts)...)
}
