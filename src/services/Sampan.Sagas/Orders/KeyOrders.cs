using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.MultiRaft.Abstractions;
using Sampan.Records;
using Sampan.Steps;
using Sampan.Transactional;
using Sampan.Transactions;

namespace Sampan.Orders;

/// <summary>
/// Stores the starts and signals of sagas in the transactions of the key-value store, and executes them after the
/// commit. Executing an order twice does no harm. Any thread.
/// </summary>
/// <remarks>
/// Each key has one line of JSON for each order. The signals for one step share a key, which keeps their order.
/// </remarks>
internal sealed class KeyOrders(IServiceProvider services, KeySettings settings) : BackgroundService
{
    private const int WaitingMax = 10_000;
    private const int ConcurrencyMax = 64;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    // The keys of each commit. If the channel is full, a scan finds them.
    private readonly Channel<Bytes[]> _committed = Channel.CreateBounded<Bytes[]>(WaitingMax);
    private readonly ILogger _logger = services.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Sagas");

    // Another environment can use the same keys.
    private readonly string? _root = services.GetService<EtcdSharedSession>()?.Connection.Root;

    // Completes with the first commit that has orders. Until then, a user who may not scan their keys does not retry.
    private readonly TaskCompletionSource _used = new();

    private KeyValueStore Store => settings.Store;

    /// <summary>Adds an order to a transaction, which is kept open meanwhile.</summary>
    public void Write(KeyAttempt attempt, SagaOrder order)
    {
        // Without a cluster, no instance would ever execute the order.
        _ = services.GetRequiredKeyedService<SagaOrderRunner>(order.Name);
        string?[] parts = order.Start is { } start ? [start.Uuid] : [order.Id, order.Step, order.Tenant];
        Bytes key = PrefixOf(order.Name) + string.Join('/', parts.Select(Escape));

        // JSON has line feeds only between its tokens.
        var json = JsonSerializer.Serialize(order, SagaJson.Readable.SagaOrder).Replace('\n', ' ');
        attempt.Keys.Write(KeyWrite.Append(key, $"{json}\n"));
        var keys = attempt.StateOf<List<Bytes>>(this);
        if (keys.Count == 0)
        {
            attempt.AfterCommit(() => Begin(keys));
        }

        keys.Add(key);
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var sagas = _root is null ? [] : services.GetServices<SagaDefinition>();
        var workers = Enumerable.Range(0, ConcurrencyMax).Select(_ => FollowCommitsAsync(stoppingToken));
        try
        {
            await Task.WhenAll(sagas.Select(saga => ScanAsync(saga.Name, stoppingToken)).Concat(workers))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The scan of another instance finds the orders that remain.
        }
    }

    private static string Escape(string? part) => Uri.EscapeDataString(part ?? string.Empty);

    private static SagaOrder Parse(string line) => JsonSerializer.Deserialize(line, SagaJson.Readable.SagaOrder)
        ?? throw new JsonException("The order is null.");

    // No step or topic has this name, because their '@' would be escaped.
    private string PrefixOf(string saga) => $"{settings.InboxPrefix}@sagas/{Escape(saga)}/{Escape(_root)}/";

    private void Begin(List<Bytes> keys)
    {
        _used.TrySetResult();
        _committed.Writer.TryWrite([.. keys.Distinct()]);
    }

    private async Task FollowCommitsAsync(CancellationToken stop)
    {
        while (true)
        {
            foreach (var key in await _committed.Reader.ReadAsync(stop).ConfigureAwait(false))
            {
                await TryExecuteAsync(key, stop).ConfigureAwait(false);
            }
        }
    }

    // An instance that runs has executed its own orders by the next scan.
    private async Task ScanAsync(string saga, CancellationToken stop)
    {
        HashSet<Bytes> seen = [];
        var isDenied = false;
        using var timer = new PeriodicTimer(_interval, TransactionServices.TimeOf(services));
        while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
        {
            if (isDenied && !_used.Task.IsCompleted)
            {
                continue;
            }

            var scanning = ScanOnceAsync();
            await scanning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var failure = scanning.Exception?.InnerException;
            isDenied = failure is RaftException { Code: RaftErrorCode.AccessDenied };
            if (failure is not null && _used.Task.IsCompleted)
            {
                Running.Log.OrderWaits(_logger, PrefixOf(saga), PlainText.Line(failure.Message));
            }
        }

        async Task ScanOnceAsync()
        {
            var found = await Store.ScanKeysAsync(PrefixOf(saga), ReadConsistency.PageByPage, stop).ToListAsync(stop)
                .ConfigureAwait(false);
            foreach (var keys in found.Where(seen.Contains).Chunk(ConcurrencyMax))
            {
                await Task.WhenAll(keys.Select(key => TryExecuteAsync(key, stop))).ConfigureAwait(false);
            }

            seen = [.. found];
        }
    }

    private async Task TryExecuteAsync(Bytes key, CancellationToken stop)
    {
        var executing = ExecuteAsync(key, stop);
        await executing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (executing.Exception?.InnerException is { } failure)
        {
            Running.Log.OrderWaits(_logger, PlainText.Name($"{key}"), PlainText.Line(failure.Message));
        }
    }

    private async Task ExecuteAsync(Bytes key, CancellationToken stop)
    {
        if (await Store.GetAsync(key, cancellation: stop).ConfigureAwait(false) is not { } found)
        {
            return;
        }

        foreach (var order in $"{found.Value}".Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Parse))
        {
            await services.GetRequiredKeyedService<SagaOrderRunner>(order.Name).ExecuteAsync(order, stop)
                .ConfigureAwait(false);
        }

        await Store.WriteAsync([KeyWrite.Delete(key).IfRevision(found.Revision)], stop).ConfigureAwait(false);
    }
}
