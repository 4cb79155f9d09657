package sesam

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
	"bcm/internal/advice"
)

// ConfirmMode names who loses or keeps access by a new cluster mode or drift policy, and asks for confirmation. It
// adds to the change whether the accounts that only the server has are taken over.
func ConfirmMode(a *command.App, cmd *cobra.Command, server string, change *client.NodeChange, yes bool) error {
	mode := fsm.ClusterMode(format.Value(change.ClusterMode))
	if mode == fsm.Managed {
		return confirmLockout(a, cmd, server, change, yes)
	}

	if mode == fsm.Standalone {
		if missed := missedText(a, cmd, server); missed != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), format.Line(server+" "+missed+". A standalone server will not get them."))
			return a.Confirm(cmd, yes, "give them up")
		}
	}

	return nil
}

// confirmLockout shows what the mode managed changes on a server, and asks if it may disable anybody.
func confirmLockout(a *command.App, cmd *cobra.Command, server string, change *client.NodeChange, yes bool) error {
	diff, _, err := command.Decode[client.SyncDiff](a.API().GetSyncDiff(cmd.Context(), server, nil))
	isManaged := diff.ClusterMode == string(fsm.Managed)
	if change.TakeOver == nil {
		change.TakeOver = new(!isManaged)
	}

	takeOver := *change.TakeOver
	if isManaged && takeOver {
		params := &client.GetSyncDiffParams{TakeOver: &takeOver}
		diff, _, err = command.Decode[client.SyncDiff](a.API().GetSyncDiff(cmd.Context(), server, params))
	}

	if err != nil && fsm.CodeOf(err) != fsm.Denied {
		return err
	}
	if err := writeModePreview(cmd.ErrOrStderr(), diff, takeOver); err != nil {
		return err
	}
	if isManaged && !beginsRepair(a, cmd, server, *change) {
		return nil
	}

	disabled := disabledBy(diff, takeOver)
	if !takeOver { // the steps are those of the last poll, and the server may have new accounts since
		disabled = append(disabled, "all accounts and groups that only the server has")
	}
	if len(disabled) == 0 {
		return nil
	}

	warning := fmt.Sprintf("The cluster will disable on %s: %s.", server, strings.Join(disabled, ", "))
	fmt.Fprintln(cmd.ErrOrStderr(), format.Line(warning))
	if !takeOver {
		fmt.Fprintln(cmd.ErrOrStderr(), "The mode standalone does not undo that. "+
			"To keep the server's own accounts, or to enable them again, run this command with --take-over.")
	}

	return a.Confirm(cmd, yes, "lock them out")
}

// beginsRepair reports whether a change sets the drift policy repair on a server that isn't known to have it.
func beginsRepair(a *command.App, cmd *cobra.Command, server string, change client.NodeChange) bool {
	if format.Value(change.DriftPolicy) != string(fsm.RepairDrift) {
		return false
	}

	node, _, err := command.Decode[client.Node](a.API().GetNode(cmd.Context(), server, nil))
	return err != nil || format.Value(node.Server).DriftPolicy != string(fsm.RepairDrift)
}

// confirmOtherServer asks before a new address or certificate lets the cluster manage what may be another
// server. The cluster can't tell, and has no preview before it connects.
func confirmOtherServer(a *command.App, cmd *cobra.Command, server string, change client.NodeChange, yes bool) error {
	if change.Address == nil && change.Fingerprint == nil {
		return nil
	}

	node, _, err := command.Decode[client.Node](a.API().GetNode(cmd.Context(), server, nil))
	if err != nil {
		return err
	}

	old := format.Value(node.Server)
	isManaged := format.Value(node.ClusterMode) == string(fsm.Managed)
	keepsAddress := change.Address == nil || *change.Address == old.Address
	keepsCertificate := change.Fingerprint == nil || *change.Fingerprint == old.Fingerprint
	isSameServer := keepsAddress && keepsCertificate
	if !isManaged || isSameServer {
		return nil
	}

	printLine(cmd.ErrOrStderr(), "%s is managed. If the new address or certificate belongs to another server, the "+
		"cluster will change its accounts and groups, and may lock people out.", server)
	printLine(cmd.ErrOrStderr(), "To see the differences without a change, first run: bcm server mode %s standalone",
		advice.Quote(server))

	return a.Confirm(cmd, yes, "manage the server at that address as %s", server)
}

func writeModePreview(w io.Writer, diff client.SyncDiff, takeOver bool) error {
	writeLimits(w, diff)
	if takeOver && diff.WithTakeOver != nil {
		return writeTakeOver(w, diff.WithTakeOver)
	}
	if takeOver || diff.ClusterMode == string(fsm.Managed) {
		return nil
	}

	err := format.AccessChanges(w, format.Value(diff.People))
	writeHeld(w, heldSteps(diff))

	return err
}

// disabledBy returns the objects that are enabled now, and that the steps would disable.
func disabledBy(diff client.SyncDiff, takeOver bool) (names []string) {
	if takeOver && diff.WithTakeOver != nil {
		for _, p := range diff.WithTakeOver.People {
			if slices.Contains(p.Losses, "login") {
				names = append(names, p.Kind+" "+p.Name)
			}
		}

		return names
	}

	for _, s := range diff.Steps {
		isImported := takeOver && slices.Contains(diff.TakeOver, s.Kind+"/"+s.Name)
		disables := format.Value(s.Found).Enabled && s.Wanted != nil && !s.Wanted.Enabled
		if disables && !isImported && s.Held == nil {
			names = append(names, s.Kind+" "+s.Name)
		}
	}

	return names
}
