package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"

	"github.com/anishathalye/porcupine"
)

// A request and its answer, as ../lockers.ts records them. A client has only one request in flight at a time.
type request struct {
	Type, Who, Lock, Claim    string
	LeaseMs, CallMs, ReturnMs float64
	// For "lock" and "renew": the fencing number if the claim holds the lock, and 0 if it waits.
	Fence int64
	// For "renew" and "unlock": the claim did not exist any more. For "try": somebody else held the lock.
	IsRefused bool
	// Whether the request was sent more than once.
	IsResent bool
	// A mask with the one bit that identifies the client.
	client uint64
}

// The gateway first applies a "lock", "try" or "renew" request, and then reads the lock's state to build its response. Other requests can
// come in between, so the model has two operations for each: the request itself, and the read, which is called "look".
const look = "look"

type claim struct {
	id string
	// The time until which the claim must not expire: one lease after the client sent the last request that created or renewed it.
	safeUntilMs float64
}

type lock struct {
	// The queue of claims. The first one holds the lock.
	claims []claim
	// The greatest fencing number that was seen, and whether it is that of the present holder.
	fence      int64
	isOfHolder bool
	// A bit mask of the clients whose request has been applied, but whose response (the "look" operation) has not been read yet.
	looking uint64
	// Whether a duplicate of a refused "try" may still be in flight. A refusal does not use up the idempotency key, so that duplicate can
	// take the lock once it is free.
	hasLateCopy bool
	// The earliest time at which any later operation can have happened.
	nowMs float64
}

// The history does not record when a lease expires. So before each operation, the model branches: every claim whose lease could be over by
// then may or may not have expired.
var lockModel = porcupine.NondeterministicModel{
	Init: func() []any { return []any{lock{claims: []claim{}}} },
	Step: func(state, input, _ any) (next []any) {
		asked := input.(request)
		before := state.(lock)
		before.nowMs = math.Max(before.nowMs, asked.CallMs)
		for _, one := range before.afterExpiries(0, asked.ReturnMs) {
			if after, isPossible := one.after(asked); isPossible && after.nowMs <= asked.ReturnMs {
				next = append(next, after)
			}
		}
		return next
	},
	Equal: reflect.DeepEqual,
}

// Returns all possible states of the lock, if the claims from index `from` on may expire up to the time `untilMs`.
func (l lock) afterExpiries(from int, untilMs float64) []lock {
	all := []lock{l}
	if l.hasLateCopy && len(l.claims) == 0 {
		taken := l
		taken.claims = []claim{{id: "a late copy"}}
		all = append(all, taken)
	}
	for at := from; at < len(l.claims); at++ {
		if endMs := l.claims[at].safeUntilMs; endMs <= untilMs {
			rest := l.without(at)
			rest.nowMs = math.Max(rest.nowMs, endMs)
			all = append(all, rest.afterExpiries(at, untilMs)...)
		}
	}
	return all
}

// Returns the lock's state after a request, and whether the recorded answer is possible.
func (l lock) after(asked request) (lock, bool) {
	at := l.placeOf(asked.Claim)
	fresh := claim{asked.Claim, asked.CallMs + asked.LeaseMs}
	switch {
	case asked.Type == "try" && at != 0 && len(l.claims) > 0:
		l.hasLateCopy = l.hasLateCopy || asked.IsResent
		return l, asked.IsRefused
	case asked.Type == "lock" || asked.Type == "try":
		l.looking |= asked.client
		if at < 0 {
			l.claims = append(l.copyOfClaims(), fresh)
		}
		return l, !asked.IsRefused
	case asked.Type == look:
		isDue := l.looking&asked.client != 0
		l.looking &^= asked.client
		if at != 0 {
			return l, isDue && asked.Fence == 0
		}
		isRight := (l.isOfHolder && asked.Fence == l.fence) || (!l.isOfHolder && asked.Fence > l.fence)
		l.fence, l.isOfHolder = asked.Fence, true
		return l, isDue && isRight
	case at < 0:
		return l, asked.IsRefused
	case asked.Type == "renew":
		l.looking |= asked.client
		l.claims = l.copyOfClaims()
		l.claims[at] = fresh
		return l, !asked.IsRefused
	default:
		return l.without(at), !asked.IsRefused
	}
}

func (l lock) placeOf(id string) int {
	for at, one := range l.claims {
		if one.id == id {
			return at
		}
	}
	return -1
}

func (l lock) copyOfClaims() []claim {
	return append([]claim{}, l.claims...)
}

func (l lock) without(at int) lock {
	l.claims = append(l.copyOfClaims()[:at], l.claims[at+1:]...)
	l.isOfHolder = l.isOfHolder && at > 0
	return l
}

// Locks are independent of each other, so each one is checked separately.
func checkLocks(input io.Reader) (verdict string, isLinearizable bool, err error) {
	byLock, count, err := parseLocks(input)
	if err != nil {
		return "", false, err
	}
	for name, operations := range byLock {
		if !porcupine.CheckOperations(lockModel.ToModel(), operations) {
			return "not linearizable: the lock " + name, false, nil
		}
	}
	return fmt.Sprintf("linearizable: %d requests", count), true, nil
}

func parseLocks(input io.Reader) (byLock map[string][]porcupine.Operation, count int, err error) {
	byLock = map[string][]porcupine.Operation{}
	clients := map[string]uint64{}
	add := func(asked request) {
		operation := porcupine.Operation{Input: asked, Call: int64(1000 * asked.CallMs), Return: int64(1000 * asked.ReturnMs)}
		byLock[asked.Lock] = append(byLock[asked.Lock], operation)
	}
	for decoder := json.NewDecoder(input); ; count++ {
		var asked request
		if err := decoder.Decode(&asked); err == io.EOF {
			break
		} else if err != nil {
			return nil, 0, fmt.Errorf("line %d: %w", count+1, err)
		}
		if clients[asked.Who] == 0 {
			clients[asked.Who] = 1 << len(clients)
		}
		if asked.client = clients[asked.Who]; asked.client == 0 {
			return nil, 0, errors.New("it has more than 64 clients")
		}
		add(asked)
		if asked.Type != "unlock" && !asked.IsRefused {
			asked.Type = look
			add(asked)
		}
	}
	if count == 0 {
		return nil, 0, errors.New("it has no request")
	}
	return byLock, count, nil
}
