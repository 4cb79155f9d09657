package kopia

import (
	"fmt"
	"os/exec"
	"testing"

	"bcm/fsm"
	"bcm/internal/test/testenv"
)

func TestBusyImageIsTorn(t *testing.T) {
	testenv.Long(t, "starts qemu-io for each block that is read")
	programs(t, "qemu-utils and e2fsprogs", "qemu-img", "qemu-io", "mkfs.ext4")
	for _, c := range []struct{ name, format, create string }{
		{"by-header", "qcow2", "qemu-img create -f qcow2 $f 8M"},
		{"by-content", "raw", "mkfs.ext4 -q $f 1M"},
		{"by-name.img", "raw", "truncate -s 1M $f"},
		{"by-size", "raw", "truncate -s 32M $f"},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := newTornEnv(t, t.TempDir())
			shellIn(t, e.dir, "f="+c.name+"; "+c.create)
			e.meanwhile(func(step int) {
				write := fmt.Sprintf("write -P %d 512k 4k", step%255+1)
				guest := exec.CommandContext(t.Context(), "qemu-io", "-tunsafe", "-f", c.format, "-c", write, c.name)
				guest.Dir = e.dir
				if out, err := guest.CombinedOutput(); err != nil {
					t.Errorf("%v: %s", err, out)
				}
			})

			e.wantLacks("busy", e.run(), "torn_file:"+c.name)
			if c.name == "by-size" {
				e.wantLacks("in ranges", e.divided(), "torn_file:"+c.name)
			}

			e.rest()
			snap := e.run()
			e.wantLacks("stopped", snap, "")
			assertSameTree(t, e.dir, e.restore(snap.ID))
		})
	}
}

func TestImagesNeedTheirBackingFiles(t *testing.T) {
	programs(t, "qemu-utils", "qemu-img")
	e := newTornEnv(t, gridOfFiles(t, 3, 10))
	shellIn(t, e.dir, `new() { qemu-img create -f qcow2 "$@" 8M; }
		mkdir far; new far/a; new far/b; new d0/base; ln -s ../far/b d0/link
		new -F qcow2 -b $PWD/far/a d0/absolute; new -F qcow2 -b link d0/linked; new -F qcow2 -b ../d0/base d1/near
		new -o data_file=$PWD/far/data d2/split
		new -u -F raw -b nbd:unix:/none d2/served; new -u -F raw -b 'json:{"driver":"null-co"}' d2/described
		{ printf 'QFI\373'; head -c 16380 /dev/zero | tr '\0' '\377'; } >d2/junk`)

	const all = "outside:far/a outside:far/b outside:far/data"
	e.source.Paths = e.paths("d0 d1 d2")
	e.wantLacks("read", e.run(), all)
	e.wantLacks("unchanged", e.run(), all)
	e.wantLacks("divided", e.divided(), all)

	e.wantLacksBeside(fsm.Source{Paths: e.paths("far")}, "")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("."), Exclude: []string{"b"}}, "outside:far/b")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("."), Exclude: []string{"far/"}}, all)

	e.source = fsm.Source{Paths: e.paths("."), Exclude: []string{"base"}}
	e.wantLacks("excluded", e.run(), "outside:d0/base")
}

func TestMissingPartsAreOmissions(t *testing.T) {
	programs(t, "qemu-utils", "qemu-img")
	const server = "mkdir global pg_tblspc; echo x >global/pg_control; "

	for script, lacks := range map[string]string{
		"qemu-img create -f qcow2 -u -F raw -b gone vm 8M":                  ":gone",
		"ln -s gone link; qemu-img create -f qcow2 -u -F raw -b link vm 8M": ":link",
		server + "ln -s $PWD/gone pg_wal":                                   ":gone",
		server + "ln -s ../gone pg_tblspc/16384":                            ":gone",
		server + "mkdir pg_xlog empty; ln -s ../empty pg_tblspc/16384":      "",
	} {
		e := newTornEnv(t, t.TempDir())
		shellIn(t, e.dir, script)
		e.wantLacks(script, e.run(), lacks)
	}
}

func TestTaskThatExcludesAllFilesCoversNothing(t *testing.T) {
	e := newTornEnv(t, t.TempDir())
	shellIn(t, e.dir, "mkdir -p pg/global wal/sub; touch pg/global/pg_control wal/sub/01 wal/x; ln -s ../wal pg/pg_wal")
	e.source.Paths = e.paths("pg")

	e.wantLacksBeside(fsm.Source{Paths: e.paths("."), Exclude: []string{"wal/*"}}, "outside:wal")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("wal"), Exclude: []string{"0?", "x"}}, "outside:wal")
	e.wantLacksBeside(fsm.Source{Paths: e.paths("."), Exclude: []string{"x"}}, "")
}
