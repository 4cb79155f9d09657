package health

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/fsm/table"
	"bcm/internal/bytesize"
)

// checkOldCopies reports old copies that take space on a storage until a user reclaims them.
func (a *collector) checkOldCopies(n *fsm.Node, node model.Object, old []OldCopies) {
	var bytes int64
	var reasons []string
	var givenUp []*fsm.Backup
	for _, o := range old {
		if o.State == OldCopyKept && o.Reason != HasLostData {
			bytes += o.Bytes
			reasons = append(reasons, o.Reason)
			givenUp = append(givenUp, o.givenUp...)
		}
	}

	if bytes == 0 {
		return
	}

	step := "delete the old copies"
	if slices.Contains(reasons, hasDeletedBackups) { // the retention may never let the bin become empty
		step = "run bcm backup empty-bin --client for their clients, and " + step
	}
	if len(givenUp) > 0 { // the retention never deletes those
		step = `delete the given-up backups with "` + fsm.RemovalCommand(givenUp) + `". Then ` + step
	}

	a.add(problem{
		severity: notice,
		kind:     alerttype.OldCopiesKept,
		impact:   ImpactOther,
		object:   node,
		harm: fmt.Sprintf("%s keeps %s of repositories that are now on other storages",
			n.Name, bytesize.Format(bytes)),
		cause:    "The data is not deleted automatically, because " + strings.Join(reasons, ", or "),
		nextStep: "Run bcm storage repository repair for them. Only if all is intact, " + step,
		command:  "bcm storage reclaim " + advice.Quote(n.Name),
	})
}

// describeReclaimableSpace says how much space old copies will free, and when. The result begins
// with ". ", so that it can be appended to a sentence without a full stop.
func (a *collector) describeReclaimableSpace(old []OldCopies) string {
	var text strings.Builder
	for _, o := range old {
		fmt.Fprintf(&text, ". %s of data that has moved away ", bytesize.Format(o.Bytes))

		switch o.State {
		case deletionScheduled:
			text.WriteString("will be freed by " + a.formatTime(table.At(*o.FreedAt)))
		case deletionWaiting:
			text.WriteString("can't be freed yet, because " + o.Reason)
		case OldCopyKept:
			if o.Reason == HasLostData {
				text.WriteString("must stay, because " + o.Reason)
				continue
			}

			text.WriteString("can be freed with bcm storage reclaim " + advice.Quote(o.Storage))
		}
	}

	return text.String()
}

// describeLargestUsers names the clients that take most space on a storage, and those that grow fastest. Like
// describeReclaimableSpace, it begins with ". ".
func (a *collector) describeLargestUsers(n *fsm.Node) string {
	top := func(title, unit string, measure func(u *fsm.RepositoryUsage) int64) string {
		sums := make(map[string]int64) // a storage may have several volumes of a repository
		for u := range a.View.Usages.By("storage", n.ID) {
			sums[a.View.WholeRepository(u.Repository)] += measure(u)
		}

		all := slices.SortedFunc(maps.Keys(sums), func(a, b string) int {
			return cmp.Or(cmp.Compare(sums[b], sums[a]), cmp.Compare(a, b))
		})

		var names []string
		for _, id := range all[:min(len(all), 3)] {
			r, ok := a.View.Repositories.Get(id)
			if ok && sums[id] > 0 && a.Access.May(fsm.DataRead) && a.Sees(r) {
				name := joinNames(a.clientsOf(r))
				if a.View.CountWriters(id) == 0 { // its clients may have a newer repository here
					name = r.Name
				}

				names = append(names, name+" ("+bytesize.Format(sums[id])+unit+")")
			}
		}

		if len(names) == 0 {
			return ""
		}

		return ". " + title + ": " + strings.Join(names, ", ")
	}

	return top("Largest", "", (*fsm.RepositoryUsage).Used) +
		top("Fastest growing", " a day", func(u *fsm.RepositoryUsage) int64 {
			growth, _ := u.GrowthPerDay(table.At(a.Now))
			return int64(growth)
		})
}

// checkMovedData reports a repository whose data is not where a restored state expects it.
func (a *collector) checkMovedData(r *fsm.Repository, repository model.Object) {
	if !placement.IsPrimaryEmptied(a.View, r) {
		return
	}

	harm, wayOut := "The data of %s can't be backed up or restored", a.newRepositoryAdvice(r)
	if whole := a.View.WholeRepository(r.ID); a.isOnlyFormer(whole) {
		backups := slices.DeleteFunc(slices.Collect(a.View.BackupsIn(whole)), func(b *fsm.Backup) bool {
			return !a.Sees(b)
		})
		if len(backups) == 0 {
			return
		}

		harm = "Older backups of %s can't be restored"
		wayOut = fmt.Sprintf(`delete them with "%s"`, fsm.RemovalCommand(backups))
	}

	primary := model.NodeName(a.View, r.Primary())
	next := "Start the storage that has the data, or let it join again. If it is lost, " + wayOut
	if storage := placement.MovedTo(a.View, r); storage != "" {
		next = fmt.Sprintf("Keep %s and %s online until the grid has switched over",
			primary, model.NodeName(a.View, storage))
	}

	a.add(problem{
		severity: critical,
		kind:     alerttype.DataMoved,
		impact:   ImpactAtRisk,
		object:   repository,
		harm:     fmt.Sprintf(harm, joinNames(a.clientsOf(r))),
		cause:    "The cluster's state was restored from before the data moved away from " + primary,
		nextStep: next,
	})
}

