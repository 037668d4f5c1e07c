package levelgen

import (
	"time"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/tools/game"
)

// LevelSpec defines a level's lock, text and rules.
type LevelSpec struct {
	Lock string // the chapter's number
	game.Text
	rules
}

// rules say which moves a level offers and how its clients behave.
type rules struct {
	stepCommands bool          // each command stays in flight until the player delivers it
	finishInTime bool          // holders start to release one second before the key expires
	sells        bool          // holders sell the last item in stock
	fault        string        // sim.Crashes or sim.Freezes, which can happen once
	maxWaits     int           // how often the player can advance the clock
	probeAt      time.Duration // the earliest time at which client C tries the lock
}

// unlimitedWaits exceeds the number of waits in any schedule.
const unlimitedWaits = 9

// introducesC ends the introduction of each level in which the holders sell nothing.
const introducesC = " After your last move, a third client, C, tries the lock."

// Specs lists the levels in order. A player can start at any of them.
var Specs = []LevelSpec{{
	Lock: "01",
	Text: game.Text{
		Title: "Crash",
		Goal:  "Block every client forever.",
		Intro: "The lock is a Redis key, which should expire after 30 seconds: its time to " +
			"live (TTL). You can crash one client while it uses the lock." + introducesC,
		Hint: "Acquiring this lock takes two commands.",
		Broken: "{1} crashed between SETNX and PEXPIRE, so its key has no TTL and never " +
			"expires. An hour later, client C still finds the lock busy. This is a " +
			"deadlock.",
		Safe:    "An hour later, client C acquires the lock.",
		Next:    "Lock 02 creates the key and sets its TTL atomically, with SET NX PX.",
		Pending: "not sent yet", // or a crash could not stop it
	},
	rules: rules{stepCommands: true, fault: sim.Crashes, probeAt: time.Hour},
}, {
	Lock: "02",
	Text: game.Text{
		Title: "Release race",
		Goal:  "Make one client delete the other's lock.",
		Intro: "The key holds its owner's token and expires after 30 seconds. The work " +
			"always ends in time, but the network can delay a command." + introducesC,
		Hint: "To release, a client checks its token (GET) and then deletes the key (DEL).",
		Broken: "This is a check-then-act race. {1}'s GET returned its own token, but before " +
			"its DEL arrived, the key expired and {2} acquired the lock. The DEL removed " +
			"{2}'s key, so client C acquires the lock before {2} has released it.",
		Safe:    "Neither client deleted the other's lock.",
		Next:    "Lock 03 compares and deletes atomically.",
		Pending: "in flight",
	},
	rules: rules{stepCommands: true, finishInTime: true, maxWaits: unlimitedWaits},
}, {
	Lock: "03",
	Text: game.Text{
		Title: "Atomic release",
		Goal:  "Try again: make one client delete the other's lock.",
		Intro: "The release is now one Lua script. As in level 2, the work always ends in " +
			"time, but the network can delay a command." + introducesC,
		Safe: "Neither client deleted the other's lock.",
		Proof: "Redis runs a Lua script atomically, so no client can acquire the lock " +
			"between the comparison and the delete.",
		Bounds: "The search covers two clients that each try to acquire the lock once and " +
			"finish their work within the TTL.",
		Next:    "What if the work takes longer than the TTL?",
		Pending: "in flight",
	},
	rules: rules{stepCommands: true, finishInTime: true, maxWaits: unlimitedWaits},
}, {
	Lock: "03",
	Text: game.Text{
		Title: "Slow holder",
		Goal:  "Get both clients into the critical section at once.",
		Intro: "A shop has one item left, and the lock holder sells it. The sale can now " +
			"take longer than the key's 30-second TTL.",
		Hint: "Redis expires the key even if its holder is still working.",
		Broken: "Mutual exclusion is violated, and both clients sold the last item. {2}'s " +
			"key expired during its work, and {2} did not notice.",
		Safe: "The clients were never in the critical section together.",
		Next: "Lock 04 adds a watchdog, which renews the TTL while the holder works.",
	},
	rules: rules{sells: true, maxWaits: unlimitedWaits},
}, {
	Lock: "04",
	Text: game.Text{
		Title: "GC pause",
		Goal:  "Sell the last item twice.",
		Intro: "The holder sells a shop's last item. A watchdog now renews its key's TTL, " +
			"so waiting is not enough. But you can freeze one client in the middle of " +
			"its work, as a long GC pause or a VM stall does.",
		Hint: "The pause also stops the client's watchdog.",
		Broken: "Both clients sold the last item. The key expired during the pause, and the" +
			" paused client wrote as soon as it resumed, before it could notice. No lock " +
			"can prevent this on its own.",
		Safe: "The item was sold only once.",
		Next: "Lock 07 gives each holder a fencing token, so that the storage can reject " +
			"the stale write.",
	},
	rules: rules{sells: true, fault: sim.Freezes, maxWaits: 2},
}, {
	Lock: "07",
	Text: game.Text{
		Title: "Fencing token",
		Goal:  "Try again: sell the last item twice.",
		Intro: "As in level 5, you can freeze one client. But each holder now gets a " +
			"fencing token (1, 2, and so on) and sends it to the shop's storage with " +
			"every read and write. Can a stale write get through?",
		Safe: "The item was sold only once.",
		Proof: "A pause can still put both clients in the critical section, but the item " +
			"is sold only once. Fencing tokens increase with every acquisition. The " +
			"storage remembers the highest one that it has seen, so it rejects a paused " +
			"client once a newer holder has read or written.",
		Bounds: "The search covers two clients that each try to acquire the lock once, with " +
			"at most one pause, two 30-second waits and no Redis failure.",
		Next: "That was the last level. The course's chapters explain each lock, its code " +
			"and its limits.",
	},
	rules: rules{sells: true, fault: sim.Freezes, maxWaits: 2},
}}
