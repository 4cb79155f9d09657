package fsm_test

import (
	"testing"

	"bcm/fsm"
)

func TestPasswordsInSources(t *testing.T) {
	const has, lacks = true, false

	for _, test := range []struct {
		source fsm.Source
		want   bool
	}{
		{fsm.Source{Postgres: "postgresql+psycopg2://u:pw@h/db"}, has},
		{fsm.Source{Postgres: "host=h dbname='postgresql://u:pw@h/db'"}, has},
		{fsm.Source{Postgres: "host=h scram_client_key=pw"}, has},
		{fsm.Source{Postgres: "postgres://h/db?pass%77ord=pw"}, has},
		{fsm.Source{Postgres: "postgres://h:5432/db?user=u%40corp"}, lacks},
		{fsm.Source{Postgres: "host=::1,db-2 port=5432,5433 user=u@corp passfile=/etc/pgpass"}, lacks},
		{fsm.Source{Postgres: "postgres://u@h/db"}, lacks},
		{fsm.Source{Postgres: "postgres://u@[::1]:5432,db-2:5433/db"}, lacks},
		{fsm.Source{Postgres: "postgres://u%40corp@h/db"}, lacks},
		{fsm.Source{Postgres: "postgres:///db?host=/run/postgresql"}, lacks},
		{fsm.Source{VM: "qemu+ssh://root@h/system"}, lacks},
		{fsm.Source{Postgres: "postgresql://u@h:5432/db?sslmode=require"}, lacks},
		{fsm.Source{Postgres: "host=h dbname='postgresql://u@h/db'"}, lacks},
		{fsm.Source{Paths: []string{"//u:pw@h/share"}}, has},
		{fsm.Source{Paths: []string{"//u@corp.com:pw@h/share"}}, has},
		{fsm.Source{Paths: []string{"smb://u@corp.com:pw@h/share"}}, has},
		{fsm.Source{Paths: []string{"/srv"}, As: []string{"h:/var/mail/ada@example.org"}}, lacks},
		{fsm.Source{Paths: []string{"/srv"}, As: []string{"root@h:/var/mail/ada@example.org"}}, lacks},
		{fsm.Source{Paths: []string{"smb://u:pw/1@h/share"}}, has},
		{fsm.Source{Paths: []string{"//h/share,username=u,password=pw"}}, has},
		{fsm.Source{Paths: []string{"/srv"}, As: []string{"u:pw@h:/srv"}}, has},
		{fsm.Source{Paths: []string{"/var/mail/ada@example.org", "/mnt/tank/.zfs/snapshot/02:00@daily"}}, lacks},
		{fsm.Source{Paths: []string{"/srv"}, Exclude: []string{"*@eaDir", "password=*"}}, lacks},
		{fsm.Source{VM: "esx://h/?password=pw"}, has},
	} {
		if err := test.source.CheckNoPassword(); (err != nil) != test.want {
			t.Errorf("%+v: got %v, want a refusal: %v", test.source, err, test.want)
		}
	}
}
