package heartbeat

import (
	"maps"
	"sync"
	"time"

	"bcm/fsm"
)

const (
	// diskFaultLasts is how long a fault counts after its last report. A node that falls silent is
	// offline before that.
	diskFaultLasts = 15 * time.Second
	maxFaultBytes  = 500
)

// diskFaults has what nodes have lately reported about their disks.
type diskFaults struct {
	mu     sync.Mutex
	byNode map[string]diskFault
}

type diskFault struct {
	text  string // "" if the disk works again
	at    time.Time
	local bool // the node has told this manager
}

func (d *diskFaults) record(node, text string, local bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	// The repetition of another manager must not keep this one from passing on its own news.
	last := d.byNode[node]
	if !local && last.local && last.text == text && time.Since(last.at) <= repeatContactsFor {
		return
	}

	d.byNode[node] = diskFault{fsm.Truncate(text, maxFaultBytes), time.Now(), local}
}

// news returns the reports for a heartbeat, and forgets old ones.
func (d *diskFaults) news(now time.Time) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()

	maps.DeleteFunc(d.byNode, func(_ string, f diskFault) bool { return now.Sub(f.at) > diskFaultLasts })

	var news map[string]string
	for node, f := range d.byNode {
		if f.local && now.Sub(f.at) <= repeatContactsFor {
			if news == nil {
				news = make(map[string]string)
			}
			news[node] = f.text
		}
	}

	return news
}

// RecordDiskFault records what a node reports about its disks; "" means that they work.
func (s *State) RecordDiskFault(node, fault string) { s.diskFaults.record(node, fault, true) }

// DiskFault returns why a node can't write to one of its disks, "" if it hasn't reported that.
func (s *State) DiskFault(node string) string {
	s.diskFaults.mu.Lock()
	defer s.diskFaults.mu.Unlock()

	return s.diskFaults.byNode[node].text
}
