using Sampan.Mvcc;

namespace Sampan.Etcd.Machine.Messages;

/// <summary>
/// An answer that the caller builds itself from a frozen view, so that the state machine can continue to apply
/// commands. Used once, by any thread. The caller must dispose it.
/// </summary>
internal sealed class DeferredAnswer : IDisposable
{
    private readonly MvccView? _view;
    private readonly Func<SizedAnswer> _read;

    internal DeferredAnswer(MvccView view, Func<MvccView, SizedAnswer> read)
        : this(() => read(view)) => _view = view;

    // For data that the state machine copied.
    internal DeferredAnswer(Func<SizedAnswer> read) => _read = read;

    /// <summary>Reads the data. The returned object encodes it later.</summary>
    public SizedAnswer Read() => _read();

    /// <inheritdoc/>
    public void Dispose() => _view?.Dispose();
}
