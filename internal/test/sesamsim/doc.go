// Package sesamsim is a simulated SEP sesam server: its port, its login, its resources, and the faults
// that tests can ask for.
//
// Each resource has a file with its [table.Schema] and its routes. The filters, the references and the
// resource's part of the data file are derived from the schema. Comments with "Assumption" mark
// behaviour that isn't documented; clients must not rely on it.
package sesamsim
