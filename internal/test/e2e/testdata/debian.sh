#!/bin/bash
# Installs a small Debian with a name server into a folder. Its tar file is kept for later runs.
# Usage: debian.sh TAR FOLDER UUID
set -eu
if [ ! -e "$1" ]; then
	mmdebstrap --quiet --variant=essential --format=tar \
		--dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
		--include=linux-image-cloud-amd64,grub-pc,systemd-sysv,udev,dbus,fdisk,zstd,bind9,qemu-guest-agent \
		bookworm "$1.new"
	mv "$1.new" "$1"
fi

tar -xf "$1" --numeric-owner -C "$2"
cd "$2"
echo "UUID=$3 / ext4 defaults 0 0" >etc/fstab
mkdir -p boot/grub
cat >boot/grub/grub.cfg <<END
search --fs-uuid --set $3
linux /vmlinuz root=UUID=$3 console=ttyS0 quiet
initrd /initrd.img
boot
END

cat >etc/rc.local <<END
#!/bin/sh
until rndc status; do sleep 2; done
echo "written by the guest" >/written && sync
echo "named answers" >/dev/ttyS0
END
chmod +x etc/rc.local
