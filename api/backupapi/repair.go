package backupapi

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/pki"
)

// Repair checks all copies of a repository, and heals them with what any storage still has.
type Repair struct {
	ID string `json:"id"`

	// running; intact: it has seen all backups and copies whole; damaged: losses remain; incomplete: see problems
	Status string `json:"status"`

	// Its present step, or its result, as a clause
	Text string `json:"text"`

	// Ids of the jobs of the present step
	Jobs []string `json:"jobs"`

	StartedAt  time.Time  `json:"started_at"`
	FinishedAt *time.Time `json:"finished_at"`

	// Number of blobs that its jobs have copied
	Fetched int64 `json:"fetched"`

	// The work that it had to skip, and the errors of its jobs
	Problems []string `json:"problems"`

	// The damage that remains, in words; empty if nothing
	Losses string `json:"losses"`

	// Ids of the backups that still lack data, oldest first
	DamagedBackups []string `json:"damaged_backups"`

	// Whether the losses can be given up now
	MayGiveUp bool `json:"may_give_up"`
}

// RepairInput starts a repair.
type RepairInput struct {
	// Id of the last repair, to accept the loss of what it could not heal. Damaged backups stay, but raise no
	// alert any more. It needs the right backups:delete
	GiveUp string `json:"give_up,omitempty"`
}

var repairStepTexts = map[fsm.RepairStep]string{
	fsm.RepairScrub:   "reading all copies",
	fsm.RepairFetch:   "fetching missing data from other copies",
	fsm.RepairVerify:  "verifying the backups",
	fsm.RepairSearch:  "searching all copies, old ones and deleted data too",
	fsm.RepairSalvage: "rebuilding indexes and saving what is left of lost packs",
	fsm.RepairGiveUp:  "giving up the losses",
	fsm.RepairRecheck: "verifying the backups again",
	fsm.RepairCopy:    "updating the secondary copies",
}

// showRepair returns the last repair of a repository, nil if there was none.
func showRepair(v *fsm.View, r *fsm.Repository) *Repair {
	p := r.Repair
	if p == nil {
		return nil
	}

	out := &Repair{
		ID:             p.ID,
		Jobs:           append([]string{}, p.Jobs...),
		StartedAt:      p.StartedAt.Time(),
		FinishedAt:     model.TimeOrNil(p.EndedAt),
		Fetched:        p.Fetched,
		Problems:       append(append([]string{}, p.Skipped...), p.Failures...),
		Losses:         p.Losses,
		DamagedBackups: []string{},
	}

	switch {
	case p.IsRunning():
		out.Status, out.Text = "running", cmp.Or(repairStepTexts[p.Step], "starting")+describeWait(v, p.Jobs)
	case p.Intact:
		out.Status, out.Text = "intact", describeIntact(v, r)+describeMissingCopies(v, r)+describeUnreadDisks(v, r)
	case p.Losses == "":
		out.Status, out.Text = "incomplete", "not everything could be checked"
	default:
		out.Status, out.Text = "damaged", p.Losses+" could not be healed"
		out.MayGiveUp = v.WhyNoGiveUp(r) == ""
		for _, b := range v.LossesOf(r).Backups {
			out.DamagedBackups = append(out.DamagedBackups, b.ID)
		}

		if p.Verified {
			out.Text += ", but all backups outside the bin are intact"
		} else if len(out.DamagedBackups) == 0 && len(p.Skipped) == 0 {
			out.Problems = append(out.Problems, "the list of backups can't be read, so new backups may fail; "+
				"giving up rebuilds it from older lists, and then names the backups that those lack")
		}
	}

	return out
}

// describeWait returns the end of a clause if one of the jobs waits.
func describeWait(v *fsm.View, jobs []string) string {
	for _, id := range jobs {
		j, ok := v.Jobs.Get(id)
		if !ok || !j.Status.Waits() {
			continue
		}
		if w := placement.JobWait(v, j); w.Text != "" {
			return "; waiting because " + w.Text
		}
	}

	return ""
}

// describeUnreadDisks returns the end of a clause if a repair has not read some removable disks.
func describeUnreadDisks(v *fsm.View, r *fsm.Repository) string {
	var names []string
	for _, c := range v.RemovableReplicas(r) {
		if c.Usage.Turn.ReadAt < r.Repair.StartedAt {
			names = append(names, v.NodeName(c.Storage))
		}
	}
	if len(names) == 0 {
		return ""
	}

	return "; removable disks that are away were not read: " + strings.Join(names, ", ")
}

func describeMissingCopies(v *fsm.View, r *fsm.Repository) string {
	complete, wanted := health.CountCompleteCopies(v, r), v.WantedCopies(r.ID)
	if complete >= wanted {
		return ""
	}

	return fmt.Sprintf("; it has only %d of %d complete copies", complete, wanted)
}

func describeIntact(v *fsm.View, r *fsm.Repository) string {
	if len(v.GivenUpBackups(r.ID)) > 0 {
		return "nothing is damaged but the backups that were given up"
	}

	if v.Backups.Count("bin", r.ID) > 0 && !r.Repair.SawBin {
		return "all copies and backups are intact, but those in the bin were not checked and may lack data; " +
			"to check one, undelete it and repair again"
	}

	return "all copies and backups are intact"
}

func repairRepository(c *rest.Call, in *RepairInput) (Repository, error) {
	r, err := rest.FindVisible(c, c.View.Repositories, "repository")
	if err != nil {
		return Repository{}, err
	}

	cmd := &command.RepairRepository{Repository: c.View.WholeRepository(r.ID), ID: pki.NewID(), GiveUp: in.GiveUp}
	if r, err = rest.ApplyAndGet(c, cmd, "repository", repositoryTable); err != nil {
		return Repository{}, err
	}

	return ShowRepository(c, r), nil
}
