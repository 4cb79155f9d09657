# Contents of the .deb and .rpm packages. make dist sets the variables: ROOT has the files as
# deploy/install.sh lays them out.
name: bcm
arch: ${ARCH}
version: ${VERSION}
version_schema: none
release: "1"
section: admin
priority: optional
maintainer: The bcm authors
license: Apache-2.0
description: |
  Backup Cluster Manager
  Backs up many machines with a grid of servers that work as one system.
  The package has managers, backup managers and storages, and the command line.
contents:
  - {src: "${ROOT}/usr/bin/bcm", dst: /usr/bin/bcm, expand: true, file_info: {mode: 0755}}
  - {src: "${ROOT}/usr/lib/systemd/system/*", dst: /usr/lib/systemd/system/, expand: true}
  - {src: "${ROOT}/usr/share/man/man1/*", dst: /usr/share/man/man1/, expand: true}
  - {src: "${ROOT}/usr/share/bash-completion/completions/bcm", dst: /usr/share/bash-completion/completions/bcm, expand: true}
  - {src: "${ROOT}/usr/share/fish/vendor_completions.d/bcm.fish", dst: /usr/share/fish/vendor_completions.d/bcm.fish, expand: true}
  - {src: "${ROOT}/usr/share/zsh/site-functions/_bcm", dst: /usr/share/zsh/site-functions/_bcm, expand: true, packager: rpm}
  - {src: "${ROOT}/usr/share/zsh/site-functions/_bcm", dst: /usr/share/zsh/vendor-completions/_bcm, expand: true, packager: deb}
  - {src: "${ROOT}/usr/share/bcm", dst: /usr/share/bcm, type: tree, expand: true}
  - {src: "${ROOT}/usr/share/doc/bcm/*", dst: /usr/share/doc/bcm/, expand: true}
  # An upgrade keeps a changed configuration. dpkg would ask about it each time that a comment in
  # the original changes, and stop without a terminal. So postinstall.sh creates the files there.
  - {dst: /etc/bcm, type: dir, file_info: {mode: 0755}}
  - {src: "${ROOT}/etc/bcm/bcm.yaml", dst: /etc/bcm/bcm.yaml, type: config|noreplace, expand: true, file_info: {mode: 0640}, packager: rpm}
  - {src: "${ROOT}/etc/bcm/agent.yaml", dst: /etc/bcm/agent.yaml, type: config|noreplace, expand: true, file_info: {mode: 0640}, packager: rpm}
scripts:
  postinstall: deploy/postinstall.sh
  preremove: deploy/dist/preremove.sh
  postremove: deploy/dist/postremove.sh
rpm:
  requires: {post: [/usr/sbin/useradd]}
  summary: Backup Cluster Manager
