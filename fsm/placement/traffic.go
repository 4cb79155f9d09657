package placement

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

const (
	// trafficPeriod is the time whose backups tell the traffic of a repository.
	trafficPeriod = 14 * fsm.Day
	// assumedChange is the share of a repository that is taken to change daily until its backups tell.
	assumedChange = 0.02
	// reportLag is how long a storage may take to report new data.
	reportLag = 2 * time.Minute
)

// uploads are the recent backups of one task in one repository.
type uploads struct {
	repository          string
	count, sum, largest float64
	first               table.Time
}

// dailyTraffic returns the bytes that repositories get in a day, as far as their recent backups tell. It also
// returns what they have got in the last minutes.
func dailyTraffic(v *fsm.View, now table.Time) (daily, stored map[string]float64) {
	daily, stored = map[string]float64{}, map[string]float64{}
	since := now.Add(-trafficPeriod)
	byTask := map[[2]string]*uploads{}

	var all []*uploads
	for _, b := range v.Backups.Walk(table.CreatedIndex, true, nil) {
		if b.CreatedAt < since {
			break
		}
		if b.Stats.NewBytes <= 0 {
			continue
		}

		if b.IsStored() && now.Sub(b.FinishedAt) < reportLag {
			stored[b.Repository] += float64(b.Stats.NewBytes)
		}

		key := [2]string{b.Repository, b.Task}
		u := byTask[key]
		if u == nil {
			u = &uploads{repository: b.Repository}
			byTask[key], all = u, append(all, u)
		}

		u.count, u.sum = u.count+1, u.sum+float64(b.Stats.NewBytes)
		u.largest, u.first = max(u.largest, float64(b.Stats.NewBytes)), b.CreatedAt
	}

	// The largest backup doesn't count. It may be the first one, or an exception for which no data should move.
	for _, u := range all {
		if u.count > 1 {
			daily[u.repository] += (u.sum - u.largest) / max(float64(now.Sub(u.first))/float64(fsm.Day), 1)
		}
	}

	return daily, stored
}
