package config

import (
	"testing"

	"bcm/fsm"
)

func TestSettingsChangedAfterJoining(t *testing.T) {
	t.Parallel()

	now := fsm.NodeSettings{Roles: []string{"backup-manager"}, Site: "fra1", Labels: map[string]string{"rack": "7"}}
	for name, c := range map[string]struct {
		c    Config
		want []unusedSetting
	}{
		"nothing configured": {c: Config{Name: "n"}},
		"the same": {
			c: Config{
				Name:   "n",
				Roles:  now.Roles,
				Site:   now.Site,
				Labels: now.Labels,
			},
		},
		"all others": {
			c: Config{
				Name:   "m",
				Roles:  []string{"backup-manager", "backup-storage"},
				Site:   "New York",
				Labels: map[string]string{"rack": "010", "a": "b c"},
			},
			want: []unusedSetting{
				{"name", "m", "n", "remove the node and let it join again with an empty data directory"},
				{"site", "New York", "fra1", "bcm node update n --site 'New York'"},
				{"labels", "a=b c rack=010", "rack=7", "bcm node update n --label 'a=b c' --label rack=010"},
				{
					setting:    "roles",
					configured: "backup-manager,backup-storage",
					used:       "backup-manager",
					remedy:     "remove the node and let it join again with a token for these roles",
				},
			},
		},
	} {
		got := c.c.unusedSettings("n", now)
		if len(got) != len(c.want) {
			t.Errorf("%s: %+v", name, got)
			continue
		}

		for i := range got {
			if got[i] != c.want[i] {
				t.Errorf("%s: %+v, not %+v", name, got[i], c.want[i])
			}
		}
	}

	got := (Config{Name: "n 1", Site: "a"}).unusedSettings("n 1", now)
	if len(got) != 1 || got[0].remedy != "bcm node update 'n 1' --site a" {
		t.Errorf("a name with a space: %+v", got)
	}
}
