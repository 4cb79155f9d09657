package backupapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/health"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/internal/bytesize"
	"bcm/pki"
)

// StorageSpace says where the space of a storage is, by its last reports.
type StorageSpace struct {
	// Name of the storage
	Storage string `json:"storage"`

	Parts []health.SpacePart `json:"parts"`

	// Unfinished steps that free space
	WaitsFor []string `json:"waits_for"`

	// Reasons why space can't be freed at once
	Problems []string `json:"problems"`

	// Reasons why kept backups may need the deleted data of the storage
	Risks []string `json:"risks"`
}

// NodeSpace returns the space of a storage.
func NodeSpace(c *rest.Call) (StorageSpace, error) {
	n, repositories, err := findStorage(c)
	if err != nil {
		return StorageSpace{}, err
	}

	out := StorageSpace{n.Name, health.SpaceParts(c.View, n), []string{}, []string{}, []string{}}
	if !n.Up() {
		out.Problems = append(out.Problems, n.Name+" is not online, so these figures may be outdated")
	}

	if n.Capacity.Files > 0 && n.Capacity.FreeFiles <= fsm.ReservedInodes {
		out.Problems = append(out.Problems, fmt.Sprintf("the file system of %s has only %s left (see df -i); "+
			"delete small files of other programs", n.Name, fsm.Plural(n.Capacity.FreeFiles, "inode")))
	}

	for _, r := range repositories {
		doubt := c.View.Doubt(r)
		if doubt.Refuses() && !c.View.LossesOf(r).IsEmpty() {
			out.addRisk(c.View, r, doubt)
			continue
		}

		wait, problem := freeingState(c.View, r, n.ID)
		if wait != "" {
			out.WaitsFor = append(out.WaitsFor, r.Name+": "+wait)
		}
		if problem != "" {
			out.Problems = append(out.Problems, r.Name+": "+problem)
		}
	}

	out.addVerdicts(c, n)

	return out, nil
}

// addVerdicts says why a storage still has deleted data whose time has passed.
func (s *StorageSpace) addVerdicts(c *rest.Call, n *fsm.Node) {
	for u := range c.View.Usages.By("expiry", n.ID) {
		verdict := c.View.TrashVerdict(&u.CopyUsage, c.View.At)

		for _, r := range rest.Visible(c, c.View.Repositories, []string{c.View.WholeRepository(u.Repository)}) {
			if verdict.Refuses() {
				s.addRisk(c.View, r, verdict)
			} else if verdict.Pending && n.Up() {
				s.WaitsFor = append(s.WaitsFor, r.Name+": "+verdict.String())
			}
		}
	}
}

func (s *StorageSpace) addRisk(v *fsm.View, r *fsm.Repository, refusal fsm.Verdict) {
	risk := fmt.Sprintf("%s: its deleted data stays, because %s%s", r.Name, refusal, v.RepairAdvice(r))
	if !slices.Contains(s.Risks, risk) {
		s.Risks = append(s.Risks, risk)
	}
}

// FreeNodeSpace starts an exclusive prune of each repository on a storage that has no unfinished one.
func FreeNodeSpace(c *rest.Call) (StorageSpace, error) {
	_, repositories, err := findStorage(c)
	if err != nil {
		return StorageSpace{}, err
	}

	var refusals []string
	for _, r := range repositories {
		last := lastPrune(c.View, r)
		if c.View.WhyNotExclusive(r) != "" || last != nil && last.Exclusive && !last.Status.Ended() {
			continue
		}

		// With c.Apply, the second job would count as a repetition of the request.
		job := &command.CreateJob{
			ID:         pki.NewID(),
			Kind:       fsm.PruneJob,
			Repository: r.ID,
			Exclusive:  true,
		}
		_, err := c.ApplyBy(c.Context(), "user:"+c.User.Name, job)
		if fsm.CodeOf(err) == fsm.Denied {
			refusals = append(refusals, r.Name+": you may not prune it")
		} else if err != nil {
			return StorageSpace{}, err
		}
	}

	out, err := NodeSpace(c)
	out.Problems = append(out.Problems, refusals...)

	return out, err
}

// findStorage returns the storage of a request, and the visible repositories that have data there.
func findStorage(c *rest.Call) (*fsm.Node, []*fsm.Repository, error) {
	n, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
	if err != nil {
		return nil, nil, err
	}
	if !n.Has(fsm.RoleStorage) {
		return nil, nil, fsm.Errorf(fsm.Conflict, "%s is not a storage; bcm node list shows the roles", n.Ref())
	}
	if n.IsRemovable() {
		return nil, nil, fsm.Errorf(fsm.Conflict, "%s is a removable disk, which follows the fixed storages; "+
			"bcm storage show has its size", n.Ref())
	}

	var ids []string
	for volume := range c.View.Repositories.By("storage", n.ID) {
		ids = append(ids, c.View.WholeRepository(volume.ID))
	}

	slices.Sort(ids)
	all := rest.Visible(c, c.View.Repositories, slices.Compact(ids))

	return n, slices.DeleteFunc(all, func(r *fsm.Repository) bool { return !r.HasData }), nil
}

