// Package rival runs the programs that bcm is compared with: etcd, nginx, restic and kopia. It
// builds those that are not installed.
package rival
