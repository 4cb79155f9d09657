package taskapi

import (
	"context"
	"errors"
	"path"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// FolderTimeout is how long a node may take to list a folder.
const FolderTimeout = 5 * time.Second

// MaxPath is the maximum length of a path in Linux.
const MaxPath = 4096

// FolderParam returns the query parameter that selects a folder.
func FolderParam() rest.Param {
	return rest.Param{
		Name:    "path",
		Kind:    "string",
		Summary: "Absolute path on the node; default: /",
	}
}

// ListNodeFolder lists a folder of a backup manager. No access list applies: users with the right
// to create tasks can back up any path of a backup manager anyway. Other machines can only be
// listed as clients, whose access lists apply.
func ListNodeFolder(c *rest.Call) (model.Folder, error) {
	n, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
	if err != nil {
		return model.Folder{}, err
	}

	if !n.Has(fsm.RoleBackupManager) {
		return model.Folder{}, fsm.Errorf(fsm.Conflict,
			"node %s is not a backup manager; if it belongs to a client, list the folder of that client instead",
			n.Ref())
	}

	return listFolder(c, n)
}

// clientFolder lists a folder on the backup manager that is the first choice for the client's
// backups.
func clientFolder(c *rest.Call) (model.Folder, error) {
	client, err := rest.FindVisible(c, c.View.Clients, "client")
	if err != nil {
		return model.Folder{}, err
	}

	n := readerOf(c, client)
	if n == nil {
		return model.Folder{}, fsm.Errorf(fsm.Conflict,
			"no backup manager that may read the files of client %s is online", client.Ref())
	}

	return listFolder(c, n)
}

// readerOf returns the online node that is the first choice for a client's backups, or nil.
func readerOf(c *rest.Call, client *fsm.Client) *fsm.Node {
	nodes := placement.New(c.View, c.Now()).BackupManagers(client)
	if runners := placement.RunnersOfTask(c.View, &fsm.Task{Client: client.ID}); runners.IsLimited() {
		nodes = runners.IDs()
	}

	for _, id := range nodes {
		n, ok := c.View.Nodes.Get(id)
		if ok && n.Up() && (n.ID == client.Node || n.WhyUnfit(&client.Placement.Managers) == "") {
			return n
		}
	}

	return nil
}

// listFolder lists the folder in the query parameter path.
func listFolder(c *rest.Call, n *fsm.Node) (model.Folder, error) {
	if c.View.IsBesideManager(n.ID) {
		if err := c.Access.NeedManagersRight(c.User, "list folders on "+n.Name); err != nil {
			return model.Folder{}, err
		}
	}

	at := path.Clean("/" + c.Query.Get("path"))
	switch given := c.Query.Get("path"); {
	case given != "" && given[0] != '/':
		return model.Folder{}, rest.Invalid("path", "%q must begin with /", given)
	case strings.ContainsRune(given, 0) || len(given) > MaxPath:
		return model.Folder{}, rest.Invalid("path", "must have at most %d bytes and no zero byte", MaxPath)
	case !n.Up():
		return model.Folder{}, fsm.Errorf(fsm.Conflict,
			"node %s is %s; its folders can be listed when its agent runs again",
			n.Ref(), n.Status)
	}

	ctx, cancel := context.WithTimeout(c.Context(), FolderTimeout)
	defer cancel()

	l, err := c.Cluster.ListFolder(ctx, n.ID, at)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return model.Folder{}, fsm.Errorf(problem.GatewayTimeout,
			"node %s did not answer within %v; check whether its agent runs", n.Ref(), FolderTimeout)
	case err != nil:
		return model.Folder{}, err
	case l.Missing:
		return model.Folder{}, fsm.Errorf(fsm.NotFound, "%s does not exist on %s", at, n.Ref())
	}

	out := model.Folder{
		Node:        n.Name,
		FolderEntry: model.ShowFolderEntry(l.Self, at),
		Items:       make([]model.FolderEntry, len(l.Entries)),
		Total:       l.Total,
	}

	out.Name = path.Base(at)
	for i, e := range l.Entries {
		out.Items[i] = model.ShowFolderEntry(e, path.Join(at, e.Name))
	}

	return out, nil
}
