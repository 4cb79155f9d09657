# Runs Ceph in the current directory, with its objects in memory. The arguments are the program of its
# gateway, the address of its S3 API, and a second free address.
set -eu
cluster=$(cat /proc/sys/kernel/random/uuid) osd=$(cat /proc/sys/kernel/random/uuid)

cat >ceph.conf <<END
[global]
fsid = $cluster
mon host = [v2:$3]
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind msgr1 = false
ms mon client mode = crc
auth cluster required = none
auth service required = none
auth client required = none
run dir = $PWD
crash dir = $PWD
log file = /dev/null
mon cluster log file = /dev/null
mon data = $PWD/monitor
mon data avail crit = 1
osd data = $PWD/data
osd objectstore = memstore
memstore device bytes = 4294967296
osd crush chooseleaf type = 0
osd pool default size = 1
osd pool default pg num = 1
osd pool default pgp num = 1
rgw data = $PWD
rgw frontends = beast endpoint=$2
rgw thread pool size = 16
END

export CEPH_CONF=$PWD/ceph.conf

monmaptool --create --addv a "[v2:$3]" --fsid "$cluster" monitors
ceph-mon --mkfs -i a --monmap monitors
setpriv --pdeathsig KILL ceph-mon -f -i a &

ceph osd new "$osd"
ceph-osd --mkfs -i 0 --osd-uuid "$osd"
setpriv --pdeathsig KILL ceph-osd -f -i 0 &

radosgw-admin user create --uid admin --display-name admin --access-key "$ACCESS_KEY" --secret "$SECRET_KEY" >/dev/null
touch ready
exec "$1" -f