// isOnlyFormer reports whether all clients of a repository have got another one for their new backups.
func (a *collector) isOnlyFormer(repository string) bool {
	clients := slices.Collect(a.View.Clients.By("repository", repository))
	writesToIt := func(c *fsm.Client) bool { return c.Repository == repository }

	return len(clients) > 0 && !slices.ContainsFunc(clients, writesToIt)
}

// checkQuota reports a repository whose quota is or will soon be used up.
func (a *collector) checkQuota(r *fsm.Repository, repository model.Object) {
	if r.Quota == 0 || r.Parent != "" {
		return
	}

	used := UsedBytes(a.View, r)
	days := DaysUntilQuotaFull(a.View, r)
	clients := joinNames(a.clientsOf(r))
	p := problem{
		severity: warning,
		kind:     alerttype.QuotaNearlyFull,
		impact:   ImpactAtRisk,
		object:   repository,
		cause: fmt.Sprintf("Repository %s uses %s, and its quota is %s",
			r.Name, bytesize.Format(used), bytesize.Format(r.Quota)),
	}

	switch {
	case quotaFull(a.View, r):
		p.kind = alerttype.QuotaFull
		p.harm = "New backups of " + clients + " don't fit into the quota"
	case days != nil && *days < fullWarningDays:
		p.harm = fmt.Sprintf("The backups of %s will reach the quota in %s", clients, fsm.Plural(*days, "day"))
	case float64(r.Quota-used) < minFreeShare*float64(r.Quota):
		p.harm = "The backups of " + clients + " will soon reach the quota"
	default:
		return
	}

	p.cause += a.describeBin(map[string]int64{r.ID: used})
	if copies := a.View.Copies(r); len(copies) > 0 {
		largest := slices.MaxFunc(copies, func(a, b fsm.Replica) int {
			return cmp.Compare(a.Usage.Used(), b.Usage.Used())
		})
		p.cause += ". Deleted backups count until they are freed; see bcm storage space " +
			advice.Quote(model.NodeName(a.View, largest.Storage))
	}

	a.adviseRaisingQuota(&p, r)
	a.add(p)
}

// blockingQuota returns the repository of a backup that failed because of a quota that still
// applies, otherwise nil.
func (a *collector) blockingQuota(b *fsm.Backup) *fsm.Repository {
	r, ok := a.View.Repositories.Get(b.Repository)
	if !ok || r.Quota == 0 || !a.Sees(r) || b.Why() != fsm.CauseQuota {
		return nil
	}
	if r.UpdatedAt > b.FinishedAt && !quotaFull(a.View, r) {
		return nil
	}

	return r
}

// adviseRaisingQuota makes a quota of twice the size the next step of a problem.
func (a *collector) adviseRaisingQuota(p *problem, r *fsm.Repository) {
	p.cause, p.nextStep = strings.TrimSuffix(p.cause, "; raise the quota"), "Raise the quota"
	p.command = fmt.Sprintf("bcm storage repository update %s --quota SIZE", advice.Quote(r.Name))
	p.action = &Action{
		Label:  "Raise the quota",
		Method: http.MethodPatch,
		Path:   "/v1/repositories/" + r.ID,
		Body:   map[string]any{"quota": 2 * max(r.Quota, UsedBytes(a.View, r))},
		Right:  string(fsm.DataWrite),
	}
}

// checkExtension reports a full storage that keeps getting data, because a new volume elsewhere would be
// less protected. One repository stands for all, since a storage may have thousands.
func (a *collector) checkExtension(n *fsm.Node, node model.Object) {
	if !fsm.IsVolumeFull(n) {
		return
	}

	v, chooser := a.View, placement.New(a.View, a.Now)
	for volume := range v.Repositories.By("storage", n.ID) {
		r, ok := v.Repositories.Get(v.WholeRepository(volume.ID))
		if !ok || !r.IsOpen(volume.ID) || v.Clients.Count("repository", r.ID) == 0 {
			continue
		}

		loss := chooser.WeakerVolume(r)
		if loss == "" {
			continue
		}

		advice := "Add disk space"
		if n.InBucket() {
			advice = "Raise storage.bucket.capacity in its configuration"
		}

		a.add(problem{
			severity: warning,
			kind:     alerttype.VolumeNotAdded,
			impact:   ImpactAtRisk,
			object:   node,
			harm:     fmt.Sprintf("The backups of %s can't move on from %s", joinNames(a.clientsOf(r)), n.Name),
			cause:    fmt.Sprintf("%s is nearly full, but a new volume on other storages would have %s", n.Name, loss),
			nextStep: advice + ", or add a storage that protects as well. " +
				"To accept less protection, add the volume with bcm storage repository extend",
		})

		return
	}
}
