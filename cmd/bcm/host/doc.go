// Package host reads and changes what bcm has on the machine that it runs on: the installed program, and the systemd
// services of its nodes with their configurations.
//
// A host has at most one manager. Its first agent is the service bcm-agent, and each further one is an instance of
// bcm-agent@.service. Agents never share a process, because a certificate fixes the roles of its node.
package host
