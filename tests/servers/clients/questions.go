package main

import (
	"bufio"
	"context"
	"os"
	"strings"
	"sync"
)

// questions holds the handlers for a test's queries on standard input, keyed by the first word.
var questions = struct {
	sync.Mutex
	known map[string]func(argument string) line
}{known: map[string]func(string) line{}}

// onQuestion registers a handler for lines that begin with this word.
func onQuestion(word string, answer func(argument string) line) {
	questions.Lock()
	defer questions.Unlock()
	questions.known[word] = answer
}

// answer handles queries until standard input closes, and then ends the program.
func answer(end context.CancelFunc) {
	defer end()
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		word, argument, _ := strings.Cut(lines.Text(), " ")
		questions.Lock()
		known := questions.known[word]
		questions.Unlock()
		if known == nil {
			say(line{"unknown": word})
			continue
		}
		say(known(argument))
	}
}
