package catalogcmd

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/warninglist"
)

// StoreWarnings stores the first warnings of a run that has ended, and drops those of an earlier
// attempt.
func StoreWarnings(tx *fsm.Tx, run string, texts []string) {
	texts = truncateTexts(texts)
	_, ok := tx.Warnings.Get(run)
	if ok || len(texts) > 0 {
		putWarnings(tx, &catalog.Warnings{Meta: fsm.Meta{ID: run}, Texts: texts})
	}
}

// storeOutput stores the other output of a run that has ended.
func storeOutput(tx *fsm.Tx, run string, log []string) {
	if len(log) == 0 {
		return
	}

	w := catalog.Warnings{Meta: fsm.Meta{ID: run}}
	if old, ok := tx.Warnings.Get(run); ok {
		w = *old
	}

	w.Log = truncateTexts(log)
	putWarnings(tx, &w)
}

// truncateTexts limits the number and the size of texts to what the state stores.
func truncateTexts(texts []string) (kept []string) {
	size := 0
	for _, text := range texts[:min(len(texts), catalog.MaxWarningsPerRun)] {
		text = check.Truncate(text, catalog.MaxWarningBytes)
		if size += len(text); size > catalog.MaxWarningBytesPerRun {
			break
		}
		kept = append(kept, text)
	}

	return kept
}

func putWarnings(tx *fsm.Tx, w *catalog.Warnings) {
	fsm.Put(tx, tx.Warnings, w)
	if tx.Warnings.Len() <= catalog.MaxRunsWithWarnings {
		return
	}

	for oldest := range tx.Warnings.Since(0) {
		fsm.Drop(tx, tx.Warnings, oldest.ID)
		return
	}
}

// StoreWarningList stores all warnings of a run that has ended, in place of those of an earlier
// attempt.
func StoreWarningList(tx *fsm.Tx, run string, all *warninglist.List) {
	if all == nil {
		fsm.Drop(tx, tx.WarningLists, run)
		return
	}

	w := &catalog.WarningList{Meta: fsm.Meta{ID: run}, List: *all}
	if len(w.Packed) > warninglist.MaxPacked {
		w.Omitted += w.Count
		w.Count = 0
		w.Packed = nil
	}

	w.Paths = truncateTexts(w.Paths[:min(len(w.Paths), catalog.MaxMissingPaths)])
	fsm.Put(tx, tx.WarningLists, w)
	size := 0
	for kept := range tx.WarningLists.All() {
		size += kept.Size()
	}

	var old []string
	for oldest := range tx.WarningLists.Since(0) {
		if size <= catalog.MaxTotalListBytes {
			break
		}
		size -= oldest.Size()
		old = append(old, oldest.ID)
	}

	for _, id := range old {
		fsm.Drop(tx, tx.WarningLists, id)
	}
}
