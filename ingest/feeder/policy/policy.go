// Package policy has every difference between a single feed, which flags define, and a feed of a
// configuration file. Other packages ask for a behavior, never for where a feed was defined.
package policy

import "github.com/kamaitachi/kamaitachi/internal/base/shellword"

// Policy is how a feed behaves, and how its messages name remedies.
type Policy struct {
	// Leases makes a second feeder stand by while the owner is live. Otherwise the newer feeder
	// displaces the owner, which exits.
	Leases bool
	// FailsAlone lets the feed fail and retry while its group continues. Its errors then have its
	// name, and it is claimed even without a plan, so that its record shows the error.
	FailsAlone bool
	// StoresHolds keeps a protective stop in the cursor, because a restart may be automatic.
	StoresHolds bool
	// TrustsSource lets a later copy with the same definition remove most of the table.
	TrustsSource bool
	// IgnoresTexts lets even the first copy ignore unmapped columns that are not numbers.
	IgnoresTexts bool
	// FingerprintsKeys adds id, references, tags and dated-by to the fingerprint in the cursor.
	FingerprintsKeys bool
	// SharesSlot gives all replicated feeds of the source one slot and one publication.
	SharesSlot bool
	// SlotOwner is the name from which the default name of the slot is derived.
	SlotOwner string

	Remedies
}

// Remedies are the parts of messages that tell an operator what to do.
type Remedies struct {
	Option  func(name, value string) string // spells a flag or a key
	Section string                          // follows the name of a key, and says where it belongs
	Restart string                          // makes a changed option take effect

	AfterTruncate    string
	AfterBadRow      string
	AfterMassRemoval string // continues the importer's message, which names -yes

	// Overwrite says how to hand stored data over to the feed, and OtherTable how to leave its
	// table alone.
	Overwrite, OtherTable string
}

// For returns the policy of a feed. source is its section of a configuration file; "" = none.
func For(source, feed string) *Policy {
	if source == "" {
		return &Policy{SlotOwner: feed, Remedies: flagRemedies(feed)}
	}
	return &Policy{
		Leases: true, FailsAlone: true, StoresHolds: true, TrustsSource: true,
		IgnoresTexts: true, FingerprintsKeys: true, SharesSlot: true,
		SlotOwner: source + ",all", // no feed's name has a comma
		Remedies:  fileRemedies(feed),
	}
}

func flagRemedies(feed string) Remedies {
	return Remedies{
		Option:        func(name, value string) string { return "-" + name + " " + shellword.Quote(value) },
		Restart:       "start the feeder again",
		AfterTruncate: "start the feed again to copy the source, or use -on-truncate copy; add -yes if the source now lacks more than half of the rows",
		AfterBadRow:   "correct the row and start the feed again, or raise -max-errors",
		Overwrite:     "start the feed again with -overwrite",
		OtherTable:    "run kamaitachi feed drop " + shellword.Quote(feed) + " if the feed has started, and choose another -table",
	}
}

func fileRemedies(feed string) Remedies {
	const restart = "start the feeder and any standby again" // a standby would take over with the old options
	section, resume := " under [feed "+feed+"]", "kamaitachi feed resume "+shellword.Quote(feed)
	return Remedies{
		Option:  func(name, value string) string { return name + " = " + value + section },
		Section: section,
		Restart: restart,
		AfterTruncate: "to copy the source even if it is empty, run " + resume + " -yes, and start the feeder if it has exited; " +
			"or set on-truncate = copy" + section + ", and " + restart + " with -yes",
		AfterBadRow:      "correct the row and run " + resume + ", or raise max-errors" + section + " and " + restart,
		AfterMassRemoval: "; " + resume + " -yes allows it once",
		Overwrite:        "set overwrite = true" + section + ", and " + restart,
		OtherTable:       "set table = NAME" + section + " to fill another table",
	}
}
