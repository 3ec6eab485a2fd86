using System.Security.Cryptography;
using System.Text.Json;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Regions.Backups;

/// <summary>Freezes a cluster, and sends it as a <see cref="BackupArchive"/>, one page at a time.</summary>
internal sealed class BackupRun(
    StoreHost host,
    RegionStore store,
    IBackupSources? sources,
    Func<ReadOnlyMemory<byte>, Task> send,
    CancellationToken cancellation)
{
    private const int AttemptsMax = 8;
    private const int MessageBytesMax = 256 << 10;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _renewal = TimeSpan.FromMinutes(1);
    private static readonly GroupId _first = RegionNumber.ToGroup(RegionNumber.First);

    private readonly List<FrozenPart> _parts = [];
    private IMessageBackup? _messages;

    /// <summary>Sends the file. Throws a <see cref="RaftException"/> if a part of the cluster is unavailable.</summary>
    public async Task RunAsync(bool hasMessages)
    {
        _messages = sources?.BeginMessages(hasMessages, cancellation);
        try
        {
            await RepeatAsync(
                AttemptsMax,
                regions => _messages?.TryFreezeAsync(() => TryFreezeAsync(regions)) ?? TryFreezeAsync(regions),
                regions => SendAsync(regions, hasMessages && _messages is not null)).ConfigureAwait(false);
        }
        finally
        {
            await (_messages?.EndAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }

    /// <summary>Sends the keys of a range instead, as the parts of <see cref="KeyExport"/>.</summary>
    public Task ExportAsync(KeyRange keys) => RepeatAsync(AttemptsMax, TryFreezeKeysAsync, async regions =>
    {
        var (all, renewedAt) = (regions.List(), host.Time.GetTimestamp());
        await send(KeyExport.EncodeStart(all.Max(region => region.Value.Revision))).ConfigureAwait(false);
        foreach (var (region, _) in all)
        {
            await regions.ReadAsync(region, keys, SendPageAsync, cancellation).ConfigureAwait(false);
        }

        async Task SendPageAsync(RegionResult page)
        {
            // The thread that completed a read must be free for the next one.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

            // The positions of waiting messages mean nothing in another cluster.
            foreach (var part in KeyExport.Encode([.. page.Found.Where(found => !OutboxKeys.Contains(found.Key.Span))]))
            {
                await send(part).ConfigureAwait(false);
                renewedAt = await RenewAsync(regions, renewedAt).ConfigureAwait(false);
            }
        }
    });

    /// <summary>Only freezes the regions and releases them, which gives a learner a recovery point.</summary>
    public Task FreezeOnceAsync() => RepeatAsync(attemptsMax: 1, TryFreezeKeysAsync, _ => Task.CompletedTask);

    private Task<bool> TryFreezeKeysAsync(FrozenRegions regions) =>
        regions.TryFreezeAsync(() => Task.CompletedTask, cancellation);

    private async Task<long> RenewAsync(FrozenRegions regions, long renewedAt)
    {
        if (host.Time.GetElapsedTime(renewedAt) >= _renewal)
        {
            renewedAt = host.Time.GetTimestamp();
            await regions.NotifyAsync(BackupStep.Renew).ConfigureAwait(false);
        }

        return renewedAt;
    }

    private async Task RepeatAsync(
        int attemptsMax, Func<FrozenRegions, Task<bool>> tryFreeze, Func<FrozenRegions, Task> read)
    {
        var directory = new RegionDirectory(group => new RegionChannel(group, host), _timeout, host.Time);
        var failures = new Dictionary<GroupId, int>();
        for (var attempt = 1; attempt <= attemptsMax; attempt++)
        {
            var id = host.NextRandom();
            var regions = new FrozenRegions(directory, id, _timeout, host.Time)
            {
                AskOthersAsync = AskOthersAsync,
                Failures = failures,
            };
            try
            {
                if (await tryFreeze(regions).ConfigureAwait(false))
                {
                    await read(regions).ConfigureAwait(false);
                    return;
                }
            }
            finally
            {
                _parts.ForEach(part => part.View?.Dispose());
                _parts.Clear();
                await regions.NotifyAsync(BackupStep.Release).ConfigureAwait(false);
            }

            // The writes that have waited come first, and two backups do not meet again.
            var pause = TimeSpan.FromMilliseconds(attempt < attemptsMax ? attempt * (250 + (long)(id % 250)) : 0);
            await Task.Delay(pause, host.Time, cancellation).ConfigureAwait(false);
        }

        throw new RaftException(
            RaftErrorCode.Busy,
            RequestOutcome.NotApplied,
            $"the regions could not be frozen together within a second, in {attemptsMax} attempts: look for warnings "
            + "in `sampan region list`, or retry while clients write to fewer regions");
    }

    private Task<bool> HasAsync(GroupId group) =>
        sources?.HasGroupAsync(group, cancellation) ?? Task.FromResult(true);

    private async Task<bool> TryFreezeAsync(FrozenRegions regions)
    {
        if (await HasAsync(RegionNumber.Placement).ConfigureAwait(false))
        {
            var placement = LocalPlacement.Connect(host, _timeout);
            var rules = await placement.ReadAsync(new ListRules(), ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false);
            var json = JsonSerializer.SerializeToUtf8Bytes(rules, PlacementJson.Default.PlacementRuleArray);
            _parts.Add(FrozenPart.Of(ArchiveRecordKind.Rules, json));
        }

        if (await HasAsync(_first).ConfigureAwait(false))
        {
            return await regions.TryFreezeAsync(FreezeOthersAsync, cancellation).ConfigureAwait(false);
        }

        // A backup does not make the cluster create its key-value store, but a client may do so meanwhile.
        await FreezeOthersAsync().ConfigureAwait(false);
        return !await HasAsync(_first).ConfigureAwait(false);
    }

    private async Task FreezeOthersAsync()
    {
        var time = new ByteWriter();
        time.UInt64((ulong)host.Time.GetUtcNow().UtcTicks);
        _parts.Add(FrozenPart.Of(ArchiveRecordKind.Time, time.Finish()));
        if (sources is { } server)
        {
            _parts.AddRange(await server.FreezeAsync(cancellation).ConfigureAwait(false));
        }
    }

    private async Task SendAsync(FrozenRegions regions, bool hasMessages)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var renewedAt = host.Time.GetTimestamp();
        await WriteAsync(BackupArchive.FirstLineOf(hasMessages)).ConfigureAwait(false);
        foreach (var part in _parts)
        {
            await AddAsync(part).ConfigureAwait(false);
        }

        await (_messages?.SendAsync(AddAsync) ?? Task.CompletedTask).ConfigureAwait(false);
        foreach (var (region, report) in regions.List())
        {
            var description = new ByteWriter();
            description.UInt64(region.Value);
            report.WriteTo(description);
            await AddAsync(FrozenPart.Of(ArchiveRecordKind.Region, description.Finish())).ConfigureAwait(false);
            await regions.ReadAsync(region, AddKeysAsync, cancellation).ConfigureAwait(false);
        }

        await send(hash.GetHashAndReset()).ConfigureAwait(false);

        Task AddKeysAsync(RegionResult page) => AddAsync(FrozenPart.Of(ArchiveRecordKind.Keys, page.Encode()));

        async Task AddAsync(FrozenPart part)
        {
            // The thread that completed a read must be free for the next one.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await WriteAsync(BackupArchive.HeaderOf(part.Kind, part.Measure())).ConfigureAwait(false);
            foreach (var piece in part.Read())
            {
                await WriteAsync(piece).ConfigureAwait(false);
            }
        }

        async Task WriteAsync(ReadOnlyMemory<byte> bytes)
        {
            hash.AppendData(bytes.Span);
            for (var sent = 0; sent < bytes.Length; sent += MessageBytesMax)
            {
                await send(bytes.Slice(sent, Math.Min(MessageBytesMax, bytes.Length - sent))).ConfigureAwait(false);
                renewedAt = await RenewAsync(regions, renewedAt).ConfigureAwait(false);
            }
        }
    }

    // A replica that began with a snapshot after the hold, or has restarted, lacks the view.
    private async Task<RegionResult?> AskOthersAsync(GroupId region, byte[] query, CancellationToken ended)
    {
        foreach (var other in store.Replicas.Of(region))
        {
            var read = host.Groups.ReadReplicaAsync(other, region, query, ended).AsTask();
            await ((Task)read).WaitAsync(_timeout, host.Time, ended)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (read.IsCompletedSuccessfully
                && RegionResult.TryDecode((await read.ConfigureAwait(false)).Read.Answer)
                    is { Status: RegionStatus.Done } page)
            {
                return page;
            }
        }

        return null;
    }
}
