package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/anishathalye/porcupine"
)

// Porcupine's memory use is quadratic in the number of operations, so a history is checked in parts of about this many operations.
const partSize = 2000

// The return time of a post that never got an outcome.
const never = math.MaxInt64 - 1

// The input of the final read. The input of every other operation is the text to append.
type read struct{}

// A room is a list, a post appends to it, and the list is read once at the end.
func checkPosts(input io.Reader) (verdict string, isLinearizable bool, err error) {
	operations, list, err := parsePosts(input)
	if err != nil {
		return "", false, err
	}
	for done := 0; done < len(operations); {
		part := firstPart(operations[done:])
		if !porcupine.CheckOperations(listModel(list, done), part) {
			return fmt.Sprintf("not linearizable: operations %d to %d", done+1, done+len(part)), false, nil
		}
		done += len(part)
	}
	return fmt.Sprintf("linearizable: %d operations", len(operations)), true, nil
}

// Models a room as an append-only list. Such a list can end up equal to the final read only if it is a prefix of that read at all times. So
// the model's state is just the list's length, and a wrong order is rejected at the first wrong append.
func listModel(list []string, firstLength int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return firstLength },
		Step: func(state, input, _ any) (bool, any) {
			length := state.(int)
			if text, isAppend := input.(string); isAppend {
				return length < len(list) && list[length] == text, length + 1
			}
			return length == len(list), length
		},
	}
}

// Returns the first part of the history that can be checked on its own. It ends at a moment when no operation is in flight, so every valid
// order puts all of its operations before all later ones.
func firstPart(operations []porcupine.Operation) []porcupine.Operation {
	var lastReturn int64
	for at, operation := range operations {
		if at >= partSize && operation.Call > lastReturn {
			return operations[:at]
		}
		if operation.Return > lastReturn {
			lastReturn = operation.Return
		}
	}
	return operations
}

// Returns the operations in the order of their calls, and the list that was read. An event's time is its line number.
func parsePosts(input io.Reader) (operations []porcupine.Operation, list []string, err error) {
	var posts []porcupine.Operation
	acknowledged := map[string]int64{}
	isKept := map[string]bool{}
	decoder := json.NewDecoder(input)
	for line := int64(1); ; line++ {
		var event struct{ Type, Text string }
		if err := decoder.Decode(&event); err == io.EOF {
			break
		} else if err != nil {
			return nil, nil, fmt.Errorf("line %d: %w", line, err)
		}
		switch event.Type {
		case "post":
			posts = append(posts, porcupine.Operation{Input: event.Text, Call: line, Return: never})
		case "ack":
			acknowledged[event.Text] = line
		case "kept":
			list = append(list, event.Text)
			isKept[event.Text] = true
		}
	}
	if len(posts) == 0 {
		return nil, nil, errors.New("it has no post")
	}
	for _, post := range posts {
		text := post.Input.(string)
		if line, has := acknowledged[text]; has {
			post.Return = line
		} else if !isKept[text] {
			continue // A post without an outcome need not have happened.
		}
		operations = append(operations, post)
	}
	return append(operations, porcupine.Operation{Input: read{}, Call: never + 1, Return: never + 1}), list, nil
}
