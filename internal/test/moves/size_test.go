package moves_test

import (
	"fmt"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/internal/test/testenv"
)

// savesetBytes is the usual size of the tasks of a new world.
const savesetBytes int64 = 40 << 30

// sizeNextBackups makes the tasks that a server is about to get read that many bytes.
func (w *world) sizeNextBackups(s *server, bytes int64) {
	w.onCall = func(call) fault {
		for _, r := range s.Rows("tasks") {
			if w.isFollowed(r.Text("name")) && r.Int("sourceSize") != bytes {
				s.set("tasks", r.Text("name"), "sourceSize", bytes)
			}
		}
		return ""
	}
}

func (w *world) acceptSmallBackups(s *server) {
	for m := range w.state.Now().ClientMoves.All() {
		for _, task := range m.Tasks {
			if task.SmallSaveset != "" {
				id := fsm.RemoteObjectID(s.Name, fsm.ServerTask, m.To.NameOf(task.Name))
				w.accepted = append(w.accepted, task.Name)
				w.run(&command.AnnotateRemote{ID: id, Accept: task.SmallSaveset})
			}
		}
	}

	w.rest()
}

func (w *world) isSuspicious(s *server, task string) bool {
	v := w.state.Now()
	row, _ := v.RemoteObject(s.Name, fsm.ServerTask, task)
	stored, _ := v.Servers.Get(s.Name)

	return row.Runs.Full.IsSuspicious(stored.Accepted[task])
}

// The judge fails any history in which an old task stops after a small backup that nobody has accepted.
func TestFirstBackupsOfAnySize(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+uint64(testenv.Size(8, 1000)); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { live(t, setting{seed: seed}, moveWithRandomSize) })
	}
}

func moveWithRandomSize(w *world) {
	bytes := savesetBytes * 4 >> w.random.IntN(12)
	isRescue := w.sometimes()
	if isRescue {
		w.a.die()
		w.rest()
	}

	w.sizeNextBackups(w.b, bytes)
	w.move(assign(w.a, w.b))
	w.a.comeBack()
	w.notice()

	isSmall := bytes < savesetBytes/2
	w.expectSame("suspicious", w.isSuspicious(w.b, "erp-db"), isSmall)
	w.expectRuns(w.a, "erp-db", isSmall)
	if !isSmall {
		w.expectMoved(w.b)
		return
	}

	w.expectStatus(sesamclient.Failed, "bcm backup accept")
	if w.sometimes() {
		w.restart(0)
	}

	if w.sometimes() {
		w.acceptSmallBackups(w.b)
	} else {
		w.sizeNextBackups(w.b, savesetBytes)
		w.move(assign(w.a, w.b))
	}

	w.notice()
	w.expectStatus(sesamclient.Done, "")
	w.expectOnlyOn(w.b)
	w.expectSame("suspicious in the end", w.isSuspicious(w.b, "erp-db"), false)
}

func TestPreviewWarnsOfCopiesThatStayBehind(t *testing.T) {
	live(t, setting{}, func(w *world) {
		at := w.a.Now().UnixMilli()
		w.a.add("backups", body{"task": "erp-db", "copyFrom": "SF1", "mediaPool": "TAPE-A", "startTime": at})
		w.restart(0)
		w.expectText(w.move(assign(w.a, w.b)), "A has copied the backups of erp-db to TAPE-A")
	})
}
