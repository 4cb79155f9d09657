package simulation

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
)

// removalTime lets a storage in a bucket use its permits, which it does every five minutes. Leaps don't suffice:
// right after one, the storages count as offline, and the cluster withdraws the permits.
const removalTime = 5*time.Minute + 10*time.Second

var (
	errInBucket    = errors.New("they are in its bucket")
	errOnRemovable = errors.New("they are on its removable disk")
)

// judgeSpace waits until no storage has much more data of a client than its backups need.
func judgeSpace(s *Simulation, _ *choice.Source) (err error) {
	const maxDays = 21 // an undeleted backup is spared, returns to the bin, and is then pruned

	for range maxDays {
		err = s.checkSpace()
		if errors.Is(err, errInBucket) {
			time.Sleep(removalTime)
			err = s.checkSpace()
		}

		if errors.Is(err, errOnRemovable) { // only turns free its space
			for _, d := range s.removables {
				err = errors.Join(err, s.giveTurn(d))
			}
		}

		if err == nil || findingOf(err) != nil {
			return err
		}
		if err := s.pass(day); err != nil {
			return err
		}
		if err := s.followAdvice(false); findingOf(err) != nil { // a large trim needs a confirmation
			return err
		}
	}

	return Freed.broken("after %d days, %v", maxDays, err)
}

func (s *Simulation) checkSpace() error {
	inv, err := s.takeInventory()
	if err != nil {
		return err
	}

	// An older state brings back backups that were deleted.
	remains := func(b *backup) bool { return !b.deleted || b.now.good() || b.stranded }

	needed, seen := map[string]int{}, map[content]bool{}
	for _, b := range s.goodOnce(remains) {
		for _, version := range b.versions {
			for _, f := range version {
				if !seen[f.content] {
					needed[b.source.client] += f.size
				}
				seen[f.content] = true
			}
		}
	}

	for _, m := range s.allStorages() {
		used := map[string]int{}
		for b, data := range inv.blobs[m.Name] {
			if strings.HasPrefix(b.Name, "p") {
				used[inv.clients[b.Namespace]] += len(data)
			}
		}

		// kopia leaves a pack alone while more than half of it is needed, and never rewrites a single one.
		for client, size := range used {
			if size <= 2*needed[client]+300_000 {
				continue
			}

			excess := fmt.Errorf("%s has %d bytes of %q, whose backups need %d", m.Name, size, client, needed[client])
			if m.InBucket {
				return fmt.Errorf("%w; %w", excess, errInBucket)
			}
			if m.IsRemovable {
				return fmt.Errorf("%w; %w", excess, errOnRemovable)
			}

			return excess
		}
	}

	return nil
}
