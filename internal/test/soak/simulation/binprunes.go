package simulation

import (
	"errors"
	"fmt"
	"os"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// judgeBinDuringPrunes leaves a backup with data of its own in the bin while two prunes run. It restores the
// backup from each storage, also from the locked bucket, and deletes it again. It needs a grid without faults.
func judgeBinDuringPrunes(s *Simulation, r *choice.Source) error {
	src, storages := s.pickSource(r), s.machines(world.Storage)
	err := s.patch("clients/"+src.client, object{"copies": len(storages), "placement": placement(object{})})

	var made [3]*backup
	for i := 0; i < len(made) && err == nil; i++ {
		if err = errors.Join(src.write(r.Noise, "large", 1_000_000), s.observe(), s.backUpAll()); err == nil {
			made[i], err = s.newestListed(src)
		}
	}

	err = errors.Join(err, os.Remove(src.path("large")), src.addVersion(), s.heal())
	if err == nil {
		err = s.pruneAround(made[0], made[1:])
	}
	if err != nil {
		return Kept.broken("the bin can't be judged: %v", err)
	}

	for _, m := range storages {
		if err := errors.Join(s.emptyJudge(), s.restore(made[0], m.Name)); err != nil {
			return Kept.broken("the undeleted backup %s can't be restored from %s: %v", made[0].ID, m.Name, err)
		}
	}

	return s.deleteBackup(made[0])
}

// pruneAround deletes a backup, and undeletes it after a prune for each of the others, which go for good.
func (s *Simulation) pruneAround(b *backup, others []*backup) error {
	err := s.deleteBackup(b)
	for _, other := range others {
		err = errors.Join(err, s.deleteBackup(other), s.observe())
	}

	for _, other := range others {
		other.emptied = true
		began := time.Now()
		err = errors.Join(err, s.post("bin/empty", object{"backups": []string{other.ID}}))
		s.settle() // a prune is due only after the snapshot is gone
		err = errors.Join(err, s.pass(30*time.Hour))

		prunes, failure := list[shownRun](s, "jobs",
			"kind=prune", "status=succeeded", "repository="+b.Repository, "sort=-created_at")
		if len(prunes) == 0 || prunes[0].FinishedAt.Before(began) {
			return errors.Join(err, failure, fmt.Errorf("no prune has run since %v", began))
		}
	}

	return errors.Join(err, s.judgeUndeletion(s.post("backups/"+b.ID+"/undelete", nil), b))
}
