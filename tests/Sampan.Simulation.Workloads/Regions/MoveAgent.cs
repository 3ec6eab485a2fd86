using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Moves;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Sessions;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Regions;

/// <summary>
/// Lets a <see cref="RegionMover"/> move chunks between any regions. It often fails or pauses before a step, and others
/// then end its move, perhaps while it still works.
/// </summary>
internal sealed class MoveAgent
{
    private readonly GroupId[] _regions;
    private readonly RegionChecker _owners;
    private readonly TimeProvider _time;
    private readonly Prng _prng;
    private readonly RegionMover _mover;
    private bool _abandonsMove;

    /// <summary>An agent that knows all regions.</summary>
    public MoveAgent(
        GroupId[] regions,
        RegionChecker owners,
        IRegionDirectory directory,
        TimeSpan requestTimeout,
        TimeProvider time,
        Prng prng)
    {
        _regions = regions;
        _owners = owners;
        _time = time;
        _prng = prng;
        var clients = regions.ToDictionary(
            region => region,
            region => new RegionClient(new Channel(directory.Open(region), time, prng), requestTimeout, time));
        _mover = new RegionMover(region => _abandonsMove && owners.HasOpenMove
            ? throw new RaftException(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "the agent has stopped")
            : clients[region]);
    }

    /// <summary>Moves some chunks, or ends a move that is open.</summary>
    public Task ActAsync()
    {
        var key = ClientKeys.All[_prng.NextBelow(ClientKeys.All.Count)];
        var isAtEnd = _prng.Chance(1, 2);
        var (source, target) = _prng.Chance(1, 5) ? (Any(_regions), Any(_regions)) : Choose(key, isAtEnd);
        if ((_owners.IsMoving(source) || _owners.IsMoving(target)) && !_prng.Chance(1, 8))
        {
            // Otherwise the agents would abort nearly all moves of each other.
            return Task.CompletedTask;
        }

        var search = new ChunkSearch
        {
            IsAtEnd = isAtEnd,
            FirstKey = _prng.Chance(1, 2) ? ((Bytes)key).ToArray() : default,
            MayEmptyRegion = _prng.Chance(1, 2),
        };
        return TryAsync(MoveAsync(source, target, search));
    }

    /// <summary>Tries to open a move, and leaves it open.</summary>
    public Task AbandonMoveAsync()
    {
        _abandonsMove = true;
        return ActAsync();
    }

    /// <summary>Ends the open move of each region, as far as they answer.</summary>
    public async Task EndAllAsync()
    {
        foreach (var region in _regions)
        {
            await TryAsync(_mover.EndAsync(region, CancellationToken.None)).ConfigureAwait(false);
        }
    }

    private async Task MoveAsync(GroupId source, GroupId target, ChunkSearch search)
    {
        var series = new MoveSeries(_time);
        do
        {
            await _mover.MoveNextAsync(source, target, search, CancellationToken.None, series).ConfigureAwait(false);
        }
        while (series.Next is not null && _prng.Chance(3, 4));
    }

    // The owner of a key, and a region that probably accepts its chunk: the neighbor, or one without keys.
    private (GroupId Source, GroupId Target) Choose(string key, bool isAtEnd)
    {
        var source = _owners.OwnerOf(key);
        var owners = ClientKeys.All.Select(_owners.OwnerOf).Distinct().ToList();
        var next = owners.IndexOf(source) + (isAtEnd ? 1 : -1);
        GroupId[] targets = [.. _regions.Except(owners), .. owners.Where((_, i) => i == next)];
        return (source, Any(targets.Length > 0 ? targets : _regions));
    }

    private GroupId Any(GroupId[] regions) => regions[_prng.NextBelow(regions.Length)];

    private static async Task TryAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // Whatever was begun, another agent ends it.
        }
    }

    private sealed class Channel(IGroupChannel region, TimeProvider time, Prng prng) : IGroupChannel
    {
        private const int PauseMillisecondsMax = 300;

        public ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
            ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation) =>
            SendAsync(() => region.ProposeAsync(command, term, cancellation));

        public ValueTask<ReadResult> ReadAsync(
            ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation) =>
            RegionFormat.KindOf(query.Span[1..]) == (byte)RegionQueryKind.FindChunk && prng.Chance(1, 2)
                ? ShortenAsync(region.ReadAsync(query, consistency, cancellation))
                : SendAsync(() => region.ReadAsync(query, consistency, cancellation));

        private ValueTask<TAnswer> SendAsync<TAnswer>(Func<ValueTask<TAnswer>> send) => prng.NextBelow(40) switch
        {
            0 => ValueTask.FromException<TAnswer>(
                new RaftException(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "the agent's store has stopped")),
            < 4 => PauseAsync(send),
            _ => send(),
        };

        private async ValueTask<TAnswer> PauseAsync<TAnswer>(Func<ValueTask<TAnswer>> send)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1 + prng.NextBelow(PauseMillisecondsMax)), time)
                .ConfigureAwait(false);
            return await send().ConfigureAwait(false);
        }

        // These regions are smaller than a chunk. In larger ones, a chunk at the start ends at any key.
        private async ValueTask<ReadResult> ShortenAsync(ValueTask<ReadResult> search)
        {
            var read = await search.ConfigureAwait(false);
            var end = ClientKeys.Any(prng);
            if (RegionResult.TryDecode(read.Answer) is not { Chunk: { } chunk, Region: { Range: { } range } report }
                || !range.StartsWith(chunk) || !chunk.Contains(end) || chunk.Start.Span.SequenceEqual(end))
            {
                return read;
            }

            var shorter = new RegionResult
            {
                Status = RegionStatus.Done,
                Region = report,
                Chunk = KeyRange.Between(chunk.Start, end),
            };
            return read with { Answer = shorter.Encode() };
        }
    }
}
