package taskapi

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
	"bcm/pki"
)

// The routes of clients and tasks also change those of managed SEP sesam servers. They answer when the server has the
// change, and the cluster has read it back.

// editWait is how long a request waits for a server.
const editWait = rest.CallTimeout - 3*time.Second

// findRemote returns the client or task of a server that a request means, or nil. The cluster's own objects win.
// The steps of a file name only those.
func findRemote(c *rest.Call, kind fsm.RemoteKind, ref string) (*fsm.RemoteObject, error) {
	m := model.FindQualified(c.View, kind, ref)
	if m != nil || c.IsStep() {
		return m, nil
	}
	if hiding.Find(c.View, kind.Noun(), ref) != nil {
		return nil, nil
	}

	return model.FindForeign(c.View, kind, ref, c.Sees)
}

// refuseOthers returns an error for the first field of a request that is set, and not among the allowed ones.
func refuseOthers(request any, prefix string, allowed ...string) error {
	data, err := json.Marshal(request)
	fields := rest.RemoteDocument(data)

	for _, name := range fsm.Without(slices.Sorted(maps.Keys(fields)), allowed) {
		if !isEmpty(fields[name]) {
			return rest.Invalid(prefix+name, "has no counterpart on a SEP sesam server; bcm can set only %s there",
				strings.Join(allowed, ", "))
		}
	}

	return err
}

func isEmpty(value any) bool {
	members, isObject := value.(map[string]any)
	for _, inner := range members {
		isObject = isObject && isEmpty(inner)
	}

	return isObject || value == nil
}

// edit makes a change, and returns the object after it. That is nil after a removal.
func edit(c *rest.Call, cmd *command.EditRemote) (m *fsm.RemoteObject, err error) {
	if c.IsStep() {
		return nil, fsm.Errorf(fsm.Invalid, "a %s of a SEP sesam server is changed alone, and without a preview",
			cmd.Kind)
	}
	if cmd.IfIndex, err = c.IfMatch(); err != nil {
		return nil, err
	}

	cmd.ID = pki.NewID()
	result, err := c.Apply(cmd)
	if err != nil {
		return nil, err
	}

	j, server := awaitJob(c, result.ID), model.NodeName(c.View, cmd.Server)
	m, isListed := c.View.RemoteObject(cmd.Server, cmd.Kind, cmd.Name)

	switch {
	case j == nil: // the request is repeated, and has removed the cluster's namesake
		return nil, nil
	case !j.Status.Ended():
		return nil, fsm.Errorf(fsm.OutcomeUnknown, "%s is slow, and the change goes on; see bcm job show %s",
			server, j.ID)
	case j.Status == fsm.Warning && cmd.Do == fsm.RemoveStep:
		return nil, &rest.Kept{Message: j.Error}
	case j.Status != fsm.Succeeded:
		return nil, fsm.Errorf(fsm.Conflict, "the change on %s is not complete: %s",
			server, cmp.Or(j.Error, string(j.Status)))
	case !isListed && cmd.Do != fsm.RemoveStep:
		return nil, fsm.Errorf(fsm.Conflict, "%s has the change, but doesn't list it; see bcm server check %s",
			server, advice.Quote(server))
	}

	return m, nil
}

// awaitJob returns a job when it has ended, or else after [editWait].
func awaitJob(c *rest.Call, id string) *fsm.Job {
	ctx, cancel := context.WithTimeout(c.Context(), editWait)
	defer cancel()

	for {
		j, ok := c.View.Jobs.Get(id)
		if !ok || j.Status.Ended() || c.AwaitChange(ctx) != nil {
			return j
		}
	}
}

func editOf(m *fsm.RemoteObject, do fsm.StepKind) *command.EditRemote {
	return &command.EditRemote{Server: m.Server, Edit: sesamclient.Edit{Do: do, Kind: m.Kind, Name: m.Name}}
}

// removeEither returns the handler that removes a server's client or task, or else the cluster's.
func removeEither(kind fsm.RemoteKind, removeOwn func(*rest.Call) error) func(*rest.Call) error {
	return func(c *rest.Call) error {
		m, err := findRemote(c, kind, c.PathParam(string(kind)))
		if err != nil {
			return err
		}
		if m == nil {
			return removeOwn(c)
		}

		_, err = edit(c, editOf(m, fsm.RemoveStep))
		return err
	}
}

// annotate changes only how the cluster judges an object, which needs no managed server.
func annotate(c *rest.Call, cmd *command.AnnotateRemote) (_ *fsm.RemoteObject, err error) {
	if cmd.IfIndex, err = c.IfMatch(); err != nil {
		return nil, err
	}

	return rest.ApplyAndGet(c, cmd, "object", func(v *fsm.View) table.Table[fsm.RemoteObject] {
		return v.RemoteObjects
	})
}

func onlyOnServers(field string) error {
	return rest.Invalid(field, "is only for the clients and tasks of SEP sesam servers")
}
