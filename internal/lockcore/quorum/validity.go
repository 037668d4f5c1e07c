package quorum

import (
	"slices"

	"example.com/redislock/internal/lockcore"
)

// quorumValidity returns the period for which a quorum of the nodes is known to keep the key.
// With five nodes, that is the validity with the third-latest deadline:
//
//	node       1      2      3      4      5
//	deadline   40 s   40 s   38 s   30 s   not acquired     the lock is valid until 38 s
func quorumValidity(nodes []lockcore.Validity) lockcore.Validity {
	latestFirst := slices.Clone(nodes)
	slices.SortFunc(latestFirst, func(a, b lockcore.Validity) int {
		return b.Deadline().Compare(a.Deadline())
	})
	valid := latestFirst[Size(len(nodes))-1]
	if valid.LossErr != nil {
		var losses tally
		for _, v := range nodes {
			losses = append(losses, v.LossErr)
		}
		valid.LossErr = losses.lossError()
	}
	return valid
}
