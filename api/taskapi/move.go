package taskapi

import (
	"cmp"
	"fmt"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// MoveInput moves clients from one SEP sesam server to another. The same request continues unfinished moves.
type MoveInput struct {
	// Id, name or SERVER/NAME of the client
	Client string `json:"client,omitempty"`

	// In place of client: id or name of a server whose clients all move. It is drained
	From string `json:"from,omitempty"`

	// Id or name of the new server. The old one gets back the clients and tasks that it has lost
	To string `json:"to"`

	// Media pools of the new server, by those of the old one. The key * stands for all that the new one lacks
	Pools map[string]string `json:"pools,omitempty"`

	// Answers to obstacles, as a dry run offers them
	Choices []string `json:"choices,omitempty"`

	// Only return the plan
	DryRun bool `json:"dry_run,omitempty"`
}

// MovePlan says what a move does.
type MovePlan struct {
	// Name of the new server
	To string `json:"to"`

	Clients []PlannedMove `json:"clients"`

	// Line to run on each client's host, so that it admits the new server
	HostCommand string `json:"host_command"`

	// Things to know that concern all clients
	Notes []string `json:"notes"`
}

// PlannedMove is the plan for one client.
type PlannedMove struct {
	// Id of the move
	ID string `json:"id"`

	// Name of the client
	Client string `json:"client"`

	// Name of the server whose definition is copied
	From string `json:"from"`

	// The enabled tasks. Each gets a full backup
	Tasks []model.MovedTask `json:"tasks"`

	// Reasons why the client can't move; usually empty
	Blockers []string `json:"blockers"`

	// Choices that would end blockers; usually absent
	Choices []MoveChoice `json:"choices,omitempty"`

	// Accounts that may have more access to the client afterwards
	Gains []string `json:"gains"`

	// Other things that will differ, such as a shorter retention
	Notes []string `json:"notes"`
}

// MoveChoice is an answer to an obstacle of a move.
type MoveChoice struct {
	// Value for the choices of the request
	Name string `json:"name"`

	// Its effect, in words
	Effect string `json:"effect"`
}

func moveMeta(m *fsm.ClientMove) *table.Meta { return &m.Meta }

// MoveNoun defines the moves of clients between SEP sesam servers.
func MoveNoun() rest.Noun[fsm.ClientMove, model.ClientMove] {
	return rest.Noun[fsm.ClientMove, model.ClientMove]{
		Name:        "moves",
		Right:       fsm.DataRead,
		OperationID: "listMoves",
		Summary:     "List the latest move of each client between SEP sesam servers",
		Table:       func(v *fsm.View) table.Table[fsm.ClientMove] { return v.ClientMoves },
		Meta:        moveMeta,
		Show: func(_ *rest.API, v *fsm.View, m *fsm.ClientMove) model.ClientMove {
			return model.ShowClientMove(v, m)
		},
		DefaultSort: "client",
		Filters: []listing.Filter[fsm.ClientMove]{
			rest.ByNode("server", func(m *fsm.ClientMove, key string) bool { return m.Place(key) != nil }),
			listing.Bool("done", "Only finished or only unfinished moves", func(m *fsm.ClientMove) bool {
				return m.Done
			}),
		},
		Orders: []listing.Order[fsm.ClientMove]{
			listing.ByName("client", func(m *fsm.ClientMove) string { return m.Client }),
			listing.ByChange(moveMeta),
		},
		Routes: []rest.Route{
			rest.Post("/v1/moves", fsm.DataWrite, "moveClients",
				"Move clients to another SEP sesam server; also needs backups:run and groups:write",
				rest.HandleJSON(moveClients)),
		},
	}
}

func moveClients(c *rest.Call, in *MoveInput) (MovePlan, error) {
	cmd, err := in.command(c)
	if err = cmp.Or(c.Access.Need(fsm.GroupsWrite, "a move"), err); err != nil { // the plan names accounts and lists
		return MovePlan{}, err
	}
	if err := machine.CheckVersion(c.View, cmd); err != nil {
		return MovePlan{}, err
	}

	plan, err := planMoves(c, cmd.Request)
	if err == nil && !in.DryRun {
		_, err = c.Apply(cmd)
	}

	return plan, err
}

func (in *MoveInput) command(c *rest.Call) (cmd *command.MoveClients, err error) {
	if (in.Client == "") == (in.From == "") {
		return nil, rest.Invalid("client", "name either a client, or in from the server whose clients all move")
	}

	cmd = &command.MoveClients{Request: sesamclient.Request{Pools: in.Pools, Choices: in.Choices}}
	if cmd.To, err = serverID(c, "to", in.To); err != nil {
		return nil, err
	}

	if in.From != "" {
		cmd.From, err = serverID(c, "from", in.From)
	} else {
		cmd.Client, err = movedClient(c, in.Client, cmd.To)
	}

	return cmd, err
}

func serverID(c *rest.Call, field, ref string) (string, error) {
	n, ok := c.View.Nodes.Find(ref)
	if !ok || !c.View.Servers.Has(n.ID) {
		return "", rest.Unknown(field, "SEP sesam server", ref)
	}
	return n.ID, nil
}

// movedClient returns the id of a server's client, which may have been deleted there.
func movedClient(c *rest.Call, ref, target string) (string, error) {
	m, err := model.FindForeign(c.View, fsm.ServerClient, ref, c.Sees)
	for k := range c.View.KeptClients.All() {
		isRefill := k.Name == ref && k.Server == target && (k.Lost || m == nil)
		if isRefill || k.ID == ref || model.NodeName(c.View, k.Server)+"/"+k.Name == ref {
			return k.ID, nil
		}
	}

	namesake, ok := c.View.RemoteObject(target, fsm.ServerClient, ref)
	if ok && err != nil && c.View.MoveOf(target, ref) == nil { // the plan says that its name is in the way
		m, err = model.FindForeign(c.View, fsm.ServerClient, ref, func(row any) bool {
			return row != any(namesake) && c.Sees(row)
		})
	}
	if m != nil || err != nil {
		return fsm.ValueOf(m).ID, err
	}

	return "", fsm.Errorf(fsm.NotFound, "no SEP sesam server has a client %q; only their clients can move", ref)
}

func planMoves(c *rest.Call, r sesamclient.Request) (MovePlan, error) {
	v := c.View
	out := MovePlan{To: model.NodeName(v, r.To), Clients: []PlannedMove{}, Notes: []string{}}
	out.HostCommand = sesamclient.HostCommand(v.Tables, r.To)
	plans, err := sesamclient.PlanMoves(v.Tables, r, table.At(c.Now()))
	if err := cmp.Or(c.Filter().CheckMoves(plans), err); err != nil {
		return out, err
	}

	arriving := 0
	for _, p := range plans {
		one := PlannedMove{
			ID:       p.Move.ID,
			Client:   p.Move.Client,
			From:     model.NodeName(v, p.Move.From),
			Tasks:    model.ShowMovedTasks(p.Move),
			Blockers: model.List(p.Blockers),
			Gains:    model.List(p.Gains()),
			Notes:    model.List(p.Notes),
		}

		for _, choice := range p.Offers {
			one.Choices = append(one.Choices, MoveChoice{choice, sesamclient.Explain(choice)})
		}

		out.Clients = append(out.Clients, one)
		if len(p.Blockers) == 0 && p.Move.From != r.To && !p.Move.Switched {
			arriving++
		}
	}

	if arriving > 0 {
		out.Notes = append(out.Notes,
			fmt.Sprintf("the licence of %s must cover %s", out.To, fsm.Plural(arriving, "more client")),
			"older savesets stay on the old server, and only that one can restore them")
	}

	return out, nil
}
