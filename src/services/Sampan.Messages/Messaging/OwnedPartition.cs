using Confluent.Kafka;
using Consumer = Confluent.Kafka.IConsumer<byte[]?, byte[]?>;

namespace Sampan.Messaging;

/// <summary>One partition of a consumer, and the search for its start. Only the consumer's thread.</summary>
/// <remarks>
/// Usually, the first message that the consumer reads is the right one. If the previous owner has left a lock or a
/// <see cref="HoldRecord"/>, the partition takes these steps:
/// <list type="number">
/// <item>It takes no message until the lock is gone, and then reads the committed offset and the record.</item>
/// <item>If the record applies to that offset, the consumer seeks the record's last message, and compares it.</item>
/// <item>If anything differs, the record is deleted, and the consumer seeks the committed offset.</item>
/// </list>
/// </remarks>
internal sealed class OwnedPartition : IDisposable
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(5);

    private readonly IHoldRecords _records;

    // Where the consumer has begun to read while the partition was waiting.
    private Position? _first;

    // The record whose last message the consumer reads next, with the committed position.
    private (HoldRecord Record, Position Committed)? _compared;
    private bool _isRecordWrong;
    private bool _isLost;

    public OwnedPartition(TopicPartition name, MessageDelivery delivery, IHoldRecords records, TimeProvider time)
    {
        Name = name;
        _records = records;
        Work = new PartitionWork(delivery.DeliverAsync);
        Commits = new PartitionCommits(Work, time, text => !_isLost && records.TryWrite(name, text));
    }

    public TopicPartition Name { get; }

    public PartitionWork Work { get; }

    public PartitionCommits Commits { get; }

    /// <summary>Whether the partition does not know yet where to start.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>Whether a call of the previous owner may still run.</summary>
    public bool IsLocked { get; set; }

    /// <summary>Whether it waits for <see cref="TryStart"/>. A consumer can seek only after a first read.</summary>
    public bool CanStart => IsWaiting && _first is not null;

    /// <summary>Takes a message, or the end of the partition. Returns false if the consumer must pause it.</summary>
    public bool Take(ConsumeResult<byte[]?, byte[]?> received)
    {
        if (_compared is var (record, committed))
        {
            _compared = null;
            _isRecordWrong = received.IsPartitionEOF || !record.EndsWith(received);
            IsWaiting = _isRecordWrong;
            if (!_isRecordWrong)
            {
                Work.Continue(record, received, committed);
                Commits.Continue(record, committed);
            }

            return !IsWaiting;
        }

        if (IsWaiting)
        {
            _first ??= Position.Of(received.TopicPartitionOffset);
            return false;
        }

        if (received.IsPartitionEOF)
        {
            return true;
        }

        Work.Add(received);
        return !Work.IsFull;
    }

    /// <summary>Moves the consumer to the start. Returns false if the record cannot be read or deleted.</summary>
    /// <param name="consumer">The consumer.</param>
    /// <param name="resume">Ends the pause of the partition, which would undo an earlier seek.</param>
    /// <exception cref="KafkaException">The consumer cannot read the committed offset, or cannot seek.</exception>
    public bool TryStart(Consumer consumer, Action resume)
    {
        if (_first is not { } first || _records.TryRead([Name]) is not { } texts)
        {
            return false;
        }

        var committed = Position.Of(consumer.Committed([Name], _limit)[0]);
        var text = texts.GetValueOrDefault(Name);
        if (text is not null && !_isRecordWrong && HoldRecord.Parse(text) is { } record
            && record.AppliesTo(committed.Offset))
        {
            resume();
            consumer.Seek(new TopicPartitionOffset(Name, record.LastOffset));
            _compared = (record, committed);
            IsWaiting = false;
            return true;
        }

        // If the record stayed, it could apply again when only the earlier messages of a key have been repeated.
        if (text is not null && !_records.TryWrite(Name, text: null))
        {
            return false;
        }

        resume();
        consumer.Seek((first.IsBefore(committed) ? committed : first).In(Name));
        IsWaiting = false;
        return true;
    }

    /// <summary>Notes that another instance already has the partition, whose record must not be replaced.</summary>
    public void Lose() => _isLost = true;

    /// <inheritdoc/>
    public void Dispose() => Work.Dispose();
}
