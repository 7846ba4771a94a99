package conformance

import (
	"iter"
	"runtime"
	"slices"

	configurator "configurator.dev/sdk"
)

func init() {
	configurator.Register(
		configurator.Handler{Name: "ecosystem-control", Run: control},
		configurator.Handler{Name: "ecosystem-spin", Run: spin},
	)
}

// Uses each way in which Go's runtime enters a function in its middle. The build rewrites these entries.
func control(*configurator.Input) (*configurator.Output, error) {
	return &configurator.Output{Output: []int{recovered(nil), recoveredInLoop(3), switched(), grown(2000)}}, nil
}

func recovered(missing *int) (result int) {
	defer func() {
		if recover() != nil {
			result = 1
		}
	}()
	return *missing
}

func recoveredInLoop(count int) (result int) {
	defer func() { result *= 10 }()
	for range count {
		defer func() { _ = recover(); result++ }()
	}
	panic("recovered")
}

func switched() (sum int) {
	numbers := make(chan int)
	go func() {
		defer close(numbers)
		next, stop := iter.Pull(slices.Values([]int{1, 2, 3}))
		defer stop()
		for number, ok := next(); ok; number, ok = next() {
			numbers <- number
		}
		runtime.Goexit()
	}()
	for number := range numbers {
		runtime.GC()
		sum += number
	}
	return sum
}

func grown(depth int) int {
	if depth == 0 {
		return 0
	}
	var frame [32]int
	frame[depth%32] = 1
	return grown(depth-1) + slices.Max(frame[:])
}

func spin(*configurator.Input) (*configurator.Output, error) {
	for {
	}
}
