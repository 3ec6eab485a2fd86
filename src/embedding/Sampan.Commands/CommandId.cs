using System.Text;

namespace Sampan;

/// <summary>
/// Identifies a command across calls and processes, like an idempotency key. The group applies the first command with
/// this ID, and returns its result to every later one. It refuses a different command with the same ID.
/// </summary>
/// <remarks>
/// All callers of a group share its IDs, so include the tenant or the user if they choose the value. A
/// <see cref="CommandException"/> is a result too: a retry with the same ID gets it again.
/// </remarks>
public sealed class CommandId
{
    /// <summary>The longest value, in bytes of UTF-8.</summary>
    public const int ValueBytesMax = 255;

    private static readonly TimeSpan _retentionMax = TimeSpan.FromDays(365);
    private static readonly UTF8Encoding _strict = new(false, throwOnInvalidBytes: true);

    /// <summary>Creates an ID. Throws an <see cref="ArgumentException"/> for a wrong argument.</summary>
    /// <param name="value">A text of 1 to 255 bytes, such as the number of an order. It is case-sensitive.</param>
    /// <param name="retention">
    /// How long the group remembers the result after it has applied the command, from a second to 365 days. A later
    /// retry is applied again.
    /// </param>
    public CommandId(string value, TimeSpan retention)
    {
        ArgumentNullException.ThrowIfNull(value);
        var bytes = _strict.GetByteCount(value);
        if (bytes is 0 or > ValueBytesMax)
        {
            throw new ArgumentException(
                $"The command ID has {bytes} bytes; it must have 1 to {ValueBytesMax}.", nameof(value));
        }

        if (!IsRetention(retention.Ticks))
        {
            throw new ArgumentOutOfRangeException(
                nameof(retention), retention, "The retention of a command ID must be from a second to 365 days.");
        }

        Value = value;
        Retention = retention;
    }

    /// <summary>The text.</summary>
    public string Value { get; }

    /// <summary>How long the group remembers the result.</summary>
    public TimeSpan Retention { get; }

    /// <inheritdoc/>
    public override string ToString() => Value;

    /// <summary>Whether a duration is allowed as a retention.</summary>
    internal static bool IsRetention(long ticks) => ticks >= TimeSpan.TicksPerSecond && ticks <= _retentionMax.Ticks;
}
