package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/anishathalye/porcupine"
)

// Porcupine's memory grows with the square of the operations, so it gets them in parts of about this many.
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

// An append-only list can end up as the list that was read only if it is always a prefix of that list. So the model's state is just a
// length, and a wrong order fails at its first append instead of at the final read.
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

// A part ends where no operation is in flight, so every linearization puts the whole part before everything that follows.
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
