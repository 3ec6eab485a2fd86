using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Microsoft.EntityFrameworkCore;
using Sampan.TestSupport.Processes;

namespace Payments;

/// <summary>Starts the application of one variant, sends payments to it, and checks their effects.</summary>
internal sealed class Driver(Variant variant, Servers servers) : IDisposable
{
    public const int Accounts = 10_000;

    private const string Json = "application/json";

    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(20);

    private readonly long[] _balances = new long[Accounts];
    private readonly HashSet<int> _unanswered = [];
    private readonly Random _random = new(1);

    private readonly IProducer<string, byte[]> _producer = new ProducerBuilder<string, byte[]>(
        new ProducerConfig { BootstrapServers = servers.Kafka, EnableIdempotence = true }).Build();

    private readonly IConsumer<Ignore, byte[]> _consumer = new ConsumerBuilder<Ignore, byte[]>(
        new ConsumerConfig { BootstrapServers = servers.Kafka, GroupId = "driver", EnableAutoCommit = false })
        .Build();

    private ChildProcess? _application;
    private Bank? _bank;
    private int _sent;

    private ChildProcess Process => _application ?? throw new InvalidOperationException("The driver has not started.");

    private Bank Bank => _bank ?? throw new InvalidOperationException("The driver has not started.");

    public async Task StartAsync(CancellationToken stop)
    {
        var database = await servers.CreateDatabaseAsync(variant.Name, stop);
        _bank = new Bank(new DbContextOptionsBuilder<Bank>().UseNpgsql(database).Options);
        await _bank.Database.EnsureCreatedAsync(stop);
        await _bank.Database.ExecuteSqlAsync(
            $"""INSERT INTO "Accounts" SELECT generate_series(0, {Accounts - 1}), 0""", stop);
        await _bank.Database.ExecuteSqlAsync($"ANALYZE", stop);

        _application = new ChildProcess(
            Path.Combine(AppContext.BaseDirectory, nameof(Payments)),
            [Application.Command, variant.Name, database, servers.Endpoints, servers.Kafka]);
        await _application.LineAsync(Application.Ready).WaitAsync(stop);
        _consumer.Assign(Servers.StartOf(variant.Receipts));
    }

    /// <summary>Sends payments, each of them <paramref name="copies"/> times, and waits for their receipts.</summary>
    public async Task<Measurement> RunAsync(int payments, int accounts, int copies, CancellationToken stop)
    {
        var application = Servers.CpuSecondsOf(Process);
        var postgres = servers.ReadPostgresCpuSeconds();
        var cluster = servers.ClusterCpuSeconds;
        var started = Stopwatch.GetTimestamp();
        for (var i = 0; i < payments; i++)
        {
            Send(new Payment(_sent++, _random.Next(accounts), _random.Next(1, 10_000)), copies);
        }

        ReadReceipts(stop);
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        while (await CountUnfinishedRowsAsync(stop) > 0)
        {
            await Task.Delay(_pause, stop);
        }

        var result = new Measurement(
            accounts == 1 ? "One account" : $"{accounts:N0} accounts",
            variant,
            payments / seconds,
            (Servers.CpuSecondsOf(Process) - application) * 1e6 / payments,
            (servers.ReadPostgresCpuSeconds() - postgres) * 1e6 / payments,
            (servers.ClusterCpuSeconds - cluster) * 1e6 / payments);
        await CheckAsync(stop);
        return result;
    }

    /// <summary>Throws unless each payment so far had its effects exactly once, and no alarm was raised.</summary>
    public async Task CheckAsync(CancellationToken stop)
    {
        var balances = await Bank.Accounts.OrderBy(one => one.Id).Select(one => one.Balance).ToArrayAsync(stop);
        Require(balances.SequenceEqual(_balances), "The balances are wrong.");

        var receipts = await servers.CountMessagesAsync(variant.Receipts, stop);
        Require(receipts == _sent, $"{_sent} payments have {receipts} receipts.");

        // A dead letter of Sampan raises an alarm.
        Require(servers.Alarms is "", $"The cluster has raised an alarm: {servers.Alarms}");
    }

    public void Dispose()
    {
        _application?.Dispose();
        _bank?.Dispose();
        _consumer.Dispose();
        _producer.Dispose();
    }

    private void Send(Payment payment, int copies)
    {
        var id = Encoding.UTF8.GetBytes(Guid.CreateVersion7().ToString());
        var message = new Message<string, byte[]>
        {
            // With the account as the key, Sampan would handle the payments of one account one after the other.
            Key = $"{payment.Number}",
            Value = JsonSerializer.SerializeToUtf8Bytes(payment, JsonSerializerOptions.Web),
            Headers = variant == Variant.Wolverine
                ? [new("id", id), Header("message-type", $"{typeof(Payment)}"), Header("content-type", Json)]
                : [new("sampan-id", id), Header("sampan-type", nameof(Payment))],
        };
        for (var copy = 0; copy < copies; copy++)
        {
            _producer.Produce(variant.Payments, message);
        }

        _balances[payment.Account] += payment.Cents;
        _unanswered.Add(payment.Number);

        static Header Header(string name, string value) => new(name, Encoding.UTF8.GetBytes(value));
    }

    private void ReadReceipts(CancellationToken stop)
    {
        var lastReceipt = Stopwatch.GetTimestamp();
        while (_unanswered.Count > 0)
        {
            stop.ThrowIfCancellationRequested();
            if (_consumer.Consume(_pause) is not { } received)
            {
                var isWaiting = Process.IsRunning && Stopwatch.GetElapsedTime(lastReceipt) < TimeSpan.FromSeconds(90);
                Require(isWaiting, $"{_unanswered.Count} payments have no receipt. {servers.Alarms}");
                continue;
            }

            var receipt = JsonSerializer.Deserialize<Receipt>(received.Message.Value, JsonSerializerOptions.Web);
            Require(receipt is not null && _unanswered.Remove(receipt.Number), $"{receipt} was not expected.");
            lastReceipt = Stopwatch.GetTimestamp();
        }
    }

    // The CPU time of a run includes the work that follows its last receipt.
    private Task<long> CountUnfinishedRowsAsync(CancellationToken stop) => Bank.Database.SqlQueryRaw<long>(
        variant == Variant.Wolverine
            ? """
                SELECT (SELECT count(*) FROM wolverine.wolverine_outgoing_envelopes)
                  + (SELECT count(*) FROM wolverine.wolverine_incoming_envelopes WHERE status <> 'Handled') AS "Value"
                """
            : """SELECT count(*) AS "Value" FROM sampan_outbox""").SingleAsync(stop);

    private void Require(bool condition, string problem)
    {
        if (!condition)
        {
            throw new InvalidOperationException($"{variant.Name}: {problem}\nIts output:\n{Process.Output}");
        }
    }
}
