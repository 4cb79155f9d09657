// Package config reads and checks the configuration of managers and agents: defaults, the
// configuration file and flags. It also checks whether a node can start with it, without
// writing anything.
//
// It may import the packages that validate the values of settings, and datadir.
package config
