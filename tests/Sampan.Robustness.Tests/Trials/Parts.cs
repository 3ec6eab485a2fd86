namespace Sampan.Robustness.Tests.Trials;

/// <summary>The workloads of <see cref="ClusterLoad"/>.</summary>
[Flags]
internal enum Parts
{
    None = 0,
    EtcdKeys = 1,
    KeyValues = 2,
    Queue = 4,
    Sagas = 8,
    Backups = 16,
    All = EtcdKeys | KeyValues | Queue | Sagas | Backups,
}
