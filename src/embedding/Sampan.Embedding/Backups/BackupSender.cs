using System.Threading.Channels;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Backups;

namespace Sampan.Backups;

/// <summary>Reads the states of a store's groups as backups. Any thread.</summary>
internal sealed class BackupSender(TimeProvider time)
{
    // Until a backup has ended, the state machine keeps everything that commands change.
    private const int BackupsMax = 4;

    // A receiver that takes nothing for so long would keep it for ever.
    private static readonly TimeSpan _partTimeout = TimeSpan.FromMinutes(1);

    private readonly Channel<bool> _open = Channel.CreateBounded<bool>(BackupsMax);

    /// <summary>
    /// Passes the state of a group to a receiver, in parts that are valid until it has taken them. Needs no other
    /// store. Throws a <see cref="RaftException"/> if there is no state, if too many backups are in progress, or if the
    /// receiver is too slow.
    /// </summary>
    public Task SendAsync(IRaftGroup group, Func<ReadOnlyMemory<byte>, Task> receive, CancellationToken cancellation) =>
        SendAsync(send => ReadAsync(group, send, cancellation), receive, cancellation);

    /// <summary>The same for a backup that a function reads.</summary>
    public async Task SendAsync(
        Func<Func<ReadOnlyMemory<byte>, Task>, Task> read,
        Func<ReadOnlyMemory<byte>, Task> receive,
        CancellationToken cancellation)
    {
        if (!_open.Writer.TryWrite(true))
        {
            throw Refuse(RaftErrorCode.Busy, $"{BackupsMax} backups of this store are in progress.");
        }

        try
        {
            await read(part => receive(part).WaitAsync(_partTimeout, time, cancellation)).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw Refuse(
                RaftErrorCode.TimedOut,
                $"The backup was canceled because its receiver read nothing for {_partTimeout}.");
        }
        finally
        {
            _open.Reader.TryRead(out _);
        }
    }

    /// <summary>
    /// Saves the state of a group to a file, which is replaced only by a complete one. Waits while too many backups are
    /// in progress. Throws a <see cref="FileSystemException"/> if the disk fails.
    /// </summary>
    public async Task SaveAsync(IRaftGroup group, IFileSystem files, string path, CancellationToken cancellation)
    {
        await _open.Writer.WriteAsync(true, cancellation).ConfigureAwait(false);
        try
        {
            using var backup = new NewBackup(files, path);
            await ReadAsync(
                group,
                part =>
                {
                    backup.Write(part.Span);
                    return Task.CompletedTask;
                },
                cancellation).ConfigureAwait(false);
            backup.Complete(group.Id);
        }
        finally
        {
            _open.Reader.TryRead(out _);
        }
    }

    private static async Task ReadAsync(
        IRaftGroup group, Func<ReadOnlyMemory<byte>, Task> receive, CancellationToken cancellation)
    {
        using var state = await GroupFreeze.ReadAsync(group, cancellation).ConfigureAwait(false);
        // The thread that completed the read must be free for the next one.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (state.ReadNext() is { Length: > 0 } part)
        {
            cancellation.ThrowIfCancellationRequested();
            await receive(part).ConfigureAwait(false);
        }
    }

    private static RaftException Refuse(RaftErrorCode code, string reason) =>
        new(code, RequestOutcome.NotApplied, reason);
}
