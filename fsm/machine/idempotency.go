package machine

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

const (
	keepAnswersFor = 24 * time.Hour // by the time of the log
	maxAnswers     = 100_000        // the oldest are dropped first
)

func storeAnswer(tx *fsm.Tx, key string, sum []byte, result fsm.Result, refused *fsm.Error) {
	tx.Requests.Set(&fsm.StoredAnswer{
		Meta: table.Meta{
			ID:        key,
			CreatedAt: tx.At,
			UpdatedAt: tx.At,
			Index:     tx.Index,
		},
		Sum:    sum,
		Result: result,
		Err:    withoutNewerFields(tx, refused),
	})

	dropOldAnswers(tx, maxAnswers)
}

// withoutNewerFields returns a refusal without the fields that the snapshots of an old format can't have.
func withoutNewerFields(tx *fsm.Tx, refused *fsm.Error) *fsm.Error {
	if refused == nil || !tx.ReplaysBefore(16) {
		return refused
	}

	old := &fsm.Error{Code: refused.Code, Message: refused.Message, Fields: refused.Fields}
	if !tx.ReplaysBefore(14) {
		old.Missing = refused.Missing
		old.Names = refused.Names
	}

	return old
}

// dropOldAnswers drops the answers that are too old and, beyond the limit, the oldest
// ones.
func dropOldAnswers(tx *fsm.Tx, limit int) {
	var expired []string
	now := tx.SureTime()
	for oldest := range tx.Requests.Since(0) {
		keep := now.Sub(oldest.CreatedAt) < keepAnswersFor && tx.Requests.Len()-len(expired) <= limit
		if keep || len(expired) == 16 {
			break
		}
		expired = append(expired, oldest.ID)
	}

	for _, id := range expired {
		tx.Requests.Delete(id)
	}
}
