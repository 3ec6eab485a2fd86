namespace Sampan.SqlTransactions;

/// <summary>
/// The errors that a library wants to log during an attempt. Only the end of the attempt shows whether they are errors
/// of the application, or signs of a conflict that Sampan retries. Any thread.
/// </summary>
internal sealed class HeldErrors : IDisposable
{
    private const int EntriesMax = 16;

    // The current transaction cannot carry them, because a conflict often appears in the commit, which is outside of
    // it.
    private static readonly AsyncLocal<HeldErrors?> _current = new();

    // Guards the fields below.
    private readonly Lock _gate = new();
    private List<Action<bool>>? _entries;
    private bool _hasEnded;

    /// <summary>Holds errors until the calling asynchronous method disposes the result.</summary>
    public static HeldErrors Begin() => _current.Value = new HeldErrors();

    /// <summary>Holds an entry. Returns false if the caller must write it now.</summary>
    /// <param name="write">Writes the entry. It gets whether Sampan retries the attempt.</param>
    public static bool TryHold(Action<bool> write)
    {
        if (_current.Value is not { } errors)
        {
            return false;
        }

        lock (errors._gate)
        {
            if (errors._hasEnded || errors._entries?.Count == EntriesMax)
            {
                return false;
            }

            (errors._entries ??= []).Add(write);
            return true;
        }
    }

    /// <summary>Writes the entries of an attempt that has ended.</summary>
    public void Release(bool isRetried)
    {
        List<Action<bool>>? entries;
        lock (_gate)
        {
            entries = _entries;
            _entries = null;
        }

        entries?.ForEach(write => write(isRetried));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _hasEnded = true;
        }

        Release(isRetried: false);
    }
}
