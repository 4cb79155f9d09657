package clusterapi

import (
	"slices"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// ClusterClock is the cluster's time, and the clocks that disagree with the others.
type ClusterClock struct {
	// ok. unconfirmed: the time has made a large step. ahead: the cluster's time is in the future.
	// Unless it is ok, nothing is deleted because of its age
	Status string `json:"status"`

	// Time on the manager that answers
	Now time.Time `json:"now"`

	// Time of the cluster's last change
	Time time.Time `json:"time"`

	// The cluster's time before the unconfirmed step; null without one
	Before *time.Time `json:"before"`

	WrongClocks []WrongClock `json:"wrong_clocks"`
}

// WrongClock is the clock of a node that differs from the others by more than five minutes.
type WrongClock struct {
	// Name of the node
	Node string `json:"node"`

	// Seconds by which the clock is ahead; negative if it is behind
	AheadSeconds int64 `json:"ahead_seconds"`
}

// ClockInput confirms the time.
type ClockInput struct {
	// The right time. It must be within five minutes of the leader's clock. By default, the time on
	// the manager that answers
	Time *time.Time `json:"time,omitempty"`
}

func getClock(c *rest.Call) (ClusterClock, error) { return showClock(c.API, c.View), nil }

func showClock(a *rest.API, v *fsm.View) ClusterClock {
	out := ClusterClock{
		Status:      "ok",
		Now:         a.Now().UTC(),
		Time:        v.At.Time(),
		WrongClocks: []WrongClock{},
	}

	if clock := v.Clock(); clock.Unconfirmed() {
		out.Status, out.Before = "unconfirmed", new(clock.Before.Time())
	}
	if v.IsAheadOf(table.At(out.Now)) {
		out.Status = "ahead"
	}

	for id, offset := range a.Cluster.WrongClocks() {
		out.WrongClocks = append(out.WrongClocks, WrongClock{model.NodeName(v, id), int64(offset / time.Second)})
	}

	slices.SortFunc(out.WrongClocks, func(a, b WrongClock) int { return strings.Compare(a.Node, b.Node) })
	return out
}

func confirmClock(c *rest.Call, in *ClockInput) (ClusterClock, error) {
	now := c.Now()
	if in.Time != nil {
		now = *in.Time
	}
	if _, err := c.Apply(&command.ConfirmTime{Time: table.At(now)}); err != nil {
		return ClusterClock{}, err
	}

	return showClock(c.API, c.View), nil
}

// clockFault returns what is wrong with the clock of a node, or "".
func clockFault(a *rest.API, node string) string {
	if offset, wrong := a.Cluster.WrongClocks()[node]; wrong {
		return fsm.ClockFault(offset)
	}
	return ""
}
