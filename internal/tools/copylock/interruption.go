package copylock

import "maps"

// A file's text does not tell whether an update has been merged into it, and a second merge can
// repeat lines without a conflict. So an update first notes in the manifest what it will write.

// manifestWithNotes returns the earlier manifest, with a note for each file that the plan writes.
func (p *plan) manifestWithNotes() manifest {
	m := p.dest.copied
	m.notes = maps.Clone(m.notes)
	for name, text := range p.writes {
		m.notes[name] = writeNote{checksum(p.existing[name]), afterUpdate(text, p.bundle.files[name])}
	}
	return m
}

// wasUpdated reports whether an interrupted command has already written this update to a file.
func (p *plan) wasUpdated(name string) bool {
	return p.dest.copied.notes[name].after == afterUpdate(p.existing[name], p.bundle.files[name])
}

// changedSinceInterruption returns the edited files that may or may not have received an update.
func (p *plan) changedSinceInterruption() (names []string) {
	for _, name := range p.edited {
		note, ok := p.dest.copied.notes[name]
		if ok && note.before != checksum(p.existing[name]) && !p.wasUpdated(name) {
			names = append(names, name)
		}
	}
	return names
}
