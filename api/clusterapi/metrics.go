package clusterapi

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"bcm/api/rest"
)

// nounsOfLabels has the kinds of objects whose names a label has. The value of a label that is listed neither here
// nor in openLabels counts as hidden.
var nounsOfLabels = map[string][]string{
	"client":     {"client"},
	"task":       {"task"},
	"repository": {"repository"},
	"datastore":  {"datastore"},
	"node":       {"node"},
	"object":     {"node", "client", "task", "repository"},
}

// openLabels have no name that an access list can hide.
var openLabels = []string{
	"bucket", "code", "currency", "direction", "kind", "manager", "method", "mode", "noun", "origin", "outcome",
	"result", "role", "route", "server", "severity", "silenced", "status", "version", "way",
}

// scrape sends all series to every user, so that monitoring misses no client. A name that is hidden from the user is
// replaced by a pseudonym.
func scrape(c *rest.Call) error {
	if err := c.Access.NeedAllClients("the metrics"); err != nil {
		return err
	}

	var rename func(label, name string) string
	if f := c.Filter(); f.HidesAnything() || f.HasDenials() {
		rename = func(label, name string) string { return visibleName(c, label, name) }
	}

	c.Metrics.Serve(c.Writer, c.Request, rename)
	return nil
}

// visibleName returns the value of a label as the user may see it. A pseudonym is the same on all managers, and
// can't be used to test a guessed name.
func visibleName(c *rest.Call, label, name string) string {
	_, isBucket := c.View.Buckets.Named(name)
	isVisible := name == "" || slices.Contains(openLabels, label) || label == "object" && isBucket
	if isVisible || slices.ContainsFunc(nounsOfLabels[label], func(noun string) bool { return c.SeesNamed(noun, name) }) {
		return name
	}

	mac := hmac.New(sha256.New, c.Key[:])
	mac.Write([]byte("metrics/" + name))

	return "hidden-" + hex.EncodeToString(mac.Sum(nil)[:8])
}
