package machine

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/spec"
	"bcm/fsm/table"
)

const (
	keepAnswersFor = 24 * time.Hour // by the time of the log
	maxAnswers     = 100_000        // the oldest are dropped first
)

func storeAnswer(tx *fsm.Tx, key string, sum []byte, result fsm.Result, refused *fsm.Error) {
	if refused != nil && tx.Version() < spec.Since {
		refused = &fsm.Error{Code: refused.Code, Message: refused.Message, Fields: refused.Fields}
	}

	tx.Requests.Set(&fsm.StoredAnswer{
		Meta: table.Meta{
			ID:        key,
			CreatedAt: tx.At,
			UpdatedAt: tx.At,
			Index:     tx.Index,
		},
		Sum:    sum,
		Result: result,
		Err:    refused,
	})

	dropOldAnswers(tx, maxAnswers)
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
