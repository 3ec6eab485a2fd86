using Sampan.Composition;
using Sampan.Guarding;
using Sampan.Json;
using Sampan.Machine;

namespace Sampan.Durability;

/// <summary>
/// One opened instance of an application's state, and the work on its frozen data, which ends before the instance is
/// disposed. Only the thread that applies commands uses it.
/// </summary>
/// <param name="state">The instance.</param>
/// <param name="group">Its group.</param>
/// <param name="folder">Its files.</param>
/// <param name="host">Its store.</param>
/// <param name="readIndex">Opens another instance in a directory, and returns the index of its last commit.</param>
internal sealed class OpenState(
    IDurableState state, GuardedGroup group, StateFolder folder, StoreHost host, Func<string, ulong> readIndex)
    : IDisposable
{
    private readonly List<FrozenWork> _works = [];
    private FrozenWork? _digest;
    private bool _isDisposed;

    /// <summary>Whether the replicas of the state can be compared.</summary>
    public bool HasDigest => state is IColumnDigests or IComparableState;

    /// <summary>Freezes the state, which has committed an index.</summary>
    public CheckpointWriter BeginCheckpoint(ulong index, bool isBackup)
    {
        var id = new CheckpointId(isBackup ? 0 : index, host.NextRandom());
        var writer = new CheckpointWriter(folder, id, path => Freeze(() =>
        {
            var complete = state.BeginCheckpoint(path);
            return cancellation =>
            {
                complete(cancellation);
                cancellation.ThrowIfCancellationRequested();
                Verify(path, index);
            };
        }));
        group.RunAside(() => OnCheckpoint(writer.Prepare(state.IsImmutable, host.Jobs.Stopping)));
        return writer;
    }

    /// <summary>Computes the digest of the committed state for a check, while the group continues.</summary>
    public void BeginDigest(StateCheck check)
    {
        var digest = new StateDigest([]);
        if (_digest is { HasEnded: false })
        {
            group.Trust.Change(facts => facts.With(check with { Digest = digest }));
            return;
        }

        group.Trust.Change(facts => facts.With(check));
        var work = _digest = Freeze(() =>
        {
            var compute = FreezeForDigest();
            return cancellation => digest = compute(cancellation);
        });
        group.RunAside(() =>
        {
            var begin = host.Time.GetTimestamp();
            var failure = work.Run();
            Report("compute its digest", failure);
            var ended = check with { Digest = failure is null ? digest : new([]) };
            group.Trust.DigestTime = host.Time.GetElapsedTime(begin);
            group.Trust.Change(facts => facts with
            {
                Checks = [.. facts.Checks.Select(one => one.Index == check.Index ? ended : one)],
            });
        });
    }

    /// <summary>Ends the work on frozen data, and disposes the instance. Can be called again.</summary>
    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            _works.ForEach(work => work.Dispose());
            state.Dispose();
        }
    }

    private Func<CancellationToken, StateDigest> FreezeForDigest()
    {
        if (state is IColumnDigests columns)
        {
            return columns.BeginDigest();
        }

        // Another build may define its digest in another way, and only equal columns are compared.
        var compute = ((IComparableState)state).BeginDigest();
        return cancellation => new([new("$", group.Rules.Build, Hash64.Join(0, compute(cancellation)))]);
    }

    // The writer explains an empty checkpoint.
    private void Verify(string path, ulong index)
    {
        var hasFiles = folder.Files.DirectoryExists(path) && folder.Files.List(path).Count > 0;
        if (hasFiles && readIndex(path) is var found && found != index)
        {
            throw new InvalidDataException(
                $"The checkpoint of entry {index} has the records of entry {found}. {state.GetType().Name}"
                + ".BeginCheckpoint must freeze all committed data with its records before it returns, and Open must "
                + "read it from the directory of its context.");
        }
    }

    private void OnCheckpoint(Exception? failure)
    {
        Report("write a checkpoint", failure);
        if (failure is null)
        {
            group.Trust.Change(facts => facts with { IsCheckpointUntried = false, CheckpointFailure = null });
        }
        else if (failure is not OperationCanceledException)
        {
            var text = "The state has never written a usable checkpoint, so its log is not compacted, and no member "
                + $"can be added: {failure.Message}";
            group.Trust.Change(facts => facts.IsCheckpointUntried ? facts with { CheckpointFailure = text } : facts);
        }
    }

    // A failure to freeze changes no data, so it fails only the work.
    private FrozenWork Freeze(Func<Action<CancellationToken>> begin)
    {
        foreach (var ended in _works.FindAll(work => work.HasEnded))
        {
            _works.Remove(ended);
            ended.Dispose();
        }

        Action<CancellationToken> run = static _ => { };
        if (UserCode.Try(() => run = begin()) is { } thrown)
        {
            run = _ => System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(thrown);
        }

        _works.Add(new FrozenWork(run, host.Jobs.Stopping));
        return _works[^1];
    }

    private void Report(string task, Exception? failure)
    {
        if (failure is not (null or OperationCanceledException))
        {
            group.Report($"The state could not {task}. The group continues.", failure);
        }
    }
}
