package taskapi

import (
	"cmp"
	"path"
	"slices"

	"bcm/api/backupapi"
	"bcm/api/rest"
	"bcm/fsm"
)

// checkNewTask refuses the paths of a new task that may be those of another machine or of another client.
func checkNewTask(c *rest.Call, in *TaskInput) error {
	client, ok := c.View.Clients.Find(in.Client)
	if !ok || !c.Sees(client) || !isValid(fsm.Source(in.Source)) {
		return nil // the command refuses it
	}

	t := &fsm.Task{Client: client.ID, Source: fsm.Source(in.Source), Nodes: nodeIDs(c.View, in.Nodes)}
	if err := checkMachine(c, client, t, t.Source.Paths); err != nil {
		return err
	}

	return backupapi.CheckOverlap(c, t, slices.Concat(t.Source.Paths, t.Source.As), in.AllowOverlap)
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

	paths, folders := t.Source.Paths, slices.Concat(t.Source.Paths, t.Source.As)
	if slices.Equal(t.Nodes, old.Nodes) {
		paths = without(paths, old.Source.Paths)
		folders = without(folders, slices.Concat(old.Source.Paths, old.Source.As))
	}

	client, _ := c.View.Clients.Get(t.Client)
	if err := checkMachine(c, client, &t, paths); err != nil {
		return err
	}

	return backupapi.CheckOverlap(c, &t, folders, in.AllowOverlap)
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

	added := without(fsm.ValueOf(in.Folders), client.Folders)
	for _, t := range tasks {
		if err := backupapi.CheckOverlap(c, t, added, in.AllowOverlap); err != nil {
			return err
		}
	}

	return nil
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
