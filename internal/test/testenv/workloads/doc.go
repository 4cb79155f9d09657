// Package workloads starts PostgreSQL servers, libvirt and virtual machines for tests, benchmarks and the simulation.
package workloads
