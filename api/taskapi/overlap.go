package taskapi

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"bcm/api/model"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// checkNewTask refuses the paths of a new task that may be those of another machine or of another client.
func checkNewTask(c *rest.Call, in *TaskInput) error {
	client, ok := c.View.Clients.Find(in.Client)
	if !ok || !c.Sees(client) || !isValid(fsm.Source(in.Source)) {
		return nil // the command refuses it
	}

	t := &fsm.Task{Client: client.ID, Source: fsm.Source(in.Source), Nodes: nodeIDs(c.View, in.Nodes)}
	if err := checkMachine(c, t, t.Source.Paths); err != nil {
		return err
	}

	return checkOverlap(c, t, slices.Concat(t.Source.Paths, t.Source.As), in.AllowOverlap)
}

// checkChangedTask is like checkNewTask for what a change adds.
func checkChangedTask(c *rest.Call, id string, in *TaskChange) error {
	old, ok := c.View.Tasks.Get(id)
	if !ok || !c.Sees(old) {
		return nil
	}

	t := *old
	fsm.SetIfGiven(&t.Source, (*fsm.Source)(in.Source))
	if !isValid(t.Source) {
		return nil
	}
	if in.Nodes != nil {
		t.Nodes = nodeIDs(c.View, *in.Nodes)
	}

	if err := checkMachine(c, &t, without(t.Source.Paths, old.Source.Paths)); err != nil {
		return err
	}

	folders := slices.Concat(t.Source.Paths, t.Source.As)
	if slices.Equal(t.Nodes, old.Nodes) {
		folders = without(folders, slices.Concat(old.Source.Paths, old.Source.As))
	}

	return checkOverlap(c, &t, folders, in.AllowOverlap)
}

// checkNewFolders is like checkNewTask for the folders that a change adds to a client.
func checkNewFolders(c *rest.Call, id string, in *ClientChange) error {
	client, ok := c.View.Clients.Get(id)
	if !ok || !c.Sees(client) {
		return nil
	}

	tasks := slices.Collect(c.View.Tasks.By("client", id))
	if len(tasks) == 0 {
		tasks = append(tasks, &fsm.Task{Client: id})
	}

	for _, t := range tasks {
		if err := checkOverlap(c, t, without(fsm.ValueOf(in.Folders), client.Folders), in.AllowOverlap); err != nil {
			return err
		}
	}

	return nil
}

// checkOverlap refuses folders that overlap those of another client, unless a user who sees that client confirms it.
// A change among many is confirmed by its preview, which names the overlap.
func checkOverlap(c *rest.Call, t *fsm.Task, folders []string, isConfirmed bool) error {
	o := placement.FindOverlap(c.View, t, folders)

	switch {
	case o == nil:
		return nil
	case !c.Filter().SeesObject(c.View.Clients.Name(), o.Neighbour):
		return fsm.Errorf(fsm.Denied, "%s overlaps a folder of a client that is hidden from you; ask an administrator",
			o.Folder)
	case isConfirmed || c.IsStep():
		return nil
	}

	effect := fmt.Sprintf("give client %s the folder %s, which overlaps a folder of client %s",
		model.ClientName(c.View, t.Client), o.Folder, model.ClientName(c.View, o.Neighbour))
	refusal := fsm.Errorf(fsm.Conflict, "this would %s; to confirm that, set %s", effect, problem.OverlapField)
	refusal.Fields = []fsm.FieldError{{Field: problem.OverlapField, Message: effect}}

	return refusal
}

// isValid checks a copy of a source, because the check cleans the paths.
func isValid(s fsm.Source) bool {
	s.Paths, s.As = slices.Clone(s.Paths), slices.Clone(s.As)
	return s.Check() == nil
}

// nodeIDs resolves the nodes that exist. The command refuses the others.
func nodeIDs(v *fsm.View, refs []string) (ids []string) {
	for _, ref := range refs {
		n, _ := v.Nodes.Find(ref)
		ids = append(ids, cmp.Or(fsm.ValueOf(n).ID, ref))
	}

	slices.Sort(ids)
	return ids
}

func without(all, known []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(p string) bool { return slices.Contains(known, path.Clean(p)) })
}
