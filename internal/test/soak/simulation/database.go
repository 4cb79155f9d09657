package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
	"bcm/internal/test/testenv/workloads"
)

// ownJudge begins the names of the tasks that a step judges itself. The model of files doesn't know them, so
// such a step must be the last.
const ownJudge = "own"

const databaseTask = ownJudge + "database"

// judgeDatabase backs up a real PostgreSQL server for days, while nodes are killed and the retention, the bin and
// prunes do their work. Afterwards, each time must give exactly its rows.
func judgeDatabase(s *Simulation, r *choice.Source) error {
	sh, err := workloads.NewShell("psql")
	if err != nil {
		return err
	}
	defer sh.Close() //nolint:errcheck // the server ends with the namespace anyway

	// The server has the real clock, so the grid's time runs ahead while a node waits for it.
	_, err = s.runShell(sh, "new_server db --wal-segsize 1")
	err = errors.Join(err,
		s.post("clients", object{"name": databaseTask, "copies": 2, "placement": placement(object{})}),
		s.post("tasks", object{
			"name": databaseTask, "client": databaseTask, "retention": object{"log_hours": 30 * 24},
			"source": object{"postgres": "user=bcm connect_timeout=86400 host=" + sh.Dir},
		}), s.backUpDatabase(r.Noise))

	for round := 0; round < 30 && err == nil; round++ {
		_, err = s.runShell(sh, fmt.Sprint("add_rows 1; fill_log ", r.Noise.IntN(3)))
		err = errors.Join(err, s.backUpDatabase(r.Noise), s.pass(time.Duration(r.Noise.IntN(20))*time.Hour))
	}

	if err == nil {
		err = s.restoreEachTime(sh)
	}
	if err != nil {
		return Kept.broken("the database: %v", err)
	}

	return nil
}

// runShell lets time pass at its real speed meanwhile.
func (s *Simulation) runShell(sh *workloads.Shell, script string) (string, error) {
	defer s.world.Clock.Hold()()
	return sh.Run(context.Background(), script)
}

func (s *Simulation) backUpDatabase(r *rand.Rand) error {
	level := pick(r, []string{"full", "incremental", "incremental", "incremental", "incremental"})
	started, err := s.change("POST", "backups", object{"task": databaseTask, "level": level})
	if err != nil {
		return err
	}

	if m := pick(r, s.machines(world.BackupManager, world.Storage)); r.IntN(2) == 0 {
		time.Sleep(time.Duration(r.IntN(3000)) * time.Millisecond)
		m.Kill()
		m.Start()
	}

	ended, err := s.awaitRun("backups", started)
	if err == nil && ended.Status != "succeeded" && !strings.Contains(ended.Error, "behind the grid's") {
		err = errors.New(ended.String())
	}

	return err
}

func (s *Simulation) restoreEachTime(sh *workloads.Shell) error {
	gone, err := list[shownRun](s, "backups", "task="+databaseTask, "status=deleted", "bin=false")
	if len(gone) == 0 {
		return errors.Join(err, errors.New("the retention has deleted nothing for good"))
	}

	times, err := s.runShell(sh, "while read -r _ time; do date -d \"$time\" +%FT%T.%N%:z; done <times")
	for i, until := range strings.Fields(times) {
		if err == nil {
			err = s.restoreByServersClock(until, sh.Dir+"/out")
		}
		if err == nil {
			_, err = s.runShell(sh, fmt.Sprint("has_rows out ", i+1, "; rm -r out"))
			s.result.Restores++
		}
	}

	return err
}

// restoreByServersClock names the backup that the grid's refusal offers, because the server's clock is behind.
func (s *Simulation) restoreByServersClock(until, target string) error {
	request := object{"until": until, "node": s.judge.Name, "target": target}
	_, err := s.run("restores", "backups/"+databaseTask+"/restore", request)
	if offered := regexp.MustCompile(`name backup (\w+)`).FindStringSubmatch(fmt.Sprint(err)); offered != nil {
		_, err = s.run("restores", "backups/"+offered[1]+"/restore", request)
	}

	return err
}
