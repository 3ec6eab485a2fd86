using Sampan.Json;

namespace Sampan.Durability;

/// <summary>
/// A function of the application that uses a frozen state. It runs exactly once, because it also releases that state.
/// Any thread.
/// </summary>
internal sealed class FrozenWork(Action<CancellationToken> work, CancellationToken stopping) : IDisposable
{
    private readonly CancellationTokenSource _needless = CancellationTokenSource.CreateLinkedTokenSource(stopping);

    // Guards the fields below, and is held while the function runs.
    private readonly Lock _gate = new();
    private bool _hasBegun;
    private Exception? _failure;

    /// <summary>Whether the function has returned. Other threads may see it late.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Runs the function, or waits for it. Returns its exception, if any.</summary>
    public Exception? Run()
    {
        lock (_gate)
        {
            if (!_hasBegun)
            {
                _hasBegun = true;

                // A canceled function may return early, so its files or its digest do not count.
                _failure = UserCode.Try(() => work(_needless.Token))
                    ?? UserCode.Try(_needless.Token.ThrowIfCancellationRequested);
                HasEnded = true;
            }

            return _failure;
        }
    }

    /// <summary>Cancels the function, unless it has ended.</summary>
    public void Cancel() => UserCode.Try(_needless.Cancel);

    /// <summary>Cancels the function, and returns when it has ended.</summary>
    public void Dispose()
    {
        Cancel();
        Run();
        _needless.Dispose();
    }
}
