package model

import (
	"fmt"
	"slices"
	"time"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/sesamclient"
)

// ClientMove is the latest move of a client between SEP sesam servers.
type ClientMove struct {
	ID        string    `json:"id"`
	UpdatedAt time.Time `json:"updated_at"`

	// Name of the client
	Client string `json:"client"`

	// Names of the servers
	From string `json:"from"`
	To   string `json:"to"`

	// Names of all other servers that have had the client, and may have its savesets
	Former []string `json:"former"`

	// running; waiting for a server; failed, until the move is requested again; moved, while the old server is not
	// reached to stop its tasks; or done
	Status string `json:"status"`

	// The present step, the reason for waiting, or the errors
	Detail string `json:"detail"`

	// After a failure: the next step for a person
	Advice string `json:"advice,omitempty"`

	// The enabled tasks
	Tasks []MovedTask `json:"tasks"`

	By string `json:"by"`
}

// MovedTask is the progress of one task of a move.
type MovedTask struct {
	Name string `json:"name"`

	// Its name on the new server; absent if that is the same
	NewName string `json:"new_name,omitempty"`

	// Bytes of its full backups so far; absent if they are unknown. A first backup needs half of them
	UsualBytes int64 `json:"usual_bytes,omitempty"`

	// Media pool of its first backup
	Pool string `json:"pool"`

	// Whether a full backup has succeeded on the new server
	BackedUp bool `json:"backed_up"`

	// Whether the new server has its events
	Scheduled bool `json:"scheduled"`
}

// ShowClientMove converts a move to its JSON type.
func ShowClientMove(v *fsm.View, m *fsm.ClientMove) ClientMove {
	out := ClientMove{
		ID:        m.ID,
		UpdatedAt: m.UpdatedAt.Time(),
		Client:    m.Client,
		From:      NodeName(v, m.From),
		To:        NodeName(v, m.To.Server),
		Former:    []string{},
		Tasks:     ShowMovedTasks(m),
		By:        m.By,
	}

	for _, place := range m.Former {
		out.Former = append(out.Former, NodeName(v, place.Server))
	}

	out.Status, out.Detail = sesamclient.StatusOf(v.Tables, m)
	if out.Status == sesamclient.Failed {
		out.Advice = MoveAdvice(v, m)
	}

	waits := out.Status == sesamclient.Waiting && sesamclient.IsReached(v.Tables, m.To.Server)
	for _, task := range m.Tasks {
		if waits && sesamclient.IsGivenUp(v.Tables, m, task.Name) {
			out.Advice = "Enable " + m.To.NameOf(task.Name) + " on " + out.To +
				". If it is no longer needed, repeat the move"
		}
	}

	return out
}

// ShowMovedTasks converts the tasks of a move.
func ShowMovedTasks(m *fsm.ClientMove) []MovedTask {
	all := []MovedTask{}
	for _, task := range m.Tasks {
		all = append(all, MovedTask{
			Name:       task.Name,
			NewName:    m.To.Names[task.Name],
			UsualBytes: task.UsualBytes,
			Pool:       task.Pool,
			BackedUp:   task.BackedUp,
			Scheduled:  task.Scheduled,
		})
	}
	return all
}

// MoveAdvice says what to do about a move that has failed.
func MoveAdvice(v *fsm.View, m *fsm.ClientMove) string {
	for _, task := range m.Tasks {
		if task.SmallSaveset != "" {
			return fmt.Sprintf("Check that %s reads the right machine and folders. If the size is right, run %q. "+
				"Otherwise fix the cause, and repeat the move", NodeName(v, m.To.Server),
				"bcm backup accept "+advice.Quote(fsm.RemoteObjectID(m.To.Server, fsm.ServerResult, task.SmallSaveset)))
		}
	}

	if !slices.ContainsFunc(m.Tasks, func(t fsm.MovedTask) bool { return t.Error != "" && !t.BackedUp }) {
		return "Fix the cause, and repeat the move"
	}

	advice := fmt.Sprintf("Fix the cause. If the client's host doesn't admit %s, run %q there. ",
		NodeName(v, m.To.Server), sesamclient.HostCommand(v.Tables, m.To.Server))
	if m.From != m.To.Server && sesamclient.IsReached(v.Tables, m.From) {
		advice += fmt.Sprintf("The old task runs on; if that line locks %s out, %q undoes it. ",
			NodeName(v, m.From), sesamclient.HostCommand(v.Tables, m.From))
	}

	return advice + "Then repeat the move"
}
