package copylock

import (
	"regexp"
	"strings"

	"example.com/redislock/internal/tools/repo"
)

// A manifest's commit is unknown, or a hash that may be followed by one of the remarks.
const (
	unknownCommit = "unknown"
	withChanges   = " with changes"
	fromArchive   = " from an archive"
)

// archivedCommit is filled in by git archive, and so in a ZIP download. See .gitattributes.
var archivedCommit = "$Format:%H$"

var commitHash = regexp.MustCompile(`^[0-9a-f]{7,64}\b`)

// currentCommit describes the state of the repository for a manifest.
func currentCommit(r *repo.Repo, editedLock bool) string {
	head := r.Git("rev-parse", "HEAD")
	switch {
	case head != "" && (editedLock || hasChanges(r, ".")):
		return head + withChanges
	case head != "":
		return head
	case commitHash.MatchString(archivedCommit):
		return archivedCommit + fromArchive
	default:
		return unknownCommit
	}
}

// hasChanges reports whether any of the paths has uncommitted changes, or untracked files.
func hasChanges(r *repo.Repo, paths ...string) bool {
	return r.Git(append([]string{"status", "--porcelain", "-unormal", "--"}, paths...)...) != ""
}

// isEdited reports whether the user has changed any of the paths: in the work tree, or in a commit
// that no remote has. Without a remote, nothing tells their commits from ours.
func isEdited(r *repo.Repo, paths []string) bool {
	// The oldest commit of a shallow clone has no parent, and seems to add every file.
	own := strings.Fields("rev-list -1 --no-merges --min-parents=1 HEAD --not --remotes --")
	hasRemote := r.Git("rev-list", "-1", "--remotes") != ""
	return hasChanges(r, paths...) || hasRemote && r.Git(append(own, paths...)...) != ""
}

// sharedCommit returns the newest commit that the histories of HEAD and of a manifest's commit have
// in common, or "". So a manifest can select neither foreign code nor an option of git.
func sharedCommit(r *repo.Repo, commit string) string {
	hash := commitHash.FindString(commit)
	if hash == "" {
		return ""
	}
	return r.Git("merge-base", hash, "HEAD")
}

// mayHaveEdits reports whether a copy may have come from an edited repository. Its checksums would
// then include the edits. Without the whole history, only the commit's remark can tell.
func mayHaveEdits(r *repo.Repo, commit string) bool {
	if r.Git("rev-parse", "--is-shallow-repository") != "false" {
		return strings.HasSuffix(commit, withChanges)
	}
	isBareHash := commitHash.FindString(commit) == commit
	return !isBareHash || !strings.HasPrefix(sharedCommit(r, commit), commit)
}
