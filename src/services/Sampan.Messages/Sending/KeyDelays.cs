using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.MultiRaft.Abstractions;
using Sampan.Outbox;
using Sampan.Transactional;
using Sampan.Transactions;

namespace Sampan.Sending;

/// <summary>Keeps named messages in the key-value store, and sends them when they are due. Any thread.</summary>
/// <remarks>
/// The key <c>due/TIME/HASH</c> has the message, and <c>name/HASH</c> has that key. One write deletes both and sends
/// the message, so it conflicts with a transaction that replaces or cancels the message.
/// </remarks>
internal sealed class KeyDelays(IServiceProvider services) : BackgroundService
{
    private const int ConcurrencyMax = 64;
    private const int TimeDigits = 16;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    private readonly KeySettings? _settings = services.GetService<KeySettings>();
    private readonly RecordedEntries? _recorded = services.GetService<RecordedEntries>();
    private readonly Stalls _stalls = services.GetRequiredService<Stalls>();
    private readonly ILogger _logger = SampanMessageExtensions.LoggerOf(services);
    private readonly string _root = NameScopes.Of(services).Root;
    private readonly Signal _planned = new(TransactionServices.TimeOf(services));

    // Guards the fields below.
    private readonly Lock _gate = new();
    private DateTimeOffset _next;

    // Whether the application is known to have named messages. Until then, it need not be able to read their keys.
    private bool _isUsed;

    private TimeProvider Time => _stalls.Time;

    private KeyValueStore Store => _settings?.Store ?? throw new InvalidOperationException("There is no store.");

    // No step or topic has this name, because their '@' would be escaped.
    private string Prefix => $"{_settings?.InboxPrefix}@delayed/{Uri.EscapeDataString(_root)}/";

    /// <summary>Stores a named message in a transaction, in place of an earlier one.</summary>
    public async Task ScheduleAsync(KeyAttempt attempt, OutboxEntry named)
    {
        await CancelAsync(attempt, named).ConfigureAwait(false);

        // The time is rounded up, because no message may be early.
        var key = $"{KeyOf(named.Due.AddTicks(TimeSpan.TicksPerMillisecond - 1))}/{named.HashName()}";
        attempt.Keys.Put(NameKeyOf(named), key);
        attempt.Keys.Put(key, named.ToBytes());
        attempt.AfterCommit(() =>
        {
            _recorded?.Add([named]);
            Plan(named.Due);
        });
    }

    /// <summary>Deletes the message with the name of an entry. Returns whether it was waiting.</summary>
    public async Task<bool> CancelAsync(KeyAttempt attempt, OutboxEntry named)
    {
        if (attempt.Store != _settings?.Store)
        {
            throw new InvalidOperationException(
                $"A message for {named.Topic} can have a Name only in the store of AddTransactions, but this "
                + "transaction is in another store.");
        }

        named.Root = _root;
        if (await attempt.Keys.GetAsync(NameKeyOf(named)).ConfigureAwait(false) is not { } waiting)
        {
            return false;
        }

        attempt.Keys.Delete(waiting.Key);
        if (waiting.Value.ToString().StartsWith($"{Prefix}due/", StringComparison.Ordinal))
        {
            attempt.Keys.Delete(waiting.Value);
        }

        attempt.AfterCommit(() => _recorded?.Remove(named));
        return true;
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var isDenied = false;
        _next = Time.GetUtcNow() + _interval;
        while (_settings is not null)
        {
            var isUsed = await WaitAsync(stoppingToken).ConfigureAwait(false);
            if (isDenied && !isUsed)
            {
                continue;
            }

            var failure = await Failures.OfAsync(SendDueAsync(stoppingToken)).ConfigureAwait(false);
            stoppingToken.ThrowIfCancellationRequested();
            isDenied = failure is RaftException { Code: RaftErrorCode.AccessDenied };
            Report(failure);
        }
    }

    private string NameKeyOf(OutboxEntry named) => $"{Prefix}name/{named.HashName()}";

    private string KeyOf(DateTimeOffset due) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}due/{due.ToUnixTimeMilliseconds():D16}");

    private void Plan(DateTimeOffset due)
    {
        lock (_gate)
        {
            _isUsed = true;
            if (due < _next)
            {
                _next = due;
                _planned.Set();
            }
        }
    }

    // Returns whether the application is known to have named messages.
    private async Task<bool> WaitAsync(CancellationToken stop)
    {
        while (true)
        {
            TimeSpan left;
            lock (_gate)
            {
                var now = Time.GetUtcNow();
                left = _next - now;
                if (left <= TimeSpan.Zero || left > _interval)
                {
                    _next = now + _interval;
                    return _isUsed;
                }
            }

            await _planned.WaitAsync(left + TimeSpan.FromMilliseconds(1), stop).ConfigureAwait(false);
        }
    }

    private void Report(Exception? failure)
    {
        lock (_gate)
        {
            if (!_isUsed)
            {
                return;
            }
        }

        var text = failure is null ? null : $"The due messages in {Prefix} cannot be sent: {failure.Message}";
        _stalls.Set(OutboxRelay.Alarm, Prefix, text);
        if (failure is not null)
        {
            Messaging.Log.DelayedWait(_logger, Prefix, PlainText.Line(failure.Message));
        }
    }

    // A message that fails stays, and delays no other one. Its exception is thrown at the end.
    private async Task SendDueAsync(CancellationToken stop)
    {
        var end = $"{KeyOf(Time.GetUtcNow())}0";
        Exception? failure = null;
        await foreach (var keys in Store.ScanKeysAsync($"{Prefix}due/", end, ReadConsistency.PageByPage, stop)
            .Chunk(ConcurrencyMax).ConfigureAwait(false))
        {
            Plan(DateTimeOffset.MaxValue);
            var ends = await Task.WhenAll(keys.Select(key => Failures.OfAsync(SendAsync(key, stop))))
                .ConfigureAwait(false);
            failure ??= Array.Find(ends, one => one is not null);
        }

        await foreach (var key in Store.ScanKeysAsync(end, $"{Prefix}due0", ReadConsistency.PageByPage, stop).Take(1)
            .ConfigureAwait(false))
        {
            var time = key.ToString().AsSpan($"{Prefix}due/".Length);
            if (time.Length > TimeDigits
                && long.TryParse(time[..TimeDigits], CultureInfo.InvariantCulture, out var due))
            {
                Plan(DateTimeOffset.UnixEpoch.AddMilliseconds(due));
            }
        }

        if (failure is not null)
        {
            throw new InvalidOperationException(failure.Message, failure);
        }
    }

    private async Task SendAsync(Bytes key, CancellationToken stop)
    {
        if (await Store.GetAsync(key, cancellation: stop).ConfigureAwait(false) is not { } found)
        {
            return;
        }

        var message = EntryMessages.Parse(found.Value) ?? throw new InvalidOperationException(
            $"this version cannot read the key {PlainText.Name($"{key}")}");
        await Store.WriteAsync(
            [
                KeyWrite.Delete(key).IfRevision(found.Revision),
                KeyWrite.Delete(NameKeyOf(message)),
                message.ToKeyWrite(),
            ],
            stop).ConfigureAwait(false);
    }
}
