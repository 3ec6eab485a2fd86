namespace Sampan;

/// <summary>
/// The results of a scan, which each enumeration reads again. The methods of this class tell the scan how many keys the
/// caller wants. If one page has these keys, the scan needs no snapshot, however long its range is.
/// </summary>
/// <typeparam name="T">A key, or a key with its value.</typeparam>
public sealed class ScanResults<T> : IAsyncEnumerable<T>
{
    private readonly Func<int?, IAsyncEnumerable<T>> _read;
    private readonly int? _keysMax;

    /// <summary>The results of a function, which gets the number of wanted keys, or null for all.</summary>
    internal ScanResults(Func<int?, IAsyncEnumerable<T>> read, int? keysMax = null)
    {
        _read = read;
        _keysMax = keysMax;
    }

    /// <summary>Returns only the first results.</summary>
    public ScanResults<T> Take(int count) => new(_read, Math.Min(count, _keysMax ?? int.MaxValue));

    /// <summary>Returns the first result. Throws an <see cref="InvalidOperationException"/> if there is none.</summary>
    public ValueTask<T> FirstAsync(CancellationToken cancellationToken = default) =>
        AsyncEnumerable.FirstAsync(Take(1), cancellationToken);

    /// <summary>Returns the first result, or the default value if there is none.</summary>
    public ValueTask<T?> FirstOrDefaultAsync(CancellationToken cancellationToken = default) =>
        AsyncEnumerable.FirstOrDefaultAsync(Take(1), cancellationToken);

    /// <summary>Returns whether the range has a key.</summary>
    public ValueTask<bool> AnyAsync(CancellationToken cancellationToken = default) =>
        AsyncEnumerable.AnyAsync(Take(1), cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        var results = _keysMax is { } count ? _read(count).Take(count) : _read(null);
        return results.GetAsyncEnumerator(cancellationToken);
    }
}
