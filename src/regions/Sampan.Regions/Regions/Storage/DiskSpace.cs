using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.State;

namespace Sampan.Regions.Storage;

/// <summary>
/// Refuses writes while the disk has little space, so that deletions and the logs of all groups can still be written.
/// Each store decides this for the requests that it receives. Any thread.
/// </summary>
internal sealed class DiskSpace
{
    /// <summary>The part of the disk that stays free.</summary>
    public const double FreePartMin = 0.05;

    /// <summary>The part that messages leave free, so that a growing topic does not stop the key-value store.</summary>
    public const double MessagesFreePartMin = 0.07;

    /// <summary>The part that renewals of keys leave free. They need space only until the next compaction.</summary>
    public const double RenewalsFreePartMin = 0.03;

    // The warning ends later than it begins, so that it does not come and go.
    private const double LowBeginPart = 0.10, LowEndPart = 0.12;

    private const string DeleteKeys = "free space on the disk, or delete keys";
    private const string DeleteAny = "free space on the disk, or delete topics or keys";

    private static readonly SpaceWarning _refusing = new(
        "less than 5 % of the disk is free, so the key-value store only accepts deletions", DeleteKeys);

    private static readonly SpaceWarning _low = new(
        "the disk is nearly full, and below 5 % of free space the key-value store only accepts deletions", DeleteKeys);

    private static readonly SpaceWarning _refusingMessages = new(
        "less than 5 % of the disk is free, so the message queue and the key-value store only accept deletions",
        DeleteAny);

    private static readonly SpaceWarning _lowForMessages = new(
        "the disk is nearly full, and messages are refused below 7 % of free space, keys of the key-value store below "
        + "5 %",
        DeleteAny);

    private static readonly SpaceWarning _refusingOnlyMessages = new(
        "less than 7 % of the disk is free, so the message queue refuses new messages", DeleteAny);

    private readonly Func<string, double> _readFreePart;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private double? _freePart;
    private SpaceWarning? _warning;

    /// <summary>A disk with all its space, until <see cref="Check"/> is called.</summary>
    public DiskSpace(Func<string, double> readFreePart) => _readFreePart = readFreePart;

    /// <summary>Whether the cluster uses the message queue, which the warnings then name.</summary>
    public bool HasMessages { get; set; }

    /// <summary>The free part of the disk; null until the store has a key, a region or the queue's catalog.</summary>
    public double? FreePart
    {
        get
        {
            lock (_gate)
            {
                return _freePart;
            }
        }
    }

    /// <summary>What operators must know, also before writes are refused; null if there is enough space.</summary>
    public SpaceWarning? Warning
    {
        get
        {
            lock (_gate)
            {
                return _warning;
            }
        }
    }

    /// <summary>Why writes are refused; null if they are accepted.</summary>
    public SpaceWarning? Refusal => FreePart < FreePartMin ? (HasMessages ? _refusingMessages : _refusing) : null;

    /// <summary>Whether the queue refuses messages, which begins before keys are refused.</summary>
    public bool RefusesMessages => HasMessages && FreePart < MessagesFreePartMin;

    private SpaceWarning? MessageRefusal => Refusal ?? (RefusesMessages ? _refusingOnlyMessages : null);

    /// <summary>Returns the free part of a disk.</summary>
    public static double FreePartOf(DiskUsage disk) =>
        disk.TotalBytes > 0 ? (double)disk.FreeBytes / disk.TotalBytes : 1;

    /// <summary>Whether a store has reported so little space that it refuses messages.</summary>
    public static bool IsNearlyFull(ReportedStore store) => store.FreeBytes < store.TotalBytes * MessagesFreePartMin;

    /// <summary>Reads the free part of the disk, without changing what is refused.</summary>
    public double Measure(string folder) => _readFreePart(folder);

    /// <summary>Reads how much space there is. Returns whether <see cref="Warning"/> has changed.</summary>
    public bool Check(string folder)
    {
        var part = _readFreePart(folder);
        lock (_gate)
        {
            var before = _warning;
            _freePart = part;
            var low = HasMessages ? _lowForMessages : _low;
            _warning = MessageRefusal ?? (part < (before is null ? LowBeginPart : LowEndPart) ? low : null);
            return before != _warning;
        }
    }

    /// <summary>Returns why a write that needs space must be refused; null if there is enough.</summary>
    public RaftException? Objection() => ObjectionOf(Refusal);

    /// <summary>Like <see cref="Objection"/>, for new messages.</summary>
    public RaftException? ObjectionToMessages() => ObjectionOf(MessageRefusal);

    private static RaftException? ObjectionOf(SpaceWarning? reason) =>
        reason is null ? null : new RaftException(RaftErrorCode.NoSpace, RequestOutcome.NotApplied, $"{reason}");
}
