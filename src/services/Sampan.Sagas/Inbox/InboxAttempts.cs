using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Sampan.Inbox;

/// <summary>
/// Gives IDs to the messages that the work of an inbox call sends directly. The work can run again, and a message that
/// it then sends again must keep its ID, so that the inbox of the receiver recognizes the copy. Any thread.
/// </summary>
internal sealed class InboxAttempts
{
    private readonly AsyncLocal<Attempt?> _current = new();

    /// <summary>Separates the IDs of a call that works for several tenants; null to keep the IDs of 0.2.</summary>
    public CurrentTenant? Tenants { get; init; }

    /// <summary>Whether the calling code is the work of an inbox.</summary>
    public bool IsRunning => _current.Value is not null;

    /// <summary>Begins an attempt, which lasts until the calling asynchronous method returns.</summary>
    public void Begin(SagaCall call) => _current.Value = new Attempt(
        Tenants?.Entered is { } tenant && !string.Equals(tenant.Name, call.Tenant?.Name, StringComparison.Ordinal)
            ? $"{call.Key}@{tenant.Name}"
            : call.Key);

    /// <summary>Returns the ID of the next message with this content; null outside of an attempt.</summary>
    public string? NextId(string topic, string? key, ReadOnlySpan<byte> value)
    {
        if (_current.Value is not { } attempt)
        {
            return null;
        }

        var hash = Convert.ToHexStringLower(
            SHA256.HashData([.. Encoding.UTF8.GetBytes($"{attempt.Key}\n{topic}\n{key}\n"), .. value]).AsSpan(0, 16));
        lock (attempt.Counts)
        {
            var count = attempt.Counts[hash] = attempt.Counts.GetValueOrDefault(hash) + 1;
            return string.Create(CultureInfo.InvariantCulture, $"{hash}-{count}");
        }
    }

    private sealed record Attempt(string Key)
    {
        // How often the attempt has sent each content. The lock on it guards it.
        public Dictionary<string, int> Counts { get; } = new(StringComparer.Ordinal);
    }
}
