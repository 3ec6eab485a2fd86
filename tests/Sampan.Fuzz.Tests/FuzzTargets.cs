using Sampan.Fuzz.Tests.Targets;

namespace Sampan.Fuzz.Tests;

/// <summary>All fuzzed decoders.</summary>
internal static class FuzzTargets
{
    /// <summary>The targets.</summary>
    public static IReadOnlyList<FuzzTarget> All { get; } =
    [
        PeerTargets.Frame, PeerTargets.Message, PeerTargets.Hello,
        LogTargets.Header, LogTargets.Records, LogTargets.Segment,
        FileTargets.Manifest, FileTargets.Identity, FileTargets.EtcdSnapshot,
        RequestTargets.Grpc, RequestTargets.Command, RequestTargets.Query,
        QueueTargets.State, QueueTargets.Compaction, QueueTargets.Upload, QueueTargets.Backup,
        KafkaTargets.Request, KafkaTargets.Batch, KafkaTargets.Assignment, KafkaTargets.Oversized,
    ];

    /// <summary>Returns the target with this name; null if there is none.</summary>
    public static FuzzTarget? Find(string name) =>
        All.FirstOrDefault(target => string.Equals(target.Name, name, StringComparison.Ordinal));
}
