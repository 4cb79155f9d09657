package command

import (
	"bcm/fsm"
	"bcm/fsm/table"
)

// A task's new server has no earlier backup to compare its first one with. The move carries the usual size.

// awaitedBackupOf returns the move and the progress of a task that waits for its first backup on a new server, or nil.
func awaitedBackupOf(tx *fsm.Tx, task *fsm.RemoteObject) (*fsm.ClientMove, *fsm.MovedTask) {
	m := tx.MoveOf(task.Server, task.Parent)
	progress := m.TaskOn(task.Server, task.Name)
	isArriving := progress != nil && m.To.Server == task.Server
	if !isArriving || progress.BackedUp || progress.UsualBytes == 0 {
		return nil, nil
	}

	return m, progress
}

// compareWithOldServer marks a first full backup that is too small.
func compareWithOldServer(tx *fsm.Tx, task *fsm.RemoteObject, full *fsm.FullRun) {
	_, progress := awaitedBackupOf(tx, task)
	if progress != nil && full.At >= progress.Since && !progress.IsPlausible(full.Bytes) {
		full.ShrunkAt = table.Earliest(full.ShrunkAt, full.At)
		full.UsualBytes = progress.UsualBytes
	}
}

// acceptFirstBackup lets a move go on with a backup that is too small, and reports whether it has waited for that one.
func acceptFirstBackup(tx *fsm.Tx, task *fsm.RemoteObject, saveset string) bool {
	old, progress := awaitedBackupOf(tx, task)
	if progress == nil {
		return false
	}

	full := fsm.ValueOf(task.Runs).Full
	isNewest := full.Saveset == saveset && full.At >= progress.Since
	if !isNewest && saveset != progress.SmallSaveset {
		return false
	}

	m := old.Clone()
	progress = m.Task(progress.Name)
	progress.UsualBytes = 0
	if progress.Error != "" { // otherwise its job is still running
		progress.AcceptBackup()
	}

	putClientMove(tx, m)
	return true
}
