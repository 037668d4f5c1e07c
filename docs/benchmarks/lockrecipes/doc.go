// Package lockrecipes tests the recipes of docs/locktest/README.md. It is part of the benchmarks
// module so that the main module does not depend on the Redis clients that they use.
package lockrecipes
