using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Backups;

namespace Sampan.Backups;

/// <summary>Freezes the state of a group on this store, so that it can be read while commands are applied.</summary>
internal sealed class GroupFreeze(IRaftGroup group) : IFreezingReader, IDisposable
{
    private BackupEncoder? _encoder;
    private Task<string?>? _prepared;

    /// <summary>
    /// Returns the state as a backup file. It needs no other store. Throws a <see cref="RaftException"/> if this store
    /// has no state of the group.
    /// </summary>
    public static async Task<BackupEncoder> ReadAsync(IRaftGroup group, CancellationToken cancellation)
    {
        var state = new GroupFreeze(group);
        await group.ReadAsync(state, ReadConsistency.Local, cancellation).ConfigureAwait(false);
        await state.PrepareAsync(cancellation).ConfigureAwait(false);
        return state._encoder ?? throw new RaftException(
            RaftErrorCode.Unavailable, RequestOutcome.NotApplied, $"Group {group.Id} has no state yet.");
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, ReadContext context)
    {
        if (context.Applied.Index > 0)
        {
            var members = context.Members ?? group.Status.Configuration;
            var meta = new SnapshotMeta(context.Applied, new ConfigurationEntry(0, members), context.TimeTicks);
            var writer = machine.BeginSnapshot();
            _prepared = (writer as IPreparedWriter)?.Prepared;
            _encoder = new BackupEncoder(group.Id, meta, writer);
            context.Return(this);
        }
    }

    /// <inheritdoc/>
    public void Read(IStateMachine machine, LogId applied) =>
        throw new NotSupportedException("This implementation of IRaftGroup cannot save a group.");

    /// <summary>Called if the caller no longer waits.</summary>
    public void Dispose() => _encoder?.Dispose();

    private async Task PrepareAsync(CancellationToken cancellation)
    {
        try
        {
            if (_prepared is not null && await _prepared.WaitAsync(cancellation).ConfigureAwait(false) is { } failure)
            {
                throw new RaftException(RaftErrorCode.Unavailable, RequestOutcome.NotApplied, failure);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }
}
