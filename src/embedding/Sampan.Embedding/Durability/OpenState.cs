using Sampan.Composition;
using Sampan.Guarding;
using Sampan.Json;

namespace Sampan.Durability;

/// <summary>
/// One opened instance of an application's state, and the work on its frozen data, which ends before the instance is
/// disposed. Only the thread that applies commands uses it.
/// </summary>
internal sealed class OpenState(IDurableState state, GuardedGroup group, StateFolder folder, StoreHost host)
    : IDisposable
{
    private readonly List<FrozenWork> _works = [];
    private FrozenWork? _digest;
    private bool _isDisposed;

    /// <summary>The instance.</summary>
    public IDurableState State => state;

    /// <summary>Freezes the committed state. With the index 0, the result is a backup.</summary>
    public CheckpointWriter BeginCheckpoint(ulong index)
    {
        var writer = new CheckpointWriter(
            folder, new CheckpointId(index, host.NextRandom()), path => Freeze(() => state.BeginCheckpoint(path)));
        group.RunAside(() => Report("write a checkpoint", writer.Prepare(state.IsImmutable, host.Jobs.Stopping)));
        return writer;
    }

    /// <summary>Computes the digest of the committed state for a check entry, while the group continues.</summary>
    public void BeginDigest(IComparableState comparable, ulong index, ulong lastIndex)
    {
        var isBusy = _digest is { HasEnded: false };
        var check = new StateCheck(index, lastIndex, group.Trust.CommandBytes, IsOwn: false, isBusy ? new([]) : null);
        group.Trust.Change(facts => facts.With(check));
        if (isBusy)
        {
            return;
        }

        var digest = new StateDigest([]);
        var work = _digest = Freeze(() =>
        {
            var compute = comparable.BeginDigest();

            // Another build may define its digest in another way, and only equal columns are compared.
            return cancellation => digest = new([new("$", group.Rules.Build, Hash64.Join(0, compute(cancellation)))]);
        });
        group.RunAside(() =>
        {
            var begin = host.Time.GetTimestamp();
            var failure = work.Run();
            Report("compute its digest", failure);
            digest = failure is null ? digest : new StateDigest([]);
            group.Trust.DigestTime = host.Time.GetElapsedTime(begin);
            group.Trust.Change(facts => facts with
            {
                Checks = [.. facts.Checks.Select(one => one.Index == index ? one with { Digest = digest } : one)],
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
