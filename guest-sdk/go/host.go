//go:build configurator_cached_reads

package configurator

import _ "unsafe" // For go:linkname.

// hostTryRead asks the host for cached reads. `configurator build` sets the build tag and supplies the body. The linker drops it, and so the
// module's import, unless the module has a straight-line handler.
//
//go:linkname hostTryRead
func hostTryRead(reads []Request) []RequestResult

// hostPrepare announces a straight-line handler to the build, with a nil pointer to the type of its object.
//
//go:linkname hostPrepare
func hostPrepare(object any)
