namespace Sampan.Linearizability.Models;

/// <summary>Properties of the store of a <see cref="RevisionedKvChecker"/>.</summary>
/// <param name="InitialRevision">The revision before the first operation; etcd starts at 1.</param>
/// <param name="MayHaveGaps">
/// Whether other clients write too, so that revisions may be missing from the history. Otherwise, each missing revision
/// must belong to an unanswered change.
/// </param>
internal readonly record struct RevisionedRules(long InitialRevision = 0, bool MayHaveGaps = false);
