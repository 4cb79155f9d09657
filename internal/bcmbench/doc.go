// Bcmbench measures the performance of bcm and prints the results beside the goals. It starts
// its own grid on the loopback interface, in a temporary directory, and stops it at the end.
// The figures of tables and snapshots come from the benchmarks of package fsm.
//
// It is made for shared, noisy machines: rounds are interleaved, medians are printed with the
// lowest and highest round, and the machine's load is printed above the table. Missed goals
// aren't errors. The CPU time per operation, summed over all managers, varies least.
//
// This package has the measurements; [parts] lists them. The packages below it start
// grids and other programs, send requests, and print the report.
package main
