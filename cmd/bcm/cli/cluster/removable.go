package cluster

import (
	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
)

// ofDisk returns a column that only appears if some storage is removable.
func ofDisk(title string, cell func(client.RemovableDisk) string) format.Column[client.Node] {
	return format.Column[client.Node]{
		Title:      title,
		IsOptional: true,
		Cell: func(n client.Node) string {
			if n.Removable == nil {
				return ""
			}
			return cell(*n.Removable)
		},
	}
}

// updateText says when a removable disk was last updated completely.
func updateText(a *command.App, d client.RemovableDisk) string {
	text := "never"
	if d.UpdatedAt != nil {
		text = a.Time(*d.UpdatedAt)
	}
	if d.Error != nil {
		text += " (last update failed)"
	}

	return text
}

// removableFields describes a removable disk, which may be nil.
func removableFields(a *command.App, d *client.RemovableDisk) []format.Field {
	if d == nil {
		return nil
	}

	newest, state := "none", "none, so it can't recover the grid"
	if d.NewestBackupAt != nil {
		newest = format.Value(d.NewestBackup) + " of " + a.Time(*d.NewestBackupAt)
	}
	if d.HasState {
		state = "yes"
	}

	return []format.Field{
		{"Removable disk", format.WithReason(d.State, format.Value(d.Reason))},
		{"Updated", updateText(a, *d)},
		{"Failure", format.Value(d.Error)},
		{"Newest backup", newest},
		{"Copy of the state", state},
	}
}
