package config

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/fsm"
	"bcm/internal/backoff"
)

// OrderSource returns the orders of a node, which include its settings in the cluster.
type OrderSource interface {
	Orders(ctx context.Context, node string, after uint64) (fsm.Orders, error)
}

// WarnUnused warns about settings in a node's configuration that differ from the cluster's.
// They only apply when a node joins; afterwards they are changed in the cluster, without a
// restart.
func (c Config) WarnUnused(ctx context.Context, managers OrderSource, id *agent.Identity, log hclog.Logger) {
	orders, err := managers.Orders(ctx, id.ID(), 0)
	for err != nil {
		if backoff.Sleep(ctx, 10*time.Second) != nil {
			return
		}

		orders, err = managers.Orders(ctx, id.ID(), 0)
	}

	for _, note := range c.secretNotes(ctx) {
		log.Warn(note)
	}

	if orders.Settings == nil {
		return
	}

	for _, d := range c.unusedSettings(id.Name(), *orders.Settings) {
		log.Warn("a setting in the configuration differs from the cluster's and is not used",
			"setting", d.setting, "configured", d.configured, "used", d.used, "remedy", d.remedy)
	}
}

// unusedSetting is a configured setting that is not used, with the remedy.
type unusedSetting struct{ setting, configured, used, remedy string }

// unusedSettings lists the configured settings that differ from the cluster's. Settings that are
// not configured are skipped.
func (c Config) unusedSettings(name string, current fsm.NodeSettings) (all []unusedSetting) {
	host, err := os.Hostname()
	if err == nil && c.Name != name && c.Name != host { // not the default
		all = append(all, unusedSetting{
			setting:    "name",
			configured: c.Name,
			used:       name,
			remedy:     "remove the node and let it join again with an empty data directory",
		})
	}

	update := "bcm node update " + advice.Quote(name)
	if c.Site != "" && fsm.FoldName(c.Site) != fsm.FoldName(current.Site) {
		all = append(all, unusedSetting{
			setting:    "site",
			configured: c.Site,
			used:       current.Site,
			remedy:     update + " --site " + advice.Quote(c.Site),
		})
	}

	if len(c.Labels) > 0 && !maps.Equal(c.Labels, current.Labels) {
		change := update
		for _, pair := range labelPairs(c.Labels) {
			change += " --label " + advice.Quote(pair)
		}

		all = append(all, unusedSetting{
			setting:    "labels",
			configured: strings.Join(labelPairs(c.Labels), " "),
			used:       strings.Join(labelPairs(current.Labels), " "),
			remedy:     change,
		})
	}

	extraRoles := slices.DeleteFunc(slices.Clone(c.Roles), func(r string) bool {
		return slices.Contains(current.Roles, r)
	})
	if len(extraRoles) > 0 {
		all = append(all, unusedSetting{
			setting:    "roles",
			configured: strings.Join(c.Roles, ","),
			used:       strings.Join(current.Roles, ","),
			remedy:     "remove the node and let it join again with a token for these roles",
		})
	}

	return all
}

func labelPairs(labels map[string]string) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		all = append(all, name+"="+labels[name])
	}
	return all
}
