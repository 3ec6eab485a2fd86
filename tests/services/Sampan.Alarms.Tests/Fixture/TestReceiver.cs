using System.Threading.Channels;
using Sampan.Plan;
using Sampan.Receivers;

namespace Sampan.Alarms.Tests.Fixture;

/// <summary>Collects messages, or refuses them.</summary>
internal sealed class TestReceiver(string name) : IAlarmReceiver
{
    private readonly Channel<string> _messages = Channel.CreateUnbounded<string>();

    public string Name => name;

    public TimeSpan? RenewalInterval { get; set; }

    /// <summary>Why it refuses messages.</summary>
    public string? Refusal { get; set; }

    /// <summary>Returns the failure for a message with this report, or null.</summary>
    public Func<AlarmReport, DeliveryException?> Check { get; set; } = _ => null;

    /// <summary>Completes when it may answer.</summary>
    public Task MayAnswer { get; set; } = Task.CompletedTask;

    /// <summary>The number of messages, also of refused ones.</summary>
    public int Count { get; private set; }

    public ChannelReader<string> Messages => _messages.Reader;

    public async Task SendAsync(IReadOnlyList<AlarmReport> reports, CancellationToken cancellation)
    {
        Count++;
        await MayAnswer.WaitAsync(cancellation);
        if (Refusal is not null)
        {
            throw new DeliveryException(Refusal);
        }

        if (reports.Select(Check).FirstOrDefault(one => one is not null) is { } failure)
        {
            throw failure;
        }

        _messages.Writer.TryWrite(string.Join(", ", reports.Select(report => $"{report.Kind} {report.Alarm.Name}")));
    }
}
