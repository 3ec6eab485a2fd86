using Sampan.Composition;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Server.Health;
using Sampan.Server.Options;
using Sampan.Server.Parts;

namespace Sampan.Server.Damage;

/// <summary>Runs the check and the repair of this member's files, and reports their results. Any thread.</summary>
internal sealed class DamagePart : ServerPart
{
    private readonly StoreHost _host;
    private readonly QueueStore _queue;
    private readonly ServerOptions _options;
    private readonly RepairJob _repairs;
    private readonly KeyRepair _keys;

    /// <summary>Creates it for a store that has not started.</summary>
    public DamagePart(MemberCore member)
    {
        var host = member.Host;
        (_host, _queue, _options) = (host, member.Queue, member.Options);
        _repairs = new RepairJob(_queue, host, member.Logger);
        Checks = new FileCheckJob(host, _queue, member.Files, member.Logger);
        _keys = new KeyRepair(member);
        host.Questions.Answer(Question.FilePart, _repairs.AnswerPart);
        host.Questions.Answer(Question.KeepFiles, _repairs.AnswerKeep);
    }

    /// <summary>The background check.</summary>
    public FileCheckJob Checks { get; }

    /// <inheritdoc cref="MemberReport.Copies"/>
    public KeyCopy[] Copies => _keys.DescribeCopies();

    private string Name => _options.Name;

    private DamagedPath[] OtherThanKeys => [.. Checks.Damaged.Where(one => one.Kind != DamageKind.Keys)];

    /// <inheritdoc/>
    /// <remarks>A member with a damaged log could not start again, so it must not report <c>keys_damaged</c>.</remarks>
    public override IEnumerable<Problem> FindProblems() =>
        new[] { DescribeMessages(), DescribeReplicas(), DescribeFiles() ?? _keys.FindProblem() }.OfType<Problem>();

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs() =>
    [
        _repairs.Declare(), StoreJob.Every(KeyRepair.Interval, "repair keys", _keys.CheckAsync),
        .. Checks.DeclareJobs(_options.FileCheckInterval),
    ];

    /// <inheritdoc/>
    public override Task WriteMetricsAsync(MetricsText text, CancellationToken cancellation)
    {
        var (bytes, passes) = Checks.Progress;
        var damaged = _repairs.GetDamaged().Length + OtherThanKeys.Length + (_keys.IsDamaged ? 1 : 0);
        text.Counter("sampan_file_check_bytes_total", "Bytes that the background check of files has read.", bytes);
        text.Counter("sampan_file_checks_total", "Completed background checks of all files.", passes);
        text.Gauge("sampan_files_damaged", "Files that are known to be damaged.", damaged);
        text.Counter("sampan_files_repaired_total", "Files of messages that were repaired.", _repairs.Repaired);
        return Task.CompletedTask;
    }

    private static string NameOf(GroupId region) => RegionNumber.NameOf(RegionNumber.Of(region));

    private Problem? DescribeMessages()
    {
        var damaged = _repairs.GetDamaged();
        if (damaged.Length == 0)
        {
            return null;
        }

        var (region, file, lostOffset) = damaged.MinBy(one => one.LostOffset is null);
        var text = $"Member {Name} has damaged messages in queue/{NameOf(region)}/{file.Name}"
            + (damaged.Length > 1 ? $" (and {damaged.Length - 1} more)" : string.Empty);
        if (lostOffset is null)
        {
            return new(
                "messages_damaged", Severity.Warning, Name, $"{text}.",
                "The member repairs its files from other replicas. If the problem stays, check the disk.");
        }

        var topic = _queue.Catalog.View.FindTopic(file.Partition.Topic)?.Name ?? $"{file.Partition.Topic}";
        return new(
            "messages_damaged", Severity.Critical, Name,
            $"{text}, and no member has sent an intact copy of offset {lostOffset} of {topic}/{file.Partition.Number}.",
            "Start all members. If the problem stays, move consumers past that batch with `sampan consumers reset`. "
            + $"The region gets no new replica until the messages before offset {file.EndOffset} are deleted.");
    }

    private Problem? DescribeReplicas()
    {
        var stopped = _host.Statuses
            .Where(status => status is { IsRemoved: false, Failure: not null })
            .Where(status => IsReported(RegionNumber.Of(status.Group))).ToArray();
        return stopped is not [var first, ..] ? null : new(
            "replica_stopped", Severity.Warning, Name,
            $"Member {Name} has stopped its replica of region {NameOf(first.Group)}"
            + (stopped.Length > 1 ? $" (and {stopped.Length - 1} more)" : string.Empty)
            + $": {first.Failure?.TrimEnd('.')}.",
            _keys.IsDamaged
                ? "The replica continues when the member has replaced its damaged keys."
                : "Remove the cause, and restart the member. Its other replicas keep running until then.");

        // A missing library has its own problem.
        bool IsReported(ulong region) => RegionNumber.IsQueue(region) || (region > 0 && _queue.Regions.Problem is null);
    }

    private Problem? DescribeFiles()
    {
        var damaged = OtherThanKeys;
        if (damaged.Length == 0)
        {
            return null;
        }

        var worst = damaged.MinBy(one => one.Kind);
        var advice = worst.Kind switch
        {
            DamageKind.Log => "The member cannot start again while its log has this file. Run `sampan backup "
                + $"save` now. If the problem stays, run `sampan member replace {Name}`.",
            _ => "The member replaces the snapshot after the next write to its group. Until then, restart the member "
                + "only if others have the data. Run `sampan backup save`, and check the disk.",
        };
        var text = $"Member {Name} has found damage in {Path.GetRelativePath(_queue.DataPath, worst.Path)}"
            + (damaged.Length > 1 ? $" (and {damaged.Length - 1} more)." : ".");
        return new("file_damaged", Severity.Warning, Name, text, advice);
    }
}
