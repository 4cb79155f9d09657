package simulation

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// damage is data of a client that a fault has taken from a storage.
type damage struct {
	client  string
	storage *world.Machine
	blob    world.Blob // without a name if the whole storage was hit
	intact  []byte     // the blob's content before
	unique  bool       // no other storage had the data
	silent  bool       // the blob is still listed, and a backup need not read it
	hidden  bool       // nothing has met it yet
	logged  int        // how often the storage's log had named the blob before
}

// mentions counts the lines of the storage's log that name the blob.
func (d *damage) mentions() (n int) {
	log, _ := os.ReadFile(d.storage.Log) // a process that has run has one
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, d.blob.Namespace) && strings.Contains(line, d.blob.Name) {
			n++
		}
	}

	return n
}

func (s *Simulation) isDamaged(client string) bool {
	return slices.ContainsFunc(s.damage, func(d *damage) bool { return d.client == client })
}

func (s *Simulation) hiddenDamage(client string) []*damage {
	return slices.DeleteFunc(slices.Clone(s.damage), func(d *damage) bool { return d.client != client || !d.hidden })
}

// lose excuses the backups that a fault on a storage has destroyed since an inventory. A backup that lacked
// data before gets no excuse: the grid has lost that by itself. It reports whether a blob had no other copy.
func (s *Simulation) lose(before inventory, m *world.Machine) (unique bool, err error) {
	after, err := s.readStorages(before)
	if err != nil {
		return false, err
	}

	hit := map[string]bool{}
	for b, data := range before.blobs[m.Name] {
		// The cluster can replace all blobs but packs and indexes.
		changed := strings.ContainsAny(b.Name[:1], "pqx") && !bytes.Equal(after.blobs[m.Name][b], data)
		if changed && !after.has(b, data) {
			hit[before.clients[b.Namespace]] = true
		}
	}

	were, are := s.salvageableSnapshots(before), s.salvageableSnapshots(after)
	for _, b := range s.backups {
		concerned := hit[b.source.client] || hit[""] && b.unlisted
		b.exposed = b.exposed || concerned || !b.ended()
		if (concerned || b.exposed && !b.unlisted) && were[b.Snapshot] && !are[b.Snapshot] {
			s.excuse(b)
		}
	}

	return len(hit) > 0, nil
}

func (s *Simulation) excuse(b *backup) {
	s.note("backup %s of %s is destroyed", b.ID, b.Task)
	b.excused, b.destroyed = true, true
}

// excuseNew excuses a backup that has just ended well, if it lacks data whose loss it could not see.
func (s *Simulation) excuseNew(b *backup, snapshot string) error {
	if !b.exposed {
		return nil
	}

	inv, err := s.readInventory()
	if err == nil && !s.salvageableSnapshots(inv)[snapshot] {
		s.excuse(b)
	}

	return err
}

// misleads reports whether a backup that runs now may rely on the damaged data without a fault of its own.
func (d *damage) misleads() bool { return d.unique && d.silent }

// revealDamage notes which damage the grid has met: the storage has logged it, or its data was moved away.
func (s *Simulation) revealDamage() error {
	if len(s.damage) == 0 {
		return nil
	}

	inv, err := s.takeInventory()
	for _, d := range s.damage {
		if err == nil && d.hidden {
			d.hidden = d.mentions() == d.logged && inv.counts(d.storage.Name, d.blob.Namespace)
		}
	}

	return err
}

// scrubDamage does at once what the next regular scrubs would do.
func scrubDamage(s *Simulation, _ *choice.Source) (err error) {
	for _, d := range s.damage {
		// It fails if it finds something, or if the storage no longer has the volume.
		request := object{"storage": d.storage.Name, "full": true}
		job, _ := s.run("jobs", "repositories/"+d.blob.Namespace+"/scrub", request)

		err = errors.Join(err, s.observe()) // for backups that have begun before the scrub
		if job.good() || job.Status == "failed" && len(s.faults) == 0 {
			d.hidden = false
		}
	}

	return err
}
