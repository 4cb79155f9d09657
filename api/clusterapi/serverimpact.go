package clusterapi

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// ServerImpact lists what depends on a SEP sesam server.
type ServerImpact struct {
	// Its clients, without those that have left it
	Clients []DependentClient `json:"clients"`

	// Number of clients that need it for their next backups; its own host and retired clients don't count
	Left int `json:"left"`

	// Number of savesets among its newest results; only this server can restore them
	Savesets int `json:"savesets"`

	// Number of clients that have left it, but whose old tasks are not stopped yet
	Unstopped int `json:"unstopped"`

	// Deleted clients and tasks whose definitions the cluster still has
	Deleted []string `json:"deleted"`
}

// DependentClient is a client of a SEP sesam server.
type DependentClient struct {
	Name string `json:"name"`

	// Number of its tasks, including those that the server has lost
	Tasks int `json:"tasks"`

	// End of its newest good backup
	BackedUpAt *time.Time `json:"backed_up_at"`

	// Whether the server has lost it, or some of its tasks
	Lost bool `json:"lost"`

	// Reasons why it can't move without a choice. They name the new server, unless they hold for all
	Blockers []string `json:"blockers"`
}

// addServer adds the clients of a server, as far as the user may see them.
func (i *Impact) addServer(c *rest.Call, s *fsm.SesamServer) {
	v, out := c.View, &ServerImpact{Clients: []DependentClient{}, Deleted: []string{}}
	in, left := sesamclient.NewInventory(v.Tables, s), v.ClientsLeftOn(s.ID)
	blockers := blockersOnTargets(c, s.ID)

	for m := range model.ObjectsOf(v, s.ID, fsm.ServerClient, fsm.ServerResult) {
		switch status := fsm.Status(m.State); {
		case !c.Sees(m):
		case status == fsm.Succeeded || status == fsm.Warning:
			out.Savesets++
		case m.Kind == fsm.ServerResult:
		case v.Owns(s.ID, m.Name) || slices.Contains(left, m):
			i.Clients = append(i.Clients, m.Name)
			out.Clients = append(out.Clients, dependentClient(c, in, m, blockers[m.Name]))
		case !v.MoveOf(s.ID, m.Name).Done && v.MoveOf(s.ID, m.Name).Switched:
			out.Unstopped++
		}
	}

	for k := range v.KeptClients.By("server", s.ID) {
		for _, o := range k.Objects {
			isGone := o.Kind == fsm.ServerTask || o.Kind == fsm.ServerClient && !v.RemoteObjects.Has(k.ID)
			if isGone && !k.Lost && c.Sees(k) {
				out.Deleted = append(out.Deleted, string(o.Kind)+" "+o.Name)
			}
		}
	}

	slices.Sort(out.Deleted)
	slices.SortFunc(out.Clients, func(a, b DependentClient) int { return cmp.Compare(a.Name, b.Name) })
	out.Left = len(slices.DeleteFunc(left, func(m *fsm.RemoteObject) bool { return !c.Sees(m) }))
	i.Server, i.Clients = out, model.List(table.SortedSet(i.Clients))
}

// maxTargets bounds the servers to which an impact plans a drain.
const maxTargets = 5

// blockersOnTargets returns what the previews of drains to other servers would name, by client.
func blockersOnTargets(c *rest.Call, source string) map[string][]string {
	all := make(map[string][]string)
	if !c.Access.May(fsm.GroupsWrite) { // as for a preview
		return all
	}

	targets := sesamclient.TargetsFor(c.View.Tables, source)
	for _, target := range targets[:min(len(targets), maxTargets)] {
		drain := sesamclient.Request{From: source, To: target}
		plans, _ := sesamclient.PlanMoves(c.View.Tables, drain, table.At(c.Now())) // a refused drain has none

		for i, p := range plans {
			if c.Filter().CheckMoves(plans[i:i+1]) == nil {
				all[p.Move.Client] = append(all[p.Move.Client], p.Blockers...)
			}
		}
	}

	return all
}

func dependentClient(c *rest.Call, in *sesamclient.Inventory, m *fsm.RemoteObject, blockers []string) DependentClient {
	d, out := in.Define(m), DependentClient{Name: m.Name, Blockers: []string{}}
	k, _ := c.View.KeptClients.Get(m.ID)
	if m.IsLost() || fsm.ValueOf(k).Lost {
		d, out.Lost = fsm.ValueOf(k).WithTasksOf(d), true
	}
	if !c.Sees(hiding.Guards(c.View.GuardsOfDefined(m.Server, d.Objects))) {
		return out
	}

	var newest table.Time
	for _, task := range in.TasksOf(m.Name) {
		newest = max(newest, fsm.ValueOf(task.Runs).GoodAt)
	}

	out.Tasks, out.BackedUpAt = len(d.Of(fsm.ServerTask)), model.TimeOrNil(newest)
	for _, obstacle := range in.Obstacles(d) {
		blockers = append(blockers, obstacle.Why)
	}

	out.Blockers = model.List(table.SortedSet(blockers))
	if m.Remote == fsm.ServerItself {
		out.Blockers = []string{sesamclient.OwnHost}
	}

	return out
}
