package notify

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Cluster is the replicated state.
type Cluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// UnsealFunc decrypts a secret of the state, given the context for which it was sealed.
type UnsealFunc = func(sealed []byte, sealContext string) (string, error)

// Config contains the dependencies of a [Notifier]. All fields are required.
type Config struct {
	Cluster Cluster
	Alerts  func(v *fsm.View) ([]Alert, error) // the current alerts, each cause before its consequences
	// Protection returns how well the clients are protected, for the daily report.
	Protection func(v *fsm.View) (Protection, error)
	// Monthly returns the report of a month such as 2026-01.
	Monthly func(v *fsm.View, month string) (MonthlyReport, error)
	Unseal  UnsealFunc
	NewID   func() string
	Send    func(ctx context.Context, t Target, m Message) error // usually [Send]
	Timing  Timing
	Log     hclog.Logger
}

// Notifier queues and delivers notifications while its manager leads.
type Notifier struct {
	cfg     Config
	started time.Time
}

// New returns a notifier.
func New(cfg Config) *Notifier { return &Notifier{cfg, time.Now()} }

// actor is the author of all changes.
const actor = "system:notify"

// Run works until the term of the leader ends.
func (n *Notifier) Run(term context.Context) error {
	tick := time.NewTicker(n.cfg.Timing.CheckEvery)
	defer tick.Stop()

	w := &alertTracker{timing: n.cfg.Timing, started: n.started}
	d := &dispatcher{
		cfg:    n.cfg,
		busy:   make(map[string]bool),
		paused: make(map[string]pause),
	}
	defer d.running.Wait()

	for {
		select {
		case <-tick.C:
		case <-term.Done():
			return nil
		}

		err := n.runOnce(term, w, d)
		if err != nil && term.Err() == nil {
			return err
		}
	}
}

// runOnce queues notifications about what has changed, and delivers those that are due.
func (n *Notifier) runOnce(ctx context.Context, w *alertTracker, d *dispatcher) error {
	busy := d.busyReceivers() // read first, so that the view includes the result of each finished delivery
	v, err := n.cfg.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return err
	}

	if v.Receivers.Len() == 0 && v.KnownAlerts.Len() == 0 {
		return nil
	}

	alerts, err := n.cfg.Alerts(v)
	if err != nil {
		return fmt.Errorf("current alerts: %w", err)
	}

	now := time.Now()
	stable, ended := w.update(v, alerts, now)
	ended = slices.DeleteFunc(ended, func(id string) bool { return isBeingDelivered(v, id, busy) })
	changes := n.planNotifications(v, stable, ended, now)
	if ids := w.waiting(v, alerts, now); len(ids) > 0 {
		changes = append(changes, &command.QueueNotifications{Waiting: ids})
	}

	reports, err := n.dueReports(v, alerts, now)
	if err != nil {
		return err
	}

	monthly, err := n.dueMonthlyReports(v, now)
	if err != nil {
		return err
	}

	changes = slices.Concat(changes, reports, monthly, dueDiskReports(v, now))
	for _, q := range changes {
		result, err := n.cfg.Cluster.Apply(ctx, actor, q)
		if err != nil {
			return err
		}
		if v, err = n.cfg.Cluster.View(ctx, fsm.AtLeast(result.Index)); err != nil {
			return err
		}
	}

	for id, queue := range w.dueNotifications(v, now) {
		r, ok := v.Receivers.Get(id)
		if ok && r.Enabled && !busy[id] {
			d.start(ctx, v, r, queue)
		}
	}

	return nil
}

// dueReports returns the changes that queue the daily reports that are due.
func (n *Notifier) dueReports(v *fsm.View, alerts []Alert, now time.Time) ([]*command.QueueNotifications, error) {
	reportText := sync.OnceValues(func() (string, error) {
		clients, err := n.cfg.Protection(v)
		return dailyReport(v, clients, alerts, now), err
	})

	var changes []*command.QueueNotifications
	for r := range v.Receivers.All() {
		if !r.Enabled || !reportDue(r, now) {
			continue
		}

		daily, err := reportText()
		if err != nil {
			return nil, fmt.Errorf("daily report: %w", err)
		}

		changes = append(changes, queueCommand(fsm.NewNotification{
			ID:       n.cfg.NewID(),
			Receiver: r.ID,
			Type:     fsm.ReportNotification,
			Report:   daily,
		}))
	}

	return changes, nil
}

// isBeingDelivered reports whether an alert may be on its way to a busy receiver. If the alert
// ended now, that receiver would never hear that the problem is solved.
func isBeingDelivered(v *fsm.View, alert string, busy map[string]bool) bool {
	known, ok := v.KnownAlerts.Get(alert)

	return ok && slices.ContainsFunc(known.QueuedFor, func(id string) bool {
		return busy[id] && !slices.Contains(known.DeliveredTo, id)
	})
}

// TargetOf returns where the messages of a receiver go.
func TargetOf(v *fsm.View, r *fsm.Receiver, unseal UnsealFunc) (t Target, err error) {
	t = Target{Type: r.Type, To: r.To}
	if r.Type == fsm.EmailReceiver {
		t.Mail, err = MailServerOf(v, unseal)
		return t, err
	}

	if t.URL, err = unseal(r.Sealed, "receiver/"+r.ID); err != nil {
		return t, err
	}
	if len(r.Key) > 0 {
		t.Key, err = unseal(r.Key, "receiver/"+r.ID)
	}

	return t, err
}

// MailServerOf returns the mail server with its password.
func MailServerOf(v *fsm.View, unseal UnsealFunc) (s MailServer, err error) {
	s.MailServer, _ = v.MailServer()
	if len(s.Sealed) > 0 {
		s.Password, err = unseal(s.Sealed, fsm.MailServerSetting)
	}
	return s, err
}
