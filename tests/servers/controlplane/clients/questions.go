package main

import (
	"bufio"
	"context"
	"os"
	"strings"
	"sync"
)

// queries holds the handlers for a test's queries on standard input, keyed by the first word.
var queries = struct {
	sync.Mutex
	known map[string]func(argument string) line
}{known: map[string]func(string) line{}}

// onQuery registers a handler for lines that begin with this word.
func onQuery(word string, handle func(argument string) line) {
	queries.Lock()
	defer queries.Unlock()
	queries.known[word] = handle
}

// serveQueries handles queries until standard input closes, and then ends the program.
func serveQueries(end context.CancelFunc) {
	defer end()
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		word, argument, _ := strings.Cut(lines.Text(), " ")
		queries.Lock()
		known := queries.known[word]
		queries.Unlock()
		if known == nil {
			emit(line{"unknown": word})
			continue
		}
		emit(known(argument))
	}
}
