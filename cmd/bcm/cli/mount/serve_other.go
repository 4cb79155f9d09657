//go:build !linux

package mount

import (
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

func serve(*cobra.Command, *command.App, request) error {
	return usage.Errorf("mounts need Linux; use bcm backup download instead")
}
