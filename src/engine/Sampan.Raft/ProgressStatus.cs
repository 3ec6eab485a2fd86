using Sampan.Model;
using Sampan.Raft.Progress;

namespace Sampan.Raft;

/// <summary>The leader's view of one member, for operators and metrics.</summary>
internal readonly record struct ProgressStatus(
    ReplicaId Replica,
    ProgressState State,
    ulong Match,
    ulong Next,
    bool IsLearner,
    bool IsPaused,
    int Inflight,
    bool IsInflightFull,
    ulong PendingSnapshotIndex,
    bool IsActive);
