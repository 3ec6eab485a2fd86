using Sampan.Base;
using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Rules;
using Sampan.Queue.Catalog;
using Sampan.Queue.Hosting;
using Sampan.Regions.Machine.Outbox;
using Sampan.Regions.Outbox;

namespace Sampan.Queue.Outbox;

/// <summary>
/// Moves the messages of committed writes to their topics, while this member leads the region that stores new ones. It
/// keeps nothing that another leader would need, and the commands of a former leader do no harm.
/// </summary>
internal sealed class RegionOutboxRelay(QueueStore queue, StoreHost host)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly StoredOutbox _outbox = new(host, queue.Options.RequestTimeout);

    // Guards the counter, and the progress of a term.
    private readonly Lock _gate = new();
    private long _delivered;
    private Term? _term;
    private GroupId _region;

    /// <summary>How many messages this member has moved. Any thread.</summary>
    public long Delivered => Count(0);

    /// <summary>Lists the topics whose messages have waited for at least a time, and why. Any thread.</summary>
    public List<(string Topic, string Reason)> ListHeld(TimeSpan age) => _term?.Held.List(age) ?? [];

    /// <summary>Returns the rows that wait for this member. Any thread.</summary>
    public BacklogSize Measure()
    {
        if (_term is not { } term || host.StatusOf(term.Leadership.Region)?.IsLeader != true)
        {
            return BacklogSize.None;
        }

        var stored = WeighStored(term.Leadership.Region);
        lock (_gate)
        {
            return new(Math.Max(0, stored - term.PassedBytes), term.Held.ListCounts());
        }
    }

    /// <summary>Declares the job.</summary>
    public StoreJob Declare() => StoreJob.Every(_interval, "send the messages of writes", StepAsync) with
    {
        NextChange = () => queue.Regions.Machines.Sent.Next,
    };

    private async Task StepAsync(CancellationToken stopping)
    {
        while (FindTerm() is { } term)
        {
            BeginRetry(term);

            // A row that is stored from now on changes this number, and triggers the next step.
            var stored = WeighStored(term.Leadership.Region);
            var (skipped, mustRewind) = term.Held.TakeSkipped();
            if (mustRewind)
            {
                term.Rewind();
            }

            if (term.Rest is null && term.Stored == stored)
            {
                return;
            }

            try
            {
                var start = term.Rest ?? term.End;
                var page = await MoveAsync(start, topic => !skipped.Contains(topic), term.Held.Hold, stopping)
                    .ConfigureAwait(false);
                term.Stored = stored;
                term.Held.Count(page.Rows);
                await NotePassedAsync(term, page, stored, stopping).ConfigureAwait(false);
                term.Rest = page.Next;
                term.End = page.Rows is [.., var row] ? KeyRange.Of(row.Key).End : term.End;
            }
            catch (RaftException)
            {
                // The rows are unavailable, which is a problem of its own. After a rescue, earlier ones can return.
                term.Rewind();
                return;
            }
        }
    }

    // The replica has not counted the rows of an earlier leader or region. They are taken to be like the first page.
    private async Task NotePassedAsync(Term term, StoredOutbox.Page page, long storedBefore, CancellationToken stopping)
    {
        var weight = BacklogLimits.Weigh(page.Rows.Count, page.SizeBytes);
        var passed = term.PassedBytes + weight;
        if (page.Next is not { } rest)
        {
            passed = Math.Max(passed, storedBefore);
        }
        else if (term.End.IsEmpty && page.Rows.Count > 0)
        {
            var rows = await _outbox.CountAsync(rest, stopping).ConfigureAwait(false);
            passed = WeighStored(term.Leadership.Region) - (weight / page.Rows.Count * rows);
        }

        passed = Math.Min(passed, WeighStored(term.Leadership.Region));
        lock (_gate)
        {
            term.PassedBytes = passed;
        }

        // This also triggers the BacklogJob.
        queue.Regions.Machines.Sent.Raise();
    }

    private long WeighStored(GroupId region) => queue.Regions.Machines.Find(region)?.Deadlines is { } counts
        ? BacklogLimits.Weigh(counts.StoredMessages, counts.StoredMessageBytes)
        : 0;

    // Returns what the relay knows while this member leads the region of new rows; null if it does not.
    private Term? FindTerm()
    {
        var machines = queue.Regions.Machines;
        if (!IsLed(_region))
        {
            _region = machines.All.Select(region => region.Key).Where(IsLed).DefaultIfEmpty().Min();
        }

        if (host.StatusOf(_region) is not { } status || machines.Find(_region)?.Report is not { } report)
        {
            return _term = null;
        }

        var leadership = new Leadership(_region, status.Term, report.Version);
        if (_term?.Leadership != leadership)
        {
            _term = new Term(leadership, queue.Time) { PassedBytes = WeighStored(_region) };
        }

        return _term;

        bool IsLed(GroupId region) => machines.Find(region)?.Report.Serves(OutboxKeys.Next.Span) == true
            && host.StatusOf(region) is { IsLeader: true, Failure: null };
    }

    // A topic that keeps failing must not delay the others, so its rows have a pass of their own.
    private void BeginRetry(Term term)
    {
        if (queue.Time.GetElapsedTime(term.RetriedAt) >= _interval && term.Held.List(TimeSpan.Zero) is [_, ..])
        {
            term.RetriedAt = queue.Time.GetTimestamp();
            host.Jobs.Begin("retry the messages of writes", key: 0, stopping => RetryAsync(term.Held, stopping));
        }
    }

    private async Task RetryAsync(HeldTopics held, CancellationToken stopping)
    {
        var topics = held.List(TimeSpan.Zero).Select(one => one.Topic).ToHashSet(StringComparer.Ordinal);
        try
        {
            for (ReadOnlyMemory<byte>? rest = ReadOnlyMemory<byte>.Empty; rest is { } start && topics.Count > 0;)
            {
                rest = (await MoveAsync(start, topics.Contains, Fail, stopping).ConfigureAwait(false)).Next;
            }

            held.Release(topics);
        }
        catch (RaftException)
        {
            // The rows are unavailable, so the topics stay held.
        }

        void Fail(string topic, string reason)
        {
            topics.Remove(topic);
            held.Hold(topic, reason);
        }
    }

    // Moves the rows of some topics in the page that begins at a key.
    private async Task<StoredOutbox.Page> MoveAsync(
        ReadOnlyMemory<byte> start, Predicate<string> includes, Action<string, string> fail, CancellationToken stopping)
    {
        StoredOutbox.Page page;
        List<OutboxRow> rows;
        PageDelivery delivery;
        do
        {
            page = await _outbox.ReadAsync(start, stopping).ConfigureAwait(false);
            rows = page.Rows.FindAll(row => HasTopic(row) && includes(row.Message.Topic));
            delivery = new PageDelivery(queue, host, _outbox, stopping);
        }
        while (!await delivery.TryRunAsync(rows).ConfigureAwait(false));

        Count(delivery.Delivered);
        foreach (var (topic, reason) in delivery.Failures)
        {
            fail(topic, reason);
        }

        if ((page.HasWrongKey || !page.Rows.TrueForAll(HasTopic)) && includes(HeldTopics.WrongKeys))
        {
            fail(HeldTopics.WrongKeys, string.Empty);
        }

        return page;

        static bool HasTopic(OutboxRow row) => Topic.FindNameProblem(row.Message.Topic) is null;
    }

    private long Count(int more)
    {
        lock (_gate)
        {
            return _delivered += more;
        }
    }

    private readonly record struct Leadership(GroupId Region, ulong Term, ulong Version);

    // Invariant: each row before End is deleted, or its topic is held.
    private sealed class Term(Leadership leadership, TimeProvider time)
    {
        public Leadership Leadership => leadership;

        public HeldTopics Held { get; } = new(time);

        // The key after the last row that was read. New rows follow it.
        public ReadOnlyMemory<byte> End { get; set; }

        // Where the next page begins; null if the last page has reached the end of the rows.
        public ReadOnlyMemory<byte>? Rest { get; set; } = ReadOnlyMemory<byte>.Empty;

        // The weight of all rows that the replica had stored before the last page was read.
        public long? Stored { get; set; }

        // That weight without the rows that the relay has not read. It can be negative.
        public long PassedBytes { get; set; }

        public long RetriedAt { get; set; }

        public void Rewind()
        {
            Held.ResetCounts();
            End = default;
            Rest = ReadOnlyMemory<byte>.Empty;
        }
    }
}
