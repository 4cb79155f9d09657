package health

import (
	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/internal/advice"
)

// checkFolders reports a backup that limited users don't get, because a symlink has led out of the client's folders.
func (a *collector) checkFolders(t *fsm.Task, b *fsm.Backup, task model.Object) {
	isWithheld := len(b.Escapes()) > 0 && b.IsStored()
	if !isWithheld || !a.Sees(b) || !a.View.HasLimitedUsers(t.Client) {
		return
	}

	link, client := b.Escapes()[0], model.ClientName(a.View, t.Client)
	cause := "A symlink leads " + link.Path + " to " + link.Target + ", which is not a folder of client " + client
	if placement.FindOverlap(a.View, t, []string{link.Target}) != nil {
		cause += ", and overlaps a folder of another client"
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.FolderUndeclared,
		impact:   ImpactOther,
		object:   task,
		harm:     "Limited users can't restore the last backup of task " + t.Name,
		cause:    cause,
		nextStep: "Correct the symlink if the files there are not the client's. Otherwise add the folder; " +
			"for a deployment, add the folder that contains its releases",
		command: "bcm client update " + advice.Quote(client) + " --add-folder " + advice.Quote(link.Target),
	})
}
