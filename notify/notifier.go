package notify

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/receiver"
)

// Cluster is the replicated state.
type Cluster interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
}

// Config has what a [Notifier] needs. All fields are required.
type Config struct {
	Cluster Cluster
	Alerts  func(v *fsm.View) ([]Alert, error) // the current alerts, the most severe first
	// Protection returns how well the clients are protected, for the daily report.
	Protection func(v *fsm.View) (Protection, error)
	Open       func(sealed []byte, place string) (string, error)
	NewID      func() string
	Send       func(ctx context.Context, t Target, m Message) error // usually [Send]
	Timing     Timing
	Log        hclog.Logger
}

// Notifier queues and delivers notifications while its manager leads.
type Notifier struct{ cfg Config }

// New returns a notifier.
func New(cfg Config) *Notifier { return &Notifier{cfg} }

const (
	// by is the author of all changes.
	by = "system:notify"
	// since is the version of the stored formats that has notifications.
	since = 4
)

// Run works until the term of the leader ends.
func (n *Notifier) Run(term context.Context) error {
	tick := time.NewTicker(n.cfg.Timing.CheckEvery)
	defer tick.Stop()
	w := &watch{timing: n.cfg.Timing}
	for {
		select {
		case <-tick.C:
		case <-term.Done():
			return nil
		}
		if err := n.look(term, w); err != nil && term.Err() == nil {
			return err
		}
	}
}

// look queues notifications about what has changed, and delivers those that are due.
func (n *Notifier) look(ctx context.Context, w *watch) error {
	v, err := n.cfg.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return err
	}
	if v.Version() < since || v.Receivers.Len() == 0 && v.KnownAlerts.Len() == 0 {
		return nil
	}
	alerts, err := n.cfg.Alerts(v)
	if err != nil {
		return fmt.Errorf("current alerts: %w", err)
	}
	now := time.Now()
	settled, ended := w.update(v, alerts, now)
	changes := n.decide(v, settled, ended, now)
	text := sync.OnceValues(func() (string, error) {
		clients, err := n.cfg.Protection(v)
		return report(v, clients, alerts, now), err
	})
	for r := range v.Receivers.All() {
		if !r.Enabled || !reportDue(r, now) {
			continue
		}
		daily, err := text()
		if err != nil {
			return fmt.Errorf("daily report: %w", err)
		}
		changes = append(changes, queueOne(fsm.NewNotification{ID: n.cfg.NewID(), Receiver: r.ID, Type: fsm.ReportNotification, Report: daily}))
	}
	for _, q := range changes {
		result, err := n.cfg.Cluster.Apply(ctx, by, q)
		if err != nil {
			return err
		}
		if v, err = n.cfg.Cluster.View(ctx, fsm.AtLeast(result.Index)); err != nil {
			return err
		}
	}
	n.deliver(ctx, v, w.due(v, now))
	return nil
}

// deliver delivers all notifications that are due. A receiver that doesn't answer delays no
// others.
func (n *Notifier) deliver(ctx context.Context, v *fsm.View, due map[string][]*fsm.Notification) {
	var all sync.WaitGroup
	defer all.Wait()
	for id, queue := range due {
		slices.SortFunc(queue, func(a, b *fsm.Notification) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })
		if r, ok := v.Receivers.Get(id); ok && r.Enabled {
			all.Go(func() { n.deliverTo(ctx, v, r, queue) })
		}
	}
}

// deliverTo delivers notifications to one receiver, until the first error.
func (n *Notifier) deliverTo(ctx context.Context, v *fsm.View, r *fsm.Receiver, queue []*fsm.Notification) {
	for _, one := range queue {
		if ctx.Err() != nil {
			return
		}
		m, ok := messageOf(v, one)
		if !ok {
			continue // the state withdraws it
		}
		t, err := TargetOf(v, r, n.cfg.Open)
		// Neither the delivery nor its record is cancelled when the term ends: the next leader
		// would deliver the message again.
		finish := context.WithoutCancel(ctx)
		if err == nil {
			err = n.cfg.Send(finish, t, m)
		}
		record := &fsm.RecordNotification{ID: one.ID}
		if err != nil {
			record.Error = err.Error()
			n.cfg.Log.Warn("notification not delivered; trying again later", "receiver", r.Name, "notification", one.ID, "error", err)
		}
		limited, cancel := context.WithTimeout(finish, sendLimit)
		_, failed := n.cfg.Cluster.Apply(limited, by, record)
		cancel()
		if failed != nil {
			n.cfg.Log.Warn("delivery of a notification not recorded; it may arrive twice", "receiver", r.Name, "notification", one.ID, "error", failed)
		}
		if err != nil || failed != nil {
			return
		}
	}
}

// TargetOf returns where the messages of a receiver go. open decrypts a secret of the state.
func TargetOf(v *fsm.View, r *fsm.Receiver, open func(sealed []byte, place string) (string, error)) (t Target, err error) {
	t = Target{Type: r.Type, To: r.To}
	if r.Type == receiver.Email {
		t.Mail, err = MailServerOf(v, open)
		return t, err
	}
	if t.URL, err = open(r.Sealed, "receiver/"+r.ID); err != nil {
		return t, err
	}
	if len(r.Key) > 0 {
		t.Key, err = open(r.Key, "receiver/"+r.ID)
	}
	return t, err
}

// MailServerOf returns the mail server with its password.
func MailServerOf(v *fsm.View, open func(sealed []byte, place string) (string, error)) (s MailServer, err error) {
	s.MailServer, _ = v.MailServer()
	if len(s.Sealed) > 0 {
		s.Password, err = open(s.Sealed, fsm.MailServerSetting)
	}
	return s, err
}
