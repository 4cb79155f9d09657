package sesam

import (
	"regexp"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

// savesetID has the level and the start of a backup, as in SF20260301130000000@9DdOQVSaem6.
var savesetID = regexp.MustCompile(`^S([A-Z])(\d{14})`)

// withStandIns lets good copies take the place of their originals, because a restore then uses the copy. An original
// that is still listed lasts as long as its copies. zone is that of the server.
func withStandIns(runs []run, pools poolRetentions, zone *time.Location) []run {
	listed := make(map[string]int, len(runs))
	for i, r := range runs {
		listed[r.saveset] = i
	}

	for _, copied := range runs {
		if copied.copyOf == "" || !isGood(copied.status) {
			continue
		}

		i, isListed := listed[copied.copyOf]
		original, isDated := standIn(copied, zone)

		switch {
		case isDated && !isListed:
			listed[copied.copyOf], runs = len(runs), append(runs, original)
		case isDated && runs[i].isDeleted():
			runs[i] = original
		case isListed && runs[i].expiresAt != 0:
			runs[i].expiresAt = max(runs[i].expiresAt, pools.expiryOf(copied))
		}
	}

	return runs
}

// standIn returns the original of a copy, if its id tells its time. The copy may be much younger.
func standIn(copied run, zone *time.Location) (original run, isDated bool) {
	parts := savesetID.FindStringSubmatch(copied.copyOf)
	if parts == nil {
		return run{}, false
	}

	start, err := time.ParseInLocation("20060102150405", parts[2], zone)
	if err != nil {
		return run{}, false
	}

	original = run{
		saveset:   copied.copyOf,
		at:        min(table.At(start), copied.at),
		client:    copied.client,
		clientID:  copied.clientID,
		status:    copied.status,
		level:     sesamdoc.LevelOf(parts[1]),
		pool:      copied.pool,
		expiresAt: copied.expiresAt,
	}
	if original.level == fsm.Full && copied.full.At != 0 {
		original.full = fsm.FullRun{At: original.at, Saveset: original.saveset, Bytes: copied.full.Bytes}
	}

	return original, true
}
