using Microsoft.Extensions.Logging;
using Sampan.Etcd;
using Sampan.Grpc;
using Sampan.Grpc.Hosting;
using Sampan.Grpc.Responses;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions.Writes;

namespace Sampan.Server;

/// <summary>
/// Divides the memory of the process. The store holds all data and its history in memory, and requests, responses and
/// entries in progress need memory too. So the store must refuse puts before the memory is full. With 4 GiB or more,
/// the limits of requests have their usual values; with 8 GiB or more, those of responses and the quota too.
/// </summary>
internal sealed record MemoryBudget
{
    private const long QuotaBytesMax = 2L * 1024 * 1024 * 1024;

    // The data needs up to 1.15 times the counted bytes (measured with values of 10 bytes). A read of all keys needs
    // the same again for its response. The rest is for requests and entries in progress, which have the limits below,
    // and for garbage.
    private const int QuotaShare = 4;
    private const long OwnBytes = 100L * 1024 * 1024;
    private const int UsedPercentMax = 58;

    // What the key-value store does not have in memory, it reads from the disk.
    private const int RegionShare = 8;
    private const long RegionBytesMin = 16L * 1024 * 1024;
    private const long RegionBytesMax = 4L * 1024 * 1024 * 1024;

    /// <summary>The bytes that the process may use.</summary>
    public required long TotalBytes { get; init; }

    /// <summary>
    /// The budget of this process: the memory limit of its container, <c>DOTNET_GCHeapHardLimit</c>, or the memory of
    /// the machine.
    /// </summary>
    public static MemoryBudget OfProcess() =>
        new() { TotalBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes };

    /// <summary>The largest quota that memory allows, and the default: a quarter of memory, at most 2 GiB.</summary>
    public long QuotaBytes => Math.Clamp(TotalBytes / QuotaShare, 1, QuotaBytesMax);

    /// <summary>
    /// The memory in use above which a store refuses puts, whatever its quota is. It suffices for the data that
    /// docs/operate/cluster.md plans: half of the memory without 100 MiB. It is always above that of the default quota.
    /// </summary>
    public long UsedBytesMax => Math.Max(TotalBytes / 3, (TotalBytes - OwnBytes) / 100 * UsedPercentMax);

    /// <summary>The memory of the key-value store, from its first key on.</summary>
    public long RegionBytes => Math.Clamp(TotalBytes / RegionShare, RegionBytesMin, RegionBytesMax);

    /// <summary>Logs the effective quota, with a warning if the memory may not suffice for it.</summary>
    public void Report(ILogger logger, long quotaBytes)
    {
        var quota = quotaBytes == long.MaxValue ? "no limit" : $"{quotaBytes} bytes";
        if (quotaBytes > TotalBytes / QuotaShare)
        {
            Log.QuotaAboveMemory(logger, quota, TotalBytes, TotalBytes / QuotaShare);
        }
        else
        {
            Log.Quota(logger, quota, TotalBytes);
        }
    }

    /// <summary>Adapts the limits of a store to the memory of the process.</summary>
    public StoreOptions Fit(StoreOptions options) => options with
    {
        // Clients must reach the limit of open calls first, because only that one keeps a reserve for careful clients.
        RequestsMax = Math.Max(options.RequestsMax, 2 * FitCalls(GrpcServerOptions.UsualCallsMax)),
        RequestBytesMax = Fit(options.RequestBytesMax, share: 8, options.CommandBytesMax),
        PeerBytesMax = Fit(options.PeerBytesMax, share: 16, options.CommandBytesMax),
        LogQueueBytesMax = Fit(options.LogQueueBytesMax, share: 16, options.CommandBytesMax),
        ApplyBytesMax = Fit(options.ApplyBytesMax, share: 16, options.CommandBytesMax),
        EntryCacheBytesMax = Fit(options.EntryCacheBytesMax, share: 16, options.CommandBytesMax),
    };

    /// <summary>Lowers the limits of requests if the process has little memory.</summary>
    public GrpcServerOptions Fit(GrpcServerOptions options) => options with
    {
        CallsMax = FitCalls(options.CallsMax),
        BodyBytesMax = Fit(options.BodyBytesMax, share: 8, options.ReceiveBytesMax),
        ConnectionBodyBytesMax = Fit(options.ConnectionBodyBytesMax, share: 8, options.ReceiveBytesMax),
    };

    /// <summary>Lowers the limit of waiting writes if the process has little memory.</summary>
    public EtcdServiceOptions Fit(EtcdServiceOptions options)
    {
        var bytes = Fit(WriteGate.WaitingBytesMax, share: 8, least: 1);
        return options with { WaitingWrites = new WaitingMemory(bytes) };
    }

    /// <summary>Creates the budget of all responses. The largest response can have all data of the quota.</summary>
    public ResponseBudget CreateResponses(TimeProvider time) =>
        new(Fit(ResponseBudget.TotalBytesMax, share: 8, least: 1), time) { ResponseBytesMax = TotalBytes / 3 };

    private int FitCalls(int calls) => (int)Fit(calls, share: 4 * ConnectionLoad.CallBytes, least: 1024);

    private long Fit(long limitBytes, int share, long least) =>
        Math.Min(limitBytes, Math.Max(least, TotalBytes / share));
}
