package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

// The manual's loops import the snapshots of real repositories.
func TestMovingIn(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "1", "--backup-managers", "1", "--sesam", "0")

	t.Run("restic", func(t *testing.T) {
		testMovingIn(emptyKitchen(t, g, "restic", "jq"), "restic", "restic init",
			"restic backup --host restic --time '2024-%02d-15 04:00:00' $PWD/data")
	})
	t.Run("borg", func(t *testing.T) {
		testMovingIn(emptyKitchen(t, g, "borg"), "borg", "borg init -e repokey",
			"borg create --timestamp 2024-%02d-15T02:00:00 '::month %[1]d' $PWD/data")
	})
}

func testMovingIn(k *kitchen, program, create, backUp string) {
	k.exports += `export TZ=Etc/GMT-2 RESTIC_REPOSITORY=$PWD/old RESTIC_PASSWORD=pw RESTIC_CACHE_DIR=$PWD/cache \
		BORG_REPO=$PWD/old BORG_PASSPHRASE=pw BORG_BASE_DIR=$PWD/cache name=` + program + "\n"
	k.must(create+` && mkdir data && bcm client add $name &&
		bcm task add $name --client $name --path $PWD/data --max-age 1h --keep-last 1`, "")
	makeTree(k.t, k.dir+"/data", 20, 1)

	months := testenv.Size(2, 12)
	for month := months; month > 0; month-- { // the file keeps its size and time
		k.must(fmt.Sprintf("echo %02d > data/month && touch -d 2020-01-01 data/month && cp -a data %[1]d", month), "")
		k.must(fmt.Sprintf(backUp, month), "")
	}

	loop := strings.NewReplacer("/srv/data", k.dir+"/data", "/var/tmp", k.dir, "web-1", program).
		Replace(scriptsOf(k.t, "moving-in.md", program)[0])
	k.must(loop, "succeeded")
	k.must(loop, "nothing was added")
	k.must("export RESTIC_PASSWORD=no BORG_PASSPHRASE=no\n! {\n"+loop+"}", "0 snapshots done")

	var all struct {
		Items []struct {
			ID      string
			TakenAt time.Time `json:"taken_at"`
		}
	}
	k.mustCall(http.MethodGet, "/v1/backups?sort=started_at&client="+program, nil, &all)
	if len(all.Items) != months {
		k.t.Fatalf("got %v, want %d imports", all.Items, months)
	}

	for i, b := range all.Items {
		if want := time.Date(2024, time.Month(i+1), 15, 2, 0, 0, 0, time.UTC); !b.TakenAt.Equal(want) {
			k.t.Errorf("got the date %v, want %v", b.TakenAt, want)
		}

		k.mustRun("backup", "restore", b.ID, "--node", "backup-1", "--target", k.dir+"/"+b.ID)
		sameTree(k.t, fmt.Sprint(k.dir, "/", i+1), k.dir+"/"+b.ID)
	}

	k.must("bcm find month --client $name --json", "2024-01-15T02:00:00Z")
	k.awaitExit(0, program+" +new", "protection", "list")
	k.must("! bcm backup run $name --taken 2024-01-01T00:00:00Z", "can't belong to a task")
	k.must("! bcm backup run --client $name --path $PWD/data --taken 2024-01-01", "with its zone")
	k.must("! bcm backup run --client $name --path $PWD/data --taken $(date -Is -d tomorrow)", "in the future")
}
