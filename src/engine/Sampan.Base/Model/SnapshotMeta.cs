namespace Sampan.Model;

/// <summary>
/// The data of a snapshot that the log needs: its position, the configuration at this position, and the time of the
/// last entry that it covers. They are read and written as one value.
/// </summary>
public sealed class SnapshotMeta
{
    /// <summary>
    /// Creates the description of a snapshot that covers the log up to and including <paramref name="last"/>.
    /// </summary>
    public SnapshotMeta(LogId last, ConfigurationEntry configuration, long timeTicks)
    {
        Last = last;
        Configuration = configuration;
        TimeTicks = timeTicks;
    }

    /// <summary>The last entry that the snapshot covers.</summary>
    public LogId Last { get; }

    /// <summary>The newest configuration at or below <see cref="Last"/>, and the index of its entry.</summary>
    public ConfigurationEntry Configuration { get; }

    /// <summary>The time of the last entry that the snapshot covers (see <see cref="Entry.TimeTicks"/>).</summary>
    public long TimeTicks { get; }

    /// <inheritdoc/>
    public override string ToString() => $"snapshot {Last} {Configuration}";
}
