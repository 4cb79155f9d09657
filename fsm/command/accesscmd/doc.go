// Package accesscmd has the commands that change users, groups and access lists.
package accesscmd
