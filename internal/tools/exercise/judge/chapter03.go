package judge

// Chapter03 has the functions of Chapter02, with two more requirements.
type Chapter03 Chapter02

func (s Chapter03) requirements() []requirement {
	l := Chapter02(s).lock()
	return append(l.tokenRequirements(),
		requirement{"Release is atomic", l.releasesAtomically},
		requirement{"Acquire succeeds when a lost reply causes a retry", l.survivesLostReply},
	)
}
