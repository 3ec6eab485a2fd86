using Sampan.Mvcc;

namespace Sampan.Etcd.Machine.Messages;

/// <summary>
/// An answer that the caller builds itself from a frozen view, so that the state machine can continue to apply
/// commands. One thread at a time. The caller must dispose it.
/// </summary>
internal sealed class DeferredAnswer : IDisposable
{
    private readonly MvccView? _view;
    private readonly Func<ReadOnlyMemory<byte>> _read;

    internal DeferredAnswer(MvccView view, Func<MvccView, ReadOnlyMemory<byte>> read)
        : this(() => read(view)) => _view = view;

    // For data that the state machine copied.
    internal DeferredAnswer(Func<ReadOnlyMemory<byte>> read) => _read = read;

    /// <summary>Reads the data, with the same result each time. See <see cref="SizedAnswer"/>.</summary>
    public ReadOnlyMemory<byte> Read() => _read();

    /// <inheritdoc/>
    public void Dispose() => _view?.Dispose();
}
