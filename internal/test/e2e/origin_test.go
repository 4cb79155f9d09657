package e2e

import "testing"

// Client a has moved to another folder, and b has got its old one.
func TestHelpDeskRestoresOnlyToItsClientsOrigin(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")

	k := emptyKitchen(t, g)
	k.exports += "set -e" + taskFunctions + `
		desk() { BCM_TOKEN=$(<token) bcm restore "$@" --origin --exact --yes; }
	`
	k.steps(
		step{`mkdir one two; echo old | tee one/of-a two/of-a; bcm client add a; bcm client add b
			bcm token create -q --api --right backups:read,backups:restore --client a >token
			bcm task add a --client a --path $PWD/one; bcm backup run a -q --wait >first
			rm one/of-a; desk $(<first); cat one/of-a`, "old"},
		step{`bcm task update a --path $PWD/two; bcm backup run a -q --wait >second
			bcm task add b --client b --path $PWD/one --yes; echo live >one/of-b
			refused desk $(<first); refused desk $(<first) --dry-run; ls one/of-b`, "overlaps a folder of"},
		step{"rm two/of-a; desk $(<second); cat two/of-a", "old"},
	)
}
