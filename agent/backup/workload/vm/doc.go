// Package vm backs up a virtual machine of libvirt and QEMU: domain.xml, a raw image of each disk, and the state of
// its firmware and its TPM.
//
// The guest is frozen only while libvirt begins a backup job. QEMU then serves the disks as they were at that
// moment, and saves what the guest overwrites to scratch files. So a slow storage doesn't slow the guest down.
//
// A freeze and a job would outlive a killed agent. [CleanUp] undoes them. It is called after the backup, by a
// watchdog process, at the next start of the agent, and before the next backup.
package vm
