package machine

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// checkNewName returns an error when a command gives an object a name that could be
// mistaken for something else. It is called before an entry is made, never when one is
// applied, so that existing logs and states with such names stay valid.
func checkNewName(cmd fsm.Command) error {
	c, ok := cmd.(namer)
	if !ok {
		return nil
	}

	_, createsGroup := cmd.(*command.CreateGroup)
	_, updatesGroup := cmd.(*command.UpdateGroup)
	name := c.NewName()
	if (createsGroup || updatesGroup) && fsm.IsBuiltInServerGroup(name) {
		return fsm.InvalidField("name",
			"must not be %s: every SEP sesam server has a group of that name, with its own rights",
			name)
	}

	return fsm.CheckUnambiguous(c.NewName())
}

// CheckLookalikeName returns an error if a command gives an object a name that looks like that of
// another object: "Ada" and "ada", or the two ways to store "ü". It is called before an entry gets
// into the log, never when one is applied, so that existing objects with such names stay valid.
func CheckLookalikeName(v *fsm.View, cmd fsm.Command) error {
	switch c := cmd.(type) {
	case *command.CreateUser:
		if servers := sesamsync.ServersReserving(v.Tables, c.Name); len(servers) > 0 {
			return fsm.InvalidField("name", "must not be %s: the SEP sesam server %s has an account of that name, "+
				"which the cluster never changes; choose another name", c.Name, v.NodeName(servers[0]))
		}
		return checkLookalike(v.Users, "user", c.ID, c.Name)
	case *command.CreateGroup:
		return checkLookalike(v.Groups, "group", c.ID, c.Name)
	case *command.UpdateGroup:
		return checkLookalike(v.Groups, "group", c.ID, c.NewName())
	case *command.CreateClient:
		return checkLookalike(v.Clients, "client", c.ID, c.Name)
	case *command.UpdateClient:
		return checkLookalike(v.Clients, "client", c.ID, c.NewName())
	case *command.CreateToken: // may enrol a new client
		return checkLookalike(v.Clients, "client", "", c.NewName())
	case *command.CreateTask:
		return checkLookalike(v.Tasks, "task", c.ID, c.Name)
	case *command.UpdateTask:
		return checkLookalike(v.Tasks, "task", c.ID, c.NewName())
	case *command.CreateSchedule:
		return checkLookalike(v.Schedules, "schedule", c.ID, c.Name)
	case *command.UpdateSchedule:
		return checkLookalike(v.Schedules, "schedule", c.ID, c.NewName())
	}

	return nil
}

// checkLookalike returns an error if a name looks like that of a row with another id. Equal names
// are left to [fsm.CheckNameFree], and a row may keep its name.
func checkLookalike[T any](t table.Table[T], noun, id, name string) error {
	row, ok := t.Get(id)
	if name == "" || ok && t.Label(row) == name {
		return nil
	}

	other, found := fsm.FindLookalike(t, id, name)
	if !found || other == name {
		return nil
	}

	return &fsm.Error{
		Code:    fsm.Conflict,
		Message: noun + " " + other + " exists already, and the name " + name + " looks the same",
		Fields:  []fsm.FieldError{{Field: "name", Message: "looks like " + other}},
	}
}

// namer is a command that gives an object a name.
type namer interface {
	NewName() string // "" when the name stays
}
