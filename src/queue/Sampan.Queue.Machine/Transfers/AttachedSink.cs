using Sampan.Base;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Transfers;

/// <summary>
/// Completes the files of a received snapshot, one after the other. It trusts the part of a file that the replica's
/// state names or that a CRC has confirmed, and never the length on disk: after a crash, that can cover lost bytes.
/// </summary>
internal sealed class AttachedSink : IAttachedSink
{
    private const int CheckStepBytes = 1 << 20;

    private readonly RegionFolder _folder;
    private readonly QueueState? _current;
    private readonly Queue<PartitionFile> _files;
    private byte[]? _buffer;
    private Step _step;

    // The trusted part of the first file of the queue.
    private (int LengthBytes, uint Crc) _trusted;

    // The trusted part, with the bytes that were checked or received after it.
    private (int LengthBytes, uint Crc) _reached;

    /// <summary>Creates a sink for a replica that has the state <paramref name="current"/>, or none yet.</summary>
    public AttachedSink(RegionFolder folder, QueueState snapshot, QueueState? current) =>
        (_folder, _current, _files) = (folder, current, new Queue<PartitionFile>(snapshot.Files));

    private enum Step
    {
        BeginFile,
        Check,
        Rewrite,
        Receive,
    }

    /// <inheritdoc/>
    public AttachedRange? NextMissing()
    {
        try
        {
            while (_files.TryPeek(out var file))
            {
                if (Advance(file) is { } range)
                {
                    return range;
                }
            }

            _folder.SyncNames();
            _folder.Received.Clear();
            _folder.IsChecked = true;
            return null;
        }
        catch (FileSystemException thrown) when (RegionFolder.IsTemporary(thrown))
        {
            throw new StorageFullException(thrown.Message, thrown);
        }
    }

    /// <inheritdoc/>
    public void Write(string file, long offsetBytes, ReadOnlySpan<byte> bytes)
    {
        Invariant.Holds(_step == Step.Receive);
        Invariant.Holds(string.Equals(file, _files.Peek().Name, StringComparison.Ordinal));
        Invariant.Holds(offsetBytes <= _reached.LengthBytes);

        // The trusted part is never overwritten, because the sender's copy may be damaged.
        bytes = bytes[(int)Math.Min(_reached.LengthBytes - offsetBytes, bytes.Length)..];
        try
        {
            _folder.Write(file, _reached.LengthBytes, bytes);
        }
        catch (FileSystemException thrown) when (RegionFolder.IsTemporary(thrown))
        {
            throw new StorageFullException(thrown.Message, thrown);
        }

        _reached = (_reached.LengthBytes + bytes.Length, Crc32C.Append(_reached.Crc, bytes));
    }

    /// <inheritdoc/>
    public void Dispose() => _files.Clear();

    // Returns null if the step has not used the disk.
    private AttachedRange? Advance(PartitionFile file)
    {
        if (_step == Step.BeginFile)
        {
            return Begin(file);
        }

        if (_step != Step.Receive && _reached.LengthBytes < file.LengthBytes)
        {
            return Check(file);
        }

        var isRight = _reached == (file.LengthBytes, file.Crc);
        if (isRight && _step == Step.Check)
        {
            // If a sync failed before the restart, the cache can have bytes that the disk lacks and no sync writes. So
            // they are written again, but only now: wrong bytes could replace those that a command has just written.
            (_step, _reached) = (Step.Rewrite, _trusted);
            return null;
        }

        if (isRight)
        {
            return Complete(file);
        }

        if (_step != Step.Receive)
        {
            return Request(file);
        }

        _folder.WronglyReceived = file.Name;
        throw new StorageDamagedException($"the file {file.Name} of a queue region arrived with a wrong CRC");
    }

    private AttachedRange? Begin(PartitionFile file)
    {
        var applied = _current?.GetValidPart(file.Name) ?? default;
        var received = _folder.Received.GetValueOrDefault(file.Name);
        if (received.LengthBytes >= file.LengthBytes || (applied.LengthBytes >= file.LengthBytes && applied.IsSynced))
        {
            _files.Dequeue();
            return null;
        }

        if (applied.LengthBytes >= file.LengthBytes)
        {
            return Complete(file);
        }

        _trusted = received.LengthBytes > applied.LengthBytes ? received : (applied.LengthBytes, applied.Crc);
        _reached = _trusted;
        _step = Step.Check;
        return _folder.ReadLength(file.Name) >= file.LengthBytes ? AttachedRange.NotYet : Request(file);
    }

    private AttachedRange Check(PartitionFile file)
    {
        _buffer ??= new byte[CheckStepBytes];
        var part = _buffer.AsSpan(0, Math.Min(CheckStepBytes, file.LengthBytes - _reached.LengthBytes));
        using var entry = _folder.Reserve(file.Name);
        if (entry.Find()?.Read(_reached.LengthBytes, part) != part.Length)
        {
            return Request(file);
        }

        if (_step == Step.Rewrite)
        {
            _folder.Write(file.Name, _reached.LengthBytes, part);
        }

        _reached = (_reached.LengthBytes + part.Length, Crc32C.Append(_reached.Crc, part));
        return AttachedRange.NotYet;
    }

    private AttachedRange Request(PartitionFile file)
    {
        (_step, _reached) = (Step.Receive, _trusted);

        // The sender can find its own damage only if it reads the whole file.
        var start = string.Equals(_folder.WronglyReceived, file.Name, StringComparison.Ordinal)
            ? 0
            : _trusted.LengthBytes;
        return new AttachedRange(file.Name, start, file.LengthBytes - start);
    }

    private AttachedRange Complete(PartitionFile file)
    {
        if (!_folder.TrySync(file.Name))
        {
            throw _folder.ReportDamage(file.Name, "it was deleted during a transfer");
        }

        _folder.Received[file.Name] = (file.LengthBytes, file.Crc);
        _files.Dequeue();
        _step = Step.BeginFile;
        return AttachedRange.NotYet;
    }
}
