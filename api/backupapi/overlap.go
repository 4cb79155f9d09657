package backupapi

import (
	"fmt"
	"path"
	"slices"

	"bcm/api/model"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// CheckOverlap refuses folders that overlap those of another client, unless a user who sees that client confirms it.
// A change among many is confirmed by its preview, which names the overlap.
func CheckOverlap(c *rest.Call, t *fsm.Task, folders []string, isConfirmed bool) error {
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

// checkPathsWithoutTask is like CheckOverlap for a backup without a task. Folders that the client has need no new
// confirmation.
func checkPathsWithoutTask(c *rest.Call, in *BackupInput) error {
	client, ok := c.View.Clients.Find(in.Client)
	if !ok || !c.Sees(client) || in.Source == nil {
		return nil // the command refuses it, or a task has the paths
	}

	own := slices.Clone(client.Folders)
	for t := range c.View.Tasks.By("client", client.ID) {
		own = append(own, t.Source.Paths...)
	}

	isOwn := func(p string) bool { return fsm.IsWithinAny(path.Clean(p), own) }
	paths := slices.DeleteFunc(slices.Clone(in.Source.Paths), isOwn)

	return CheckOverlap(c, &fsm.Task{Client: client.ID}, paths, in.AllowOverlap)
}
