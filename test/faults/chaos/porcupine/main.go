// Command porcupine asks Porcupine whether a history is linearizable: that of posts (../history.ts), or that of locks
// (../lockers.ts).
//
//	porcupine posts < history.jsonl
//	porcupine locks < locks.jsonl
//
// It exits with 0 if the history is linearizable, with 1 if it is not, and with 2 if it cannot be read.
package main

import (
	"fmt"
	"io"
	"os"
)

var checks = map[string]func(io.Reader) (verdict string, isLinearizable bool, err error){
	"posts": checkPosts,
	"locks": checkLocks,
}

func main() {
	if len(os.Args) != 2 || checks[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: porcupine posts|locks < FILE")
		os.Exit(2)
	}
	verdict, isLinearizable, err := checks[os.Args[1]](os.Stdin)
	if err != nil {
		fmt.Fprintln(os.Stderr, "porcupine: cannot read the history:", err)
		os.Exit(2)
	}
	fmt.Println(verdict)
	if !isLinearizable {
		os.Exit(1)
	}
}
