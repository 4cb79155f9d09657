package taskapi

import (
	"cmp"
	"slices"

	"bcm/api/backupapi"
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
	if err := checkMachine(c, client, t, t.Source.Paths); err != nil {
		return err
	}

	return backupapi.CheckOverlap(c, placement.FindOverlapOfTask(c.View, nil, t), in.AllowOverlap)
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

	paths := t.Source.Paths
	if slices.Equal(t.Nodes, old.Nodes) {
		paths = placement.NewFolders(paths, old.Source.Paths)
	}

	client, _ := c.View.Clients.Get(t.Client)
	if err := checkMachine(c, client, &t, paths); err != nil {
		return err
	}

	return backupapi.CheckOverlap(c, placement.FindOverlapOfTask(c.View, old, &t), in.AllowOverlap)
}

// checkNewFolders is like checkNewTask for the folders that a change adds to a client.
func checkNewFolders(c *rest.Call, id string, in *ClientChange) error {
	client, ok := c.View.Clients.Get(id)
	if !ok || !c.Sees(client) {
		return nil
	}

	added := placement.NewFolders(fsm.ValueOf(in.Folders), client.Folders)

	return backupapi.CheckOverlap(c, placement.FindOverlapOfClient(c.View, id, added), in.AllowOverlap)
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
