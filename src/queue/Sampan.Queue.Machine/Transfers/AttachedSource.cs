using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Transfers;

/// <summary>Reads the files of a snapshot for another store. Its region deletes no file until it is disposed.</summary>
internal sealed class AttachedSource : IAttachedSource
{
    private readonly RegionFolder _folder;
    private readonly Dictionary<string, PartitionFile> _files;

    // The part of a file that was read in order from its start, to find damage here and not only at the receiver.
    private (PartitionFile? File, long LengthBytes, uint Crc) _checked;
    private bool _isDisposed;

    private AttachedSource(RegionFolder folder, QueueState snapshot) =>
        (_folder, _files) = (folder, snapshot.Files.ToDictionary(file => file.Name, StringComparer.Ordinal));

    /// <summary>See <see cref="IAttachedFiles.OpenAttached"/>.</summary>
    public static AttachedSource Open(RegionFolder folder, QueueState snapshot, QueueState? current)
    {
        var source = new AttachedSource(folder, snapshot);
        folder.CountSender(1);
        var present = folder.List().ToHashSet(StringComparer.Ordinal);
        foreach (var gone in snapshot.Files.Where(file => !present.Contains(file.Name)))
        {
            if (current?.FindFile(gone.Name) is null)
            {
                source.Dispose();
                throw new StorageDamagedException($"the file {gone.Name} was deleted after the snapshot was taken");
            }

            // The receiver may not need this file.
            folder.ReportDamage(gone.Name, "it is missing");
        }

        return source;
    }

    /// <inheritdoc/>
    public void Read(string file, long offsetBytes, Span<byte> into)
    {
        if (!_files.TryGetValue(file, out var named) || offsetBytes < 0
            || offsetBytes > named.LengthBytes - into.Length)
        {
            throw new StorageDamagedException($"the snapshot has no {into.Length} bytes at {offsetBytes} of {file}");
        }

        // Each retry of the transfer would otherwise send the whole file in vain.
        if (offsetBytes == 0 && _folder.Damaged.List().Contains(file, StringComparer.Ordinal))
        {
            throw new StorageDamagedException($"the file {file} waits for its repair");
        }

        using (var entry = _folder.Reserve(file))
        {
            if (entry.Find()?.Read(offsetBytes, into) != into.Length)
            {
                throw _folder.ReportDamage(file, "it is missing or too short");
            }
        }

        if (offsetBytes == 0)
        {
            _checked = (named, 0, 0);
        }

        if (_checked.File == named && _checked.LengthBytes == offsetBytes)
        {
            _checked = (named, offsetBytes + into.Length, Crc32C.Append(_checked.Crc, into));
            if (_checked.LengthBytes == named.LengthBytes && _checked.Crc != named.Crc)
            {
                throw _folder.ReportDamage(file, "it has a wrong CRC");
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            _folder.CountSender(-1);
        }
    }
}
