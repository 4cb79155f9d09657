package heartbeat

import (
	"cmp"
	"slices"
	"time"

	"bcm/fsm"
)

// maxFolderRequests bounds how many requests for folders a manager sends at once.
const maxFolderRequests = 100

// folderRequest is a request of this manager that waits for an answer.
type folderRequest struct {
	fsm.FolderRequest
	answer chan fsm.FolderListing
}

// RequestFolder sends a request to a node, through the manager from which the node gets its orders.
// The channel delivers the answer. The caller calls end when it no longer waits.
func (s *State) RequestFolder(r fsm.FolderRequest) (answer <-chan fsm.FolderListing, end func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if len(s.folders) >= maxFolderRequests {
		return nil, nil, fsm.Errorf(fsm.Exhausted, "this manager already waits for %d folders; try again in a moment",
			maxFolderRequests)
	}

	request := folderRequest{r, make(chan fsm.FolderListing, 1)}
	s.folders[r.ID] = request
	s.wakeNodes()
	s.sendSoon()

	return request.answer, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.folders, r.ID)
	}, nil
}

// AnswerFolder delivers the answer of a node to a request of this manager. Answers that nobody
// waits for any more are ignored, and so are those to requests for another node.
func (s *State) AnswerFolder(node string, a fsm.FolderAnswer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r, ok := s.folders[a.Request]
	if ok && r.Node == node {
		delete(s.folders, a.Request)
		r.answer <- a.Listing
	}
}

// FolderRequests returns the requests of all managers to a node, sorted by id.
func (s *State) FolderRequests(node string) (all []fsm.FolderRequest) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, r := range s.folders {
		if r.Node == node {
			all = append(all, r.FolderRequest)
		}
	}

	for _, p := range s.peers {
		if now.Sub(p.ReceivedAt) > requestsValidFor {
			continue
		}

		for _, r := range p.folders {
			if r.Node == node {
				all = append(all, r)
			}
		}
	}

	slices.SortFunc(all, func(a, b fsm.FolderRequest) int { return cmp.Compare(a.ID, b.ID) })
	return all
}
