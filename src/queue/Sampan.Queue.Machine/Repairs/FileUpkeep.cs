using Sampan.Base;
using Sampan.Io;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Repairs;

/// <summary>Checks the files of a running replica, and guards the steps of their repairs. Any thread.</summary>
internal sealed class FileUpkeep(QueueState state, RegionFolder folder, QueueCheckpoints checkpoints)
{
    // Guards each step, so that no step uses a folder that is being deleted.
    private readonly Lock _gate = new();
    private bool _isClosed;

    /// <summary>Returns the damaged files that the replica still needs. It does not use the disk.</summary>
    public ExpectedFile[] GetDamaged() => [.. folder.Damaged.List().Select(state.FindFile).OfType<ExpectedFile>()];

    /// <summary>
    /// Compares all files with their CRCs, and reports damage. Each step reads a small part of a file, and
    /// returns the number of bytes. No file stays open between two steps.
    /// </summary>
    public IEnumerable<int> Check()
    {
        yield return checkpoints.CheckStored();
        string[] names;
        lock (state.Gate)
        {
            names = [.. state.Files.Select(file => file.Name)];
        }

        var buffer = new byte[names.Length == 0 ? 0 : RegionFolder.PartBytes];
        foreach (var file in names.Select(state.FindFile).OfType<ExpectedFile>())
        {
            using var steps = Check(file, buffer).GetEnumerator();
            while (TryStep(file.Name, steps.MoveNext))
            {
                yield return steps.Current;
            }
        }
    }

    /// <summary>Runs a step while the file cannot be deleted. Returns false if the file is no longer needed.</summary>
    public bool TryStep(string name, Func<bool> step)
    {
        lock (_gate)
        {
            if (_isClosed || folder.HasFailed)
            {
                return false;
            }

            using var reserved = folder.Reserve(name);
            try
            {
                return state.FindFile(name) is not null && step();
            }
            catch (FileSystemException thrown)
            {
                // A failed write or sync has stopped the store already. An unreadable sector is damage.
                if (!RegionFolder.IsTemporary(thrown) && !folder.HasFailed)
                {
                    folder.ReportDamage(name, thrown.Message, thrown);
                }

                return false;
            }
        }
    }

    /// <summary>Waits for a running step, and refuses further steps.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }
    }

    private IEnumerable<int> Check(ExpectedFile file, byte[] buffer)
    {
        var crc = 0U;
        for (var position = 0; position < file.LengthBytes; position += buffer.Length)
        {
            var length = Math.Min(buffer.Length, file.LengthBytes - position);
            if (folder.ReadByName(file.Name, position, buffer.AsSpan(0, length)) < length)
            {
                folder.ReportDamage(file.Name, "it is missing or too short");
                yield break;
            }

            crc = Crc32C.Append(crc, buffer.AsSpan(0, length));
            yield return length;
        }

        if (crc != file.Crc)
        {
            folder.ReportDamage(file.Name, "it has a wrong CRC");
        }
    }
}
