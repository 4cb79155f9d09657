// Package conninfo reads PostgreSQL's connection strings, so that the cluster can judge them without a driver.
package conninfo
