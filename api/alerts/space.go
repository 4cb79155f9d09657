package alerts

import (
	"fmt"
	"net/http"
	"strings"

	"bcm/api/copies"
	"bcm/api/naming"
	"bcm/bytesize"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/grid"
	"bcm/fsm/placement"
)

// checkOldCopies reports old copies that take space on a storage until a user releases them.
func (a *collector) checkOldCopies(n *grid.Node, node naming.Object, old []copies.OldCopies) {
	var bytes int64
	var reasons []string
	for _, o := range old {
		if o.State == copies.Kept && o.Reason != copies.HasLostData {
			bytes += o.Bytes
			reasons = append(reasons, o.Reason)
		}
	}

	if bytes == 0 {
		return
	}

	a.add(problem{
		severity: notice,
		kind:     "old_copies_kept",
		impact:   Other,
		object:   node,
		harm: fmt.Sprintf("%s keeps %s of repositories that are now on other storages",
			n.Name, bytesize.Format(bytes)),
		cause:    "The data is not deleted automatically, because " + strings.Join(reasons, ", or "),
		nextStep: "Verify these repositories. Only if nothing is damaged, delete the old copies",
		command:  "bcm node reclaim " + shellQuote(n.Name),
	})
}

// describeReclaimableSpace says how much space old copies will free, and when. The result begins
// with ". ", so that it can be appended to a sentence without a full stop.
func (a *collector) describeReclaimableSpace(old []copies.OldCopies) string {
	var text strings.Builder
	for _, o := range old {
		fmt.Fprintf(&text, ". %s of data that has moved away ", bytesize.Format(o.Bytes))

		switch o.State {
		case copies.Scheduled:
			text.WriteString("will be freed by " + a.formatTime(fsm.At(*o.FreedAt)))
		case copies.Waiting:
			text.WriteString("can't be freed yet, because " + o.Reason)
		case copies.Kept:
			if o.Reason == copies.HasLostData {
				text.WriteString("must stay, because " + o.Reason)
				continue
			}

			text.WriteString("can be freed with bcm node reclaim " + shellQuote(o.Storage))
		}
	}

	return text.String()
}

// checkMovedData reports a repository whose data is not where a restored state expects it.
func (a *collector) checkMovedData(r *catalog.Repository, repository naming.Object) {
	if !placement.IsPrimaryEmptied(a.View, r) {
		return
	}

	primary := naming.Node(a.View, r.Storages[0])
	next := "Start the storage that has the data, or let it join again. " +
		"If it is lost, " + a.newRepositoryAdvice(r)
	if storage := placement.MovedTo(a.View, r); storage != "" {
		next = fmt.Sprintf("Keep %s and %s online until the grid has switched over",
			primary, naming.Node(a.View, storage))
	}

	a.add(problem{
		severity: critical,
		kind:     "data_moved",
		impact:   AtRisk,
		object:   repository,
		harm:     "The data of " + joinNames(a.clientsOf(r)) + " can't be backed up or restored",
		cause:    "The cluster's state was restored from before the data moved away from " + primary,
		nextStep: next,
	})
}

// checkQuota reports a repository whose quota is or will soon be used up.
func (a *collector) checkQuota(r *catalog.Repository, repository naming.Object) {
	if r.Quota == 0 || r.Parent != "" {
		return
	}

	used := copies.UsedBytes(a.View, r)
	days := copies.DaysUntilQuotaFull(a.View, r)
	clients := joinNames(a.clientsOf(r))
	p := problem{
		severity: warning,
		kind:     "quota_nearly_full",
		impact:   AtRisk,
		object:   repository,
		cause: fmt.Sprintf("Repository %s uses %s, and its quota is %s",
			r.Name, bytesize.Format(used), bytesize.Format(r.Quota)),
	}

	switch {
	case copies.QuotaFull(a.View, r):
		p.kind = "quota_full"
		p.harm = "New backups of " + clients + " don't fit into the quota"
	case days != nil && *days < fullWarningDays:
		p.harm = fmt.Sprintf("The backups of %s will reach the quota in %s", clients, fsm.Plural(*days, "day"))
	case float64(r.Quota-used) < minFreeShare*float64(r.Quota):
		p.harm = "The backups of " + clients + " will soon reach the quota"
	default:
		return
	}

	a.adviseRaisingQuota(&p, r)
	a.add(p)
}

// blockingQuota returns the repository of a backup that failed because of a quota that still
// applies, otherwise nil.
func (a *collector) blockingQuota(b *catalog.Backup) *catalog.Repository {
	r, ok := a.View.Repositories.Get(b.Repository)
	if !ok || r.Quota == 0 || !a.Sees(r) {
		return nil
	}

	// Agents of all versions use these words.
	if !strings.Contains(b.Error, "no room on the storage") || !strings.Contains(b.Error, "quota") {
		return nil
	}
	if r.UpdatedAt > b.FinishedAt && !copies.QuotaFull(a.View, r) {
		return nil
	}

	return r
}

// adviseRaisingQuota makes a quota of twice the size the next step of a problem.
func (a *collector) adviseRaisingQuota(p *problem, r *catalog.Repository) {
	p.nextStep = "Raise the quota"
	p.command = fmt.Sprintf("bcm repository update %s --quota SIZE", shellQuote(r.Name))
	p.action = &Action{
		Label:  "Raise the quota",
		Method: http.MethodPatch,
		Path:   "/v1/repositories/" + r.ID,
		Body:   map[string]any{"quota": 2 * max(r.Quota, copies.UsedBytes(a.View, r))},
		Right:  string(access.DataWrite),
	}
}
