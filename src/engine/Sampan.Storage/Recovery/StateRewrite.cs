using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Recovery;

/// <summary>Returns the state with which a recovered group continues; null to keep its log as it is.</summary>
/// <param name="snapshot">The latest snapshot, if any.</param>
/// <param name="commands">All commands after it.</param>
internal delegate ISnapshotWriter? StateRewrite(ISnapshotSource? snapshot, IEnumerable<Command> commands);
