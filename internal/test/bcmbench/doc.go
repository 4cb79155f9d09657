// Command bcmbench measures the figures of docs/reference/benchmarks.md and prints them beside their goals. Each
// of its parts starts a grid on the loopback interface, in a temporary directory, and stops it at
// the end. A missed goal isn't an error.
//
// It is made for shared, noisy machines: compared programs take turns, and each median is printed
// with the lowest and highest round. The CPU time of an operation varies least.
package main
