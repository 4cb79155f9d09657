package task

import (
	"path"
	"slices"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/advice"
)

// folderFlags are the flags of "client update" that change a client's further folders.
type folderFlags struct {
	added, removed []string
	yes            bool
}

func (f *folderFlags) flags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.added, "add-folder", nil,
		"let symlinks in the paths of its tasks lead into this folder; may be repeated")
	cmd.Flags().StringArrayVar(&f.removed, "remove-folder", nil, "take such a folder away; may be repeated")
	command.YesFlag(cmd, &f.yes)
}

// update sends a change of a client, together with the change of its folders.
func (f *folderFlags) update(
	a *command.App, cmd *cobra.Command, name string, body client.ClientChange,
) (changed client.Client, data []byte, err error) {
	ref, err := resolveRef(cmd.Context(), a.API(), fsm.ServerClient, name)
	if err != nil {
		return changed, nil, err
	}

	data, err = mergeAndSend(func() ([]byte, error) { return f.tryUpdate(a, cmd, ref, body) })
	if err == nil {
		err = command.Unmarshal(data, &changed)
	}

	return changed, data, err
}

func (f *folderFlags) tryUpdate(
	a *command.App, cmd *cobra.Command, ref string, body client.ClientChange,
) (_ []byte, err error) {
	var condition client.UpdateClientParams
	if len(f.added)+len(f.removed) > 0 {
		if body.Folders, condition.IfMatch, err = f.change(a, cmd, ref); err != nil {
			return nil, err
		}
	}
	if err := command.CheckChange(cmd, body); err != nil {
		return nil, err
	}

	return a.SendConfirmed(cmd, f.yes, func(given command.Confirmations) ([]byte, error) {
		body.AllowOverlap = given.AllowOverlap
		return command.Read(a.API().UpdateClient(cmd.Context(), ref, &condition, body))
	})
}

// change returns the folders that a client has after the flags, and the version of the client that they build on.
func (f *folderFlags) change(a *command.App, cmd *cobra.Command, ref string) (_ *[]string, etag *string, _ error) {
	res, err := a.API().GetClient(cmd.Context(), ref, &client.GetClientParams{Consistent: new(true)})
	present, _, err := command.Decode[client.Client](res, err)
	if err != nil {
		return nil, nil, err
	}

	folders := append([]string{}, format.Value(present.Folders)...)
	for _, folder := range f.removed {
		i := slices.Index(folders, path.Clean(folder))
		if i < 0 {
			return nil, nil, usage.Errorf(
				"--remove-folder: %s is no further folder of client %s; see: bcm client show %s",
				folder, present.Name, advice.Quote(present.Name))
		}
		folders = slices.Delete(folders, i, i+1)
	}

	return new(append(folders, f.added...)), command.Optional(res.Header.Get("ETag")), nil
}
