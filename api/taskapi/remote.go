package taskapi

import (
	"reflect"
	"slices"

	"bcm/api/hiding"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// isRemote reports whether an id is that of an object of a SEP sesam server.
func isRemote(v *fsm.View, kind fsm.RemoteKind, id string) bool {
	m, ok := v.RemoteObjects.Get(id)
	return ok && m.Kind == kind
}

// explainBareName replaces "not found" by advice if a server has an object with the name in the path. A bare name
// doesn't suffice for a change, because several servers may have it.
func explainBareName(c *rest.Call, kind fsm.RemoteKind, err error) error {
	if err == nil || fsm.CodeOf(err) != fsm.NotFound {
		return err
	}

	ref := c.PathParam(string(kind))
	for _, m := range slices.Collect(sesamsync.RemoteObjectsNamed(c.View.Tables, kind, ref)) {
		if c.Sees(m) && hiding.Find(c.View, string(kind)+"s", ref) == nil {
			return fsm.Errorf(fsm.NotFound, "the cluster has no %s %q; name that of a SEP sesam server "+
				"by its id, or in a command as %s/%[2]s", kind, ref, model.NodeName(c.View, m.Server))
		}
	}

	return err
}

func updateTask(c *rest.Call, in *TaskChange) (Task, error) {
	if id := c.PathParam("task"); isRemote(c.View, fsm.ServerTask, id) {
		return updateRemoteTask(c, id, *in)
	}

	task, err := updateOwnTask(c, in)
	return task, explainBareName(c, fsm.ServerTask, err)
}

func updateClient(c *rest.Call, in *ClientChange) (Client, error) {
	if id := c.PathParam("client"); isRemote(c.View, fsm.ServerClient, id) {
		return updateRemoteClient(c, id, *in)
	}

	client, err := updateOwnClient(c, in)
	return client, explainBareName(c, fsm.ServerClient, err)
}

// annotate applies the only change that an object of a server takes. others is the request without that field.
func annotate(c *rest.Call, cmd *command.AnnotateRemote, field string, others any) (*fsm.RemoteObject, error) {
	if !reflect.ValueOf(others).IsZero() || cmd.MaxAge == nil && cmd.Retired == nil {
		return nil, rest.Invalid(field, "is the only setting that bcm keeps for this object of a SEP sesam server; "+
			"change the others on the server")
	}

	var err error
	if cmd.IfIndex, err = c.IfMatch(); err != nil {
		return nil, err
	}

	return rest.ApplyAndGet(c, cmd, "object", func(v *fsm.View) table.Table[fsm.RemoteObject] {
		return v.RemoteObjects
	})
}

func updateRemoteTask(c *rest.Call, id string, in TaskChange) (Task, error) {
	age, err := optionalDuration("max_age", in.MaxAge)
	if err != nil {
		return Task{}, err
	}

	in.MaxAge = nil
	m, err := annotate(c, &command.AnnotateRemote{ID: id, MaxAge: age}, "max_age", in)
	if err != nil {
		return Task{}, err
	}

	return showTask(c.API, c.View, model.ForeignTask(c.View, m)), nil
}

func updateRemoteClient(c *rest.Call, id string, in ClientChange) (Client, error) {
	cmd := &command.AnnotateRemote{ID: id, Retired: in.Retired}
	in.Retired = nil

	m, err := annotate(c, cmd, "retired", in)
	if err != nil {
		return Client{}, err
	}

	return showClient(c.API, c.View, model.ForeignClient(c.View, m)), nil
}

// tasksByClient returns the filter of tasks by their client, which may be a server's client with its id.
func tasksByClient() listing.Filter[fsm.Task] {
	f := rest.ByClient("client", func(t *fsm.Task, key string) bool {
		server := model.ServerOf(key)
		isThere := server != "" && server == model.ServerOf(t.ID)

		return t.Client == key || isThere && fsm.RemoteObjectID(server, fsm.ServerClient, t.Client) == key
	})

	f.IDs = func(v *fsm.View, ref string) []string {
		if m := model.FindQualified(v, fsm.ServerClient, ref); m != nil {
			return []string{m.ID}
		}
		return model.MatchedIDs(v, v.Clients, ref)
	}

	return f
}
