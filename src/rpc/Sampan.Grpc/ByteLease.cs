namespace Sampan.Grpc;

/// <summary>
/// Reserved bytes of a <see cref="RequestBudget"/>. The first disposal releases them. For one thread at a time.
/// </summary>
internal sealed class ByteLease : IDisposable
{
    private readonly string _connection;
    private RequestBudget? _budget;

    internal ByteLease(RequestBudget budget, string connection, long bytes)
    {
        _budget = budget;
        _connection = connection;
        Bytes = bytes;
    }

    /// <summary>The number of bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Reserves more bytes. Returns false and reserves nothing if a limit would be exceeded.</summary>
    public bool TryGrow(long bytes)
    {
        var hasGrown = _budget?.TryGrow(_connection, bytes) == true;
        Bytes += hasGrown ? bytes : 0;
        return hasGrown;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        var budget = _budget;
        _budget = null;
        budget?.Return(_connection, Bytes);
    }
}
