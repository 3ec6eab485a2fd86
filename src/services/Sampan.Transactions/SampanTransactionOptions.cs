using System.Data;
using Sampan.Inbox;

namespace Sampan;

/// <summary>The settings of the transactions in one SQL database.</summary>
public sealed record SampanTransactionOptions
{
    /// <summary>
    /// The isolation level of all code that states none. With the default, <see cref="IsolationLevel.Serializable"/>,
    /// concurrent transactions have the effect of running one after the other.
    /// </summary>
    public IsolationLevel Isolation { get; set; } = IsolationLevel.Serializable;

    /// <summary>The SQL of a database that Sampan does not recognize by its driver.</summary>
    public SqlDialect? Dialect { get; set; }

    /// <summary>
    /// How long the inbox remembers a call: from 30 days, the default, to 3,650. The application deletes older rows. If
    /// you replay an older message, it is handled again.
    /// </summary>
    public TimeSpan InboxRetention { get; set; } = KeyInbox.KeepMin;

    /// <summary>Throws an <see cref="ArgumentException"/> that names the wrong option.</summary>
    public void Validate()
    {
        CheckIsolation(Isolation);
        KeyInbox.CheckRetention(InboxRetention, nameof(InboxRetention));
        Dialect?.Validate();
    }

    /// <summary>Returns the options that a function of the application sets, or throws if one is wrong.</summary>
    internal static SampanTransactionOptions From(Action<SampanTransactionOptions>? configure)
    {
        var options = new SampanTransactionOptions();
        configure?.Invoke(options);
        options.Validate();
        return options;
    }

    /// <summary>Returns the level, or throws if the inbox cannot work with it.</summary>
    internal static IsolationLevel CheckIsolation(IsolationLevel level) =>
        level is IsolationLevel.Serializable or IsolationLevel.Snapshot or IsolationLevel.RepeatableRead
            or IsolationLevel.ReadCommitted
            ? level
            : throw new ArgumentException(
                $"The isolation level is {level}; it must be Serializable, Snapshot, RepeatableRead or ReadCommitted.",
                nameof(level));
}
