package clusterapi

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"bcm/api/metrics"
	"bcm/api/rest"
	"bcm/fsm"
)

// nounsOfLabels has the kinds of objects whose names a label has. The value of a label that is listed neither here
// nor in openLabels counts as hidden.
var nounsOfLabels = map[string][]string{
	"client":     {"client"},
	"task":       {"task"},
	"repository": {"repository"},
	"node":       {"node"},
	"object":     {"node", "client", "task", "repository"},
}

// openLabels have no name that an access list can hide.
var openLabels = []string{
	"bucket", "code", "currency", "direction", "go", "kind", "manager", "method", "mode", "noun", "origin", "outcome",
	"result", "role", "route", "server", "severity", "silenced", "status", "version", "way",
}

// scrape sends all series to every user, so that monitoring misses no client. A name that is hidden from the user is
// replaced by a pseudonym.
func scrape(c *rest.Call) error {
	if err := c.Access.NeedAllClients("the metrics"); err != nil {
		return err
	}

	var rename func(metrics.Label) string
	f := c.Filter()
	if f.HidesAnything() || f.HasDenials() {
		rename = func(label metrics.Label) string { return visibleValue(c, label) }
	}

	c.Metrics.Serve(c.Writer, c.Request, rename)
	return nil
}

// visibleValue returns the value of a label as the user may see it. A pseudonym is the same on all managers, and
// can't be used to test a guessed name.
func visibleValue(c *rest.Call, label metrics.Label) string {
	if label.Value == "" || slices.Contains(openLabels, label.Name) || seesValue(c, label) {
		return label.Value
	}

	mac := hmac.New(sha256.New, c.Key[:])
	mac.Write([]byte("metrics/" + label.Value))

	return "hidden-" + hex.EncodeToString(mac.Sum(nil)[:8])
}

func seesValue(c *rest.Call, label metrics.Label) bool {
	server, isRemote := c.View.Nodes.Named(label.Origin)
	_, isBucket := c.View.Buckets.Named(label.Value)

	switch {
	case isRemote && label.Name == "client": // perhaps only its tasks name it
		return c.Sees(&fsm.Client{ID: fsm.RemoteObjectID(server.ID, fsm.ServerClient, label.Value), Name: label.Value})
	case isRemote:
		return c.SeesNamed(label.Name, server.Name+"/"+label.Value)
	case label.Name == "object" && isBucket:
		return true
	}

	return slices.ContainsFunc(nounsOfLabels[label.Name], func(noun string) bool {
		return c.SeesNamed(noun, label.Value)
	})
}
