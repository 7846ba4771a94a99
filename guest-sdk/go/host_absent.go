//go:build !configurator_cached_reads

package configurator

// hostTryRead is nil in native tests, and in modules that an earlier `configurator build` compiles.
var hostTryRead func(reads []Request) []RequestResult

func hostPrepare(any) {}
