package fsm

import (
	"cmp"
	"path"
	"slices"
)

// claim says how sure it is that a folder belongs to a task, from the least to the most.
type claim int

const (
	noClaim       claim = iota
	mayDeployTo         // its link may lead there after its next deployment
	linksToFolder       // its link has led there
	ownsFolder          // it names the folder, or has deployments there, and the nearer link
)

// OwnerOfTarget returns the id of another client whose files a link of a backup may have reached, or "". isCertain is
// false if only a link of that client speaks for it, which may be the wrong one of the two.
func (t *Tables) OwnerOfTarget(b *Backup, link ResolvedPath) (client string, isCertain bool) {
	n, _ := t.Nodes.Get(b.Node)
	client, theirs := t.claimOn(b.Client, cmp.Or(n, &Node{}), link)
	if theirs < linksToFolder {
		return "", false
	}

	return client, theirs == ownsFolder
}

// reaches reports whether a link's target overlaps a folder. A folder that also contains the link, such as the whole
// host, doesn't count.
func (r ResolvedPath) reaches(folder string) bool {
	surroundsBoth := folder != r.Target && isWithin(r.Path, folder) && isWithin(r.Target, folder)
	return overlap(r.Target, folder) && !surroundsBoth
}

// claimOn returns the strongest claim that another client has on the target of a link.
func (t *Tables) claimOn(client string, n *Node, link ResolvedPath) (other string, strongest claim) {
	own := t.surroundingsOf(client, n)

	for task := range t.tasksOutside(scopeOf(client)) {
		if !t.mayReadFilesOf(n, task) {
			continue
		}

		if found := claimOf(task, link, own); found > strongest {
			other, strongest = task.Client, found
		}
	}

	return other, strongest
}

// mayShareDeployments reports whether another client may have deployments beside that of a link, although no link of it
// has shown that. It names a folder among them, or one nearby from which a link may lead there.
func (t *Tables) mayShareDeployments(client string, n *Node, link ResolvedPath) bool {
	deployments := path.Dir(link.deployment())
	nearby := commonFolder(link.Path, deployments)
	if nearby == "/" {
		nearby = path.Dir(link.Path)
	}

	areApart := !link.looksLikeOwnerOf(deployments)
	for task := range t.tasksOutside(scopeOf(client)) {
		isUnread := len(task.Resolved)+len(task.Escapes) == 0
		mayHaveUnseenLink := isUnread || areApart
		mayLeadThere := func(folder string) bool {
			isAmongDeployments := isWithin(folder, deployments)
			mayLinkFromNearby := mayHaveUnseenLink && isWithin(folder, nearby)

			return isAmongDeployments || mayLinkFromNearby
		}

		mayBeHere := t.mayReadFilesOf(n, task) && !t.isBoundElsewhere(task, n)
		if mayBeHere && slices.ContainsFunc(foldersNamedBy(task), mayLeadThere) {
			return !link.hasOwnNameIn(deployments, t.surroundingsOf(client, n).links.Of(link.Path), nil)
		}
	}

	return false
}

// claimOf returns the claim of a task on the target of another client's link.
func claimOf(task *Task, link ResolvedPath, own surroundings) claim {
	all := slices.Concat(task.Resolved, task.Escapes)
	nearer := slices.DeleteFunc(slices.Clone(task.Resolved), func(theirs ResolvedPath) bool {
		return isWithin(link.Path, commonFolder(theirs.Path, theirs.Target))
	})

	switch {
	case slices.ContainsFunc(append(foldersNamedBy(task), nearer.targets()...), link.reaches):
		return ownsFolder
	case own.givenOnly().mayBeDeployedBy(nearer, link):
		return ownsFolder
	case slices.ContainsFunc(all.targets(), link.reaches):
		return linksToFolder
	case own.mayBeDeployedBy(all, link):
		return mayDeployTo
	}

	return noClaim
}

// surroundings tell the deployments of a client from those of its neighbours.
type surroundings struct {
	links   ResolvedPaths // the trusted ones
	folders []string      // its paths, and where they have led
	given   []string      // those that a person has named, or has accepted against another claim
}

// givenOnly leaves out where links have led unasked. A wrong link must not vouch for itself.
func (own surroundings) givenOnly() surroundings {
	return surroundings{links: own.links, folders: own.given}
}

func (t *Tables) surroundingsOf(client string, n *Node) (own surroundings) {
	doubted := t.doubtedLinks(client)

	for task := range t.Tasks.By("client", client) {
		if t.mayReadFilesOf(n, task) && !t.isBoundElsewhere(task, n) {
			trusted := task.Resolved.Without(doubted)
			own.links = append(own.links, trusted...)
			own.folders = slices.Concat(own.folders, foldersNamedBy(task), trusted.targets())
			own.given = slices.Concat(own.given, foldersNamedBy(task), task.SharedLinks.targets())
		}
	}

	return own
}

// mayBeDeployedBy reports whether the links of another client's task may lead to a target next. That holds for all
// within their reach, unless something shows that the target is this client's.
func (own surroundings) mayBeDeployedBy(theirLinks ResolvedPaths, link ResolvedPath) bool {
	return slices.ContainsFunc(theirLinks, func(theirs ResolvedPath) bool {
		shared := commonFolder(link.Target, theirs.Target)
		isOutOfReach := theirs.Path == theirs.Target || shared == "/" || !isWithin(shared, theirs.reach())
		areOfTwoUsers := link.Owner != theirs.Owner && min(link.Owner, theirs.Owner) > 0
		if isOutOfReach || areOfTwoUsers {
			return false
		}

		isNearer := func(folder string) bool {
			both := commonFolder(link.Target, folder)
			name := link.nameIn(both)
			hasTheirName := name != nil && both != folder && slices.Contains(wordsOf(theirs.Path), name[0])

			return len(both) > len(shared) && !hasTheirName
		}
		isLink := link.Path != link.Target
		isSameLink := isLink && link.location().Path == theirs.location().Path // such as /srv to /data/srv
		hasOwnName := isLink && link.hasOwnNameIn(shared, own.links.Of(link.Path), theirLinks)

		return !hasOwnName && !isSameLink && !slices.ContainsFunc(own.folders, isNearer)
	})
}
