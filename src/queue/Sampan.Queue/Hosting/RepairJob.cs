using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Backups;
using Sampan.Queue.Machine.Repairs;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Repairs this member's damaged files of messages, and sends parts of its own files to other members. Neither needs a
/// leader or a majority. Any thread.
/// </summary>
internal sealed class RepairJob(QueueStore queue, StoreHost host, ILogger logger)
{
    // Each attempt reads the whole file, so the delay doubles up to this limit.
    private static readonly TimeSpan _retryDelayMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    // Guards the failures.
    private readonly Lock _gate = new();
    private readonly Dictionary<(GroupId Region, string Name), Failure> _failures = [];

    /// <summary>The number of files that were repaired since the start.</summary>
    public int Repaired { get; private set; }

    /// <summary>Returns the damaged files. Each has the offset of its first lost batch after a failed repair.</summary>
    public (GroupId Region, ExpectedFile File, long? LostOffset)[] GetDamaged()
    {
        lock (_gate)
        {
            return
            [
                .. from machine in queue.Machines.Machines
                   from file in machine.Upkeep.GetDamaged()
                   select (machine.Group, file, _failures.GetValueOrDefault((machine.Group, file.Name)).LostOffset),
            ];
        }
    }

    /// <summary>Answers <see cref="Question.FilePart"/>.</summary>
    public byte[] AnswerPart(ByteReader question) => host.Disk.IsStalled
        ? []
        : queue.Machines.ReadCopy(new GroupId(question.UInt64()), question.Text(), question.Int32());

    /// <summary>Answers <see cref="Question.KeepFiles"/>.</summary>
    public byte[] AnswerKeep(ByteReader question)
    {
        try
        {
            queue.Machines.Keep(new GroupId(question.UInt64()));
            return [];
        }
        catch (FileSystemException thrown)
        {
            return [(byte)thrown.Failure];
        }
    }

    /// <summary>Declares the job.</summary>
    public StoreJob Declare() =>
        StoreJob.Every(_interval, "repair files of messages", RepairDueAsync) with { Needs = CatalogAccess.Id };

    private async Task RepairDueAsync(CancellationToken stopping)
    {
        foreach (var (region, file) in FindDue())
        {
            Record(region, file, await RepairAsync(region, file.Name, stopping).ConfigureAwait(false));
        }
    }

    private (GroupId Region, ExpectedFile File)[] FindDue()
    {
        var damaged = GetDamaged();
        lock (_gate)
        {
            foreach (var deleted in _failures.Keys.Except(damaged.Select(one => (one.Region, one.File.Name))).ToArray())
            {
                _failures.Remove(deleted);
            }

            return
            [
                .. damaged.Where(one => !_failures.TryGetValue((one.Region, one.File.Name), out var last)
                        || queue.Time.GetElapsedTime(last.Timestamp) >= last.RetryDelay)
                    .Select(one => (one.Region, one.File)),
            ];
        }
    }

    private async Task<FileRepair?> RepairAsync(GroupId region, string name, CancellationToken stopping)
    {
        // A replica that lags does not know all stores of its region, so all members are sources.
        var members = queue.Catalog.Status?.Configuration.Members.ToArray().Select(member => member.Store.Value) ?? [];
        ulong[] sources = [.. members.Where(member => member != queue.StoreId && queue.IsConnected(member))];
        FileRepair? repair = null;
        await UseDiskAsync(() => (repair = queue.Machines.Find(region)?.BeginRepair(name, sources.Length)) is not null)
            .ConfigureAwait(false);
        if (repair is null)
        {
            return null;
        }

        using var requests = repair.Run().TakeWhile(_ => !stopping.IsCancellationRequested).OfType<CopyRequest>()
            .GetEnumerator();
        while (await UseDiskAsync(requests.MoveNext).ConfigureAwait(false))
        {
            var source = sources[requests.Current.Source];
            byte[] body =
            [
                .. StoreQuestions.Encode(region.Value),
                .. SavedMessages.EncodePlace(name, requests.Current.PositionBytes),
            ];
            var answers = await host.Questions.AskAsync([source], Question.FilePart, body, stopping)
                .ConfigureAwait(false);
            repair.Answer = answers.GetValueOrDefault(source, []);
        }

        stopping.ThrowIfCancellationRequested();
        return repair;
    }

    private Task<bool> UseDiskAsync(Func<bool> use) => host.RunBlockingAsync("queue-repair", use);

    private void Record(GroupId region, ExpectedFile file, FileRepair? repair)
    {
        lock (_gate)
        {
            _failures.Remove((region, file.Name), out var last);
            if (repair?.IsRepaired != true)
            {
                var delay = Backoff.Next(last.RetryDelay, _interval, _retryDelayMax);
                _failures[(region, file.Name)] = new(repair?.LostOffset, queue.Time.GetTimestamp(), delay);
                return;
            }
        }

        Repaired++;
        var regionName = RegionNumber.NameOf(RegionNumber.Of(region));
        Log.FileRepaired(logger, file.Name, regionName);
    }

    private readonly record struct Failure(long? LostOffset, long Timestamp, TimeSpan RetryDelay);
}
