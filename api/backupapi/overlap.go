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

// CheckOverlap refuses an overlap, unless a user who sees the other client confirms it. It accepts nil.
// A change among many is confirmed by its preview, which names the overlap.
func CheckOverlap(c *rest.Call, o *placement.Overlap, isConfirmed bool) error {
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
		model.ClientName(c.View, o.Client), o.Folder, model.ClientName(c.View, o.Neighbour))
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
	paths := slices.DeleteFunc(slices.Concat(in.Source.Paths, in.Source.As), isOwn)

	return CheckOverlap(c, placement.FindOverlap(c.View, &fsm.Task{Client: client.ID}, paths), in.AllowOverlap)
}
