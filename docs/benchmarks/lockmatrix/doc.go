// Package lockmatrix tests docs/locktest/README.md: its recipes, and its results for the chapters'
// locks and two libraries. It is part of the benchmarks module so that the main module does not
// depend on those libraries, or on other Redis clients.
package lockmatrix
