package rest

import (
	"context"
	"strconv"
	"time"

	"bcm/fsm"
	"bcm/internal/duration"
)

// maxWait bounds how long a read may wait for something newer.
const maxWait = 5 * time.Minute

// loadView gets the view for the call, and sets the headers that report its index and age.
func (c *Call) loadView() error {
	freshness, index, wait, err := c.parseFreshness()
	if err != nil {
		return err
	}

	isIndirect := c.isIndirect(c.Request)
	if isIndirect && c.User != nil && c.Cluster.Leadership().Leader != "" {
		// A load balancer may have sent the last change to another manager. Without the leader, any state will do.
		_, _ = c.LatestView(LookupTimeout)
	}

	ctx, cancel := context.WithTimeout(c.Context(), CallTimeout)
	defer cancel()

	if c.View, err = c.Cluster.View(ctx, freshness); err != nil {
		return err
	}
	if err := c.checkAccess(); err != nil {
		return err
	}

	if wait > 0 {
		if err := c.waitForIndex(index, wait); err != nil {
			return err
		}
		if err := c.checkAccess(); err != nil {
			return err
		}
	}

	h := c.Writer.Header()
	c.setLeaderHeaders()
	c.setIndexHeader()

	if c.User != nil {
		c.NameManagers()
	}
	if isIndirect {
		h.Set(fsm.IndirectHeader, "true")
	}
	if trust := c.View.WantedTrust(); trust.Roots != "" {
		h.Set(fsm.RootsHeader, trust.Roots)
	}

	return nil
}

func (c *Call) setIndexHeader() {
	c.SetHeader(IndexHeader, strconv.FormatUint(c.View.Index, 10))
}

// parseFreshness reads ?index, ?wait and ?consistent.
func (c *Call) parseFreshness() (f fsm.Freshness, index uint64, wait time.Duration, err error) {
	if s := c.Query.Get("index"); s != "" {
		if index, err = strconv.ParseUint(s, 10, 64); err != nil {
			return f, 0, 0, Invalid("index", "%q is not a number", s)
		}
	}

	if s := c.Query.Get("wait"); s != "" {
		wait, err = duration.Parse(s)
		if err != nil || wait < 0 || wait > maxWait {
			return f, 0, 0, Invalid("wait", "%q is not a duration up to %v, such as 30s", s, maxWait)
		}
		if !c.Query.Has("index") {
			return f, 0, 0, Invalid("wait", "requires the parameter index: the request waits for a later index")
		}
	}

	consistent, err := c.BoolParam("consistent")
	if consistent {
		return fsm.Linearizable(), index, wait, err
	}

	return fsm.AtLeast(c.minIndex), index, wait, err
}

// waitForIndex waits until the view is newer than index, or until the time is over.
func (c *Call) waitForIndex(index uint64, wait time.Duration) error {
	end := time.NewTimer(wait)
	defer end.Stop()
	for c.View.Index <= index {
		select {
		case <-c.View.Stale():
		case <-end.C:
			return nil
		case <-c.Context().Done():
			return c.Context().Err()
		}

		view, err := c.Cluster.View(c.Context(), fsm.Local())
		if err != nil {
			return err
		}

		c.View = view
	}

	return nil
}

// LatestView returns the newest state of the cluster. Authentication decisions need it.
func (c *Call) LatestView(within time.Duration) (*fsm.View, error) {
	ctx, cancel := context.WithTimeout(c.Context(), within)
	defer cancel()
	return c.Cluster.View(ctx, fsm.Linearizable())
}
