package simulation

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
)

// judgeAttack encrypts the documents of each source on another day, and lets nobody look for a while. The last good
// backups must stay, and one command must bring the documents back and keep later work.
func judgeAttack(s *Simulation, r *choice.Source) error {
	const documents = 25

	for clients := r.Number("clients", 4, 20); len(s.sources) < clients; {
		if err := s.addClient(r, 1); err != nil {
			return err
		}
	}

	sources := slices.Collect(maps.Values(s.sources))
	slices.SortFunc(sources, func(a, b *source) int { return strings.Compare(a.task, b.task) })
	text := func(i int) []byte { return []byte(strings.Repeat(fmt.Sprintln("line of document", i), 20)) }

	// write gives the documents some content, and returns the backup that has it.
	write := func(src *source, content func(int) []byte) (made *backup, err error) {
		s.settle()
		for i := range documents {
			err = errors.Join(err, os.WriteFile(src.path(fmt.Sprint("0/document-", i)), content(i), 0o640))
		}

		err = errors.Join(err, src.addVersion(), s.observe(), s.backUpSource(src))
		return s.newestOf(src), err
	}

	var good []*backup
	for _, src := range sources {
		b, err := write(src, text)
		if err == nil {
			_, err = write(src, func(i int) []byte { return randomBytes(r.Noise, len(text(i))) })
		}
		if err = errors.Join(err, s.pass(day)); err != nil {
			return err
		}

		good = append(good, b)
	}

	for _, src := range sources {
		if err := src.replace(topFile, []byte("later work"), entry{mode: 0o640}); err != nil {
			return err
		}
	}

	if err := s.pass(time.Duration(r.Number("days", 4, 60)) * day); err != nil {
		return err
	}

	return errors.Join(s.judgeGoodBackups(good), s.judgeRecovery(good))
}

func (s *Simulation) newestOf(src *source) *backup {
	all := s.goodOnce(func(b *backup) bool { return b.source == src })
	return all[len(all)-1]
}

func (s *Simulation) judgeGoodBackups(good []*backup) error {
	for _, b := range good {
		if b.deleted {
			return Kept.broken("backup %s, the last one before the attack, was deleted", b.ID)
		}
	}

	alerts, err := s.alerts()
	critical := slices.DeleteFunc(alerts, func(a shownAlert) bool { return a.Severity != "critical" })
	if err == nil && (len(critical) != 1 || critical[0].Kind != "files_encrypted") {
		return Spoken.broken("got the critical alerts %v, want only files_encrypted", critical)
	}

	return err
}

func (s *Simulation) judgeRecovery(good []*backup) error {
	_ = s.command("restore", "--encrypted", "--origin", "--yes") // it exits with 3, because it keeps later work

	for _, b := range good {
		src := b.source
		if err := src.addVersion(); err != nil {
			return err
		}

		now := src.versions[src.newest()]
		for name, stored := range b.versions[len(b.versions)-1] {
			isBack, isLaterWork := now[name] == stored, name == topFile
			if stored.mode.IsRegular() && isBack == isLaterWork {
				return Kept.broken("%s of %s was %v, and is %v after the recovery", name, src.task, stored, now[name])
			}
		}
	}

	return errors.Join(s.observe(), s.backUpAll())
}
