package agent

import (
	"context"
	"sync"

	"bcm/fsm"
)

// listFolders answers the requests for folders that came with the orders, each once.
func (a *Agent) listFolders(ctx context.Context, running *sync.WaitGroup, requests []fsm.FolderRequest) {
	known := a.seenFolderRequests
	a.seenFolderRequests = make(map[string]bool, len(requests))
	for _, r := range requests {
		a.seenFolderRequests[r.ID] = true
		if !known[r.ID] {
			running.Go(func() { a.listFolder(ctx, r) })
		}
	}
}

func (a *Agent) listFolder(ctx context.Context, r fsm.FolderRequest) {
	answer := fsm.FolderAnswer{Request: r.ID, Manager: r.Manager}
	if a.cfg.ListFolder == nil {
		answer.Listing.Self.Problem = "this node has no role that reads files"
	} else {
		answer.Listing = a.cfg.ListFolder(ctx, r.Path)
	}

	if err := a.cfg.Cluster.AnswerFolder(ctx, a.cfg.Node, answer); err != nil {
		a.log.Warn("folder requested by a manager not delivered", "path", r.Path, "error", err)
	}
}
