package agentclient

import (
	"maps"
	"slices"
	"time"
)

// Heard returns the time of the last answer from a manager, or the zero time before the first.
func (c *Client) Heard() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastAnswer
}

// Names returns the sorted host names from the managers' certificates. They help to find a
// manager whose address has changed.
func (c *Client) Names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.hostNames))
}

func (c *Client) recordAnswer() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastAnswer = time.Now()
}

// recordHostNames remembers the host names of a manager.
func (c *Client) recordHostNames(names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		if name != "localhost" {
			c.hostNames[name] = true
		}
	}
}