// lastPrune returns the newest prune of a repository, nil if there is none.
func lastPrune(v *fsm.View, r *fsm.Repository) (last *fsm.Job) {
	for j := range v.Jobs.By("repository", r.ID) {
		if j.Kind == fsm.PruneJob && !j.Repair && (last == nil || j.CreatedAt > last.CreatedAt) {
			last = j
		}
	}

	return last
}

// freeingState returns the step that the space of a repository on a storage waits for, or what has stopped it.
func freeingState(v *fsm.View, r *fsm.Repository, storage string) (wait, problem string) {
	if why := v.WhyNotExclusive(r); why != "" {
		return "", "it can't be pruned at once, because " + why
	}

	prune := lastPrune(v, r)
	switch {
	case prune == nil:
		return "", ""
	case !prune.Status.Ended():
		return describeJob(v, prune), ""
	case prune.Status == fsm.Failed || prune.Status == fsm.Cancelled:
		return "", describeJob(v, prune)
	}

	problem = describeRest(v, r, prune)
	for _, c := range v.Copies(fsm.AllVolumes(v.Tables, r)...) {
		if c.Storage == storage && !c.IsPrimary() {
			step, failure := trimState(v, c, prune)
			if step+failure+problem == "" && c.Full {
				failure = "the copy still lacks room: " + c.Error + adviseOneCopy(r)
			}

			wait, problem = cmp.Or(wait, step), cmp.Or(failure, problem)
		}
	}

	return wait, problem
}

// describeRest says what a prune has left, "" if nothing.
func describeRest(v *fsm.View, r *fsm.Repository, prune *fsm.Job) string {
	var primaries []string
	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		primaries = append(primaries, v.NodeName(volume.Primary()))
	}

	places := strings.Join(slices.Compact(slices.Sorted(slices.Values(primaries))), " and ")
	switch {
	case prune.Stats.Young > 0:
		return "the last prune has left " + fsm.Plural(int(prune.Stats.Young), "blob") +
			" younger than storage.min_age; repeat this later, or after --give-up on " + places
	case prune.Stats.Unused > 0:
		return bytesize.Format(prune.Stats.Unused) + " are left in partly used packs, whose rewriting needs room on " +
			places + "; unless --give-up makes some, delete more backups or 20 MiB of other files" + adviseOneCopy(r)
	}

	return ""
}

// adviseOneCopy names the last way out for a repository with further volumes, whose copies can't start over.
func adviseOneCopy(r *fsm.Repository) string {
	if len(r.Volumes) == 0 || len(r.Storages) < 2 {
		return ""
	}

	return "; if freeing all its storages doesn't help, run bcm storage repository repair " + advice.Quote(r.Name) +
		", and only if all is " +
		"intact, free them with one copy (bcm client update CLIENT --copies 1), then raise the copies again"
}

// trimState is like freeingState for a secondary copy, which follows a prune with an update, a verification and
// a second update.
func trimState(v *fsm.View, c fsm.Replica, prune *fsm.Job) (wait, problem string) {
	for j := range v.Jobs.By("open", c.Repository) {
		if j.OnPrimary || j.Kind == fsm.CopyJob && j.RequestedNode == c.Storage {
			wait = describeJob(v, j)
		}
	}

	verification, begun := v.Jobs.Get(c.Verification)
	switch {
	case !c.IsAvailable() || !v.PrimaryCopy(c.Volume).IsAvailable():
		return "", "this copy or the primary is not available"
	case c.TriedAt <= prune.FinishedAt && fsm.WhyNoCopy(v.Tables, c.Volume, laterCopy(c, prune)) == "":
		return cmp.Or(wait, "the copy is about to be compared with the primary"), ""
	case c.Failures > 0 && !c.Full:
		return "", "the copy has failed: " + c.Error
	case c.Pruned == 0:
		return "", ""
	case !begun || !verification.Status.Ended():
		return cmp.Or(wait, "a verification must confirm the prune"), ""
	case verification.Status != fsm.Succeeded:
		return "", describeJob(v, verification)
	case !c.MayDeleteNeedless():
		return "", "the copy keeps pruned data, which may heal the primary; run bcm storage repository repair"
	case c.TriedAt <= verification.FinishedAt:
		return cmp.Or(wait, "the copy is about to delete the pruned data"), ""
	}

	return "", ""
}

// laterCopy returns a job like the one that updates a copy after a prune. That of a first volume waits for
// the further volumes, and so may never start while the storage is full.
func laterCopy(c fsm.Replica, prune *fsm.Job) *fsm.Job {
	return &fsm.Job{Meta: prune.Meta, Kind: fsm.CopyJob, RequestedNode: c.Storage}
}

func describeJob(v *fsm.View, j *fsm.Job) string {
	text, why := fmt.Sprintf("%s %s (%s)", j.Kind, j.ID, j.Status), j.Error
	if j.Status.Waits() {
		why = placement.JobWait(v, j).Text
	}
	if why == "" {
		return text
	}

	return text + ": " + why
}
