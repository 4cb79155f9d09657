package backupapi

import (
	"cmp"
	"slices"
	"strings"

	"bcm/api/health"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

const (
	// balanceThreshold is the least change of a storage's share for which moves are offered.
	balanceThreshold = 0.04
	maxListedMoves   = 100
)

// Balance shows how even the storages on disks are, and the moves that even them out.
type Balance struct {
	// Whether the leader starts moves by itself
	Automatic bool `json:"automatic"`

	// By site and name; without buckets, and storages that drain or have long been offline
	Storages []StorageShare `json:"storages"`

	// The first 100 moves that the user may see, those under way first
	Moves []Move `json:"moves"`

	// The moves that are decided, and have not ended
	Open MoveTotal `json:"open"`

	// The further moves that POST /v1/balance would decide
	Proposed MoveTotal `json:"proposed"`

	// Number of all moves so far that have ended early
	GivenUp uint64 `json:"given_up"`

	// The gain of all these moves, as a clause; empty without moves
	Gain string `json:"gain"`
}

// MoveTotal sums up some moves.
type MoveTotal struct {
	Count int   `json:"count"`
	Bytes int64 `json:"bytes"`
}

// StorageShare is the load of a storage. In the shares, 100 is even for its site.
type StorageShare struct {
	Name string `json:"name"`
	Site string `json:"site"`

	// Without deleted data and old copies
	Bytes int64 `json:"bytes"`

	// Estimate of the bytes that it receives and sends in a day, for backups and their copies
	DailyTraffic int64 `json:"daily_traffic"`

	DataShare    int `json:"data_share"`
	TrafficShare int `json:"traffic_share"`

	// After the open and the proposed moves
	DataShareAfter    int `json:"data_share_after"`
	TrafficShareAfter int `json:"traffic_share_after"`
}

// Move takes a copy to another storage.
type Move struct {
	// Name of the repository or volume
	Repository string `json:"repository"`

	From  string `json:"from"`
	To    string `json:"to"`
	Bytes int64  `json:"bytes"`

	// moving, waiting, queued (behind other moves) or proposed
	Status string `json:"status"`

	// The reason for its wait, or its progress
	Detail string `json:"detail"`
}

// BalanceArea defines the routes that even out the storages.
func BalanceArea() rest.Area {
	return rest.Area{
		rest.Get("/v1/balance", fsm.NodesRead, "getBalance",
			"Get the share of each storage, and the moves that even them out", rest.Handle(getBalance)),
		rest.Post("/v1/balance", fsm.NodesWrite, "startBalance", "Start the proposed moves", rest.Handle(startBalance)),
	}
}

func startBalance(c *rest.Call) (Balance, error) {
	plan := placement.New(c.View, c.Now()).Balance(balanceThreshold)
	if _, err := c.Apply(command.NewPlanMoves(c.View.Tables, plan.Moves)); err != nil {
		return Balance{}, err
	}

	return getBalance(c)
}

func getBalance(c *rest.Call) (Balance, error) {
	v, chooser := c.View, placement.New(c.View, c.Now())
	plan := chooser.Balance(balanceThreshold)
	out := Balance{
		Automatic: v.BalanceRule().Automatic,
		Storages:  []StorageShare{},
		GivenUp:   v.NumberSetting(fsm.GivenUpMovesSetting),
		Moves:     []Move{},
		Gain:      health.DescribeGain(v, plan.Gain),
	}
	for _, s := range plan.Storages {
		if c.Sees(s.Node) {
			out.Storages = append(out.Storages, showShare(s))
		}
	}

	add := func(total *MoveTotal, volume *fsm.Repository, move fsm.Move) {
		m := Move{Repository: volume.Name, From: v.NodeName(move.From), To: v.NodeName(move.To)}
		m.Bytes = plan.Size(volume.ID)
		m.Status, m.Detail = moveStatus(v, chooser, volume, move)
		total.Count, total.Bytes = total.Count+1, total.Bytes+m.Bytes
		if c.Access.May(fsm.DataRead) && c.Sees(volume) {
			out.Moves = append(out.Moves, m)
		}
	}
	for volume := range v.Repositories.All() {
		for _, move := range volume.Moves {
			add(&out.Open, volume, move)
		}
		for _, move := range plan.Moves[volume.ID] {
			if !slices.Contains(volume.Moves, move) {
				add(&out.Proposed, volume, move)
			}
		}
	}

	rank := func(m Move) int { return slices.Index([]string{"moving", "waiting", "queued", "proposed"}, m.Status) }
	slices.SortStableFunc(out.Moves, func(a, b Move) int {
		return cmp.Or(rank(a)-rank(b), strings.Compare(a.Repository, b.Repository))
	})
	out.Moves = out.Moves[:min(len(out.Moves), maxListedMoves)]
	return out, nil
}

func showShare(s placement.StorageBalance) StorageShare {
	return StorageShare{
		Name:              s.Node.Name,
		Site:              s.Node.Site,
		Bytes:             int64(s.Load.Bytes),
		DailyTraffic:      int64(s.Load.Traffic),
		DataShare:         placement.Percent(s.Shares.Bytes),
		TrafficShare:      placement.Percent(s.Shares.Traffic),
		DataShareAfter:    placement.Percent(s.SharesAfter.Bytes),
		TrafficShareAfter: placement.Percent(s.SharesAfter.Traffic),
	}
}

func moveStatus(v *fsm.View, c *placement.Chooser, volume *fsm.Repository, move fsm.Move) (status, detail string) {
	i := slices.Index(volume.Moves, move)
	if i == 0 {
		detail = c.MoveWait(volume)
	}

	switch {
	case i < 0:
		return "proposed", ""
	case detail != "":
		return "waiting", detail
	case move.StartedAt == 0:
		return "queued", ""
	}

	for j := range v.Jobs.By("open", volume.ID) {
		if j.RequestedNode != move.To || !j.Status.Waits() {
			continue
		}
		if wait := placement.JobWait(v, j); wait.Text != "" {
			return "waiting", wait.Text
		}
	}
	if v.Backups.Count("writing", volume.Primary())+v.Backups.Count("writing", move.To) > 0 {
		return "moving", "slowly, because backups go first"
	}

	return "moving", ""
}
