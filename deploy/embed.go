// Package deploy has the files that install bcm: units, configurations, and the scripts of the packages.
package deploy

import "embed"

// Files has install.sh with all that it installs, so that the program can install itself.
//
//go:embed install.sh postinstall.sh bcm.yaml agent.yaml systemd
//go:embed prometheus/prometheus.yml prometheus/alerts.yml grafana/bcm.json
var Files embed.FS
