namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>A write in front of a <see cref="WriteGate"/>, or behind it. Dispose it when the write has ended.</summary>
internal sealed class WriteTicket : IDisposable
{
    private readonly WriteGate _gate;

    internal WriteTicket(WriteGate gate, string connection, long costBytes)
    {
        _gate = gate;
        Connection = connection;
        CostBytes = costBytes;
        Place = new(this);
    }

    internal string Connection { get; }

    internal long CostBytes { get; }

    internal TimeSpan? TimeLimit { get; init; }

    // In the queue of the connection, or among the writes in the window. The lock of the gate guards the rest.
    internal LinkedListNode<WriteTicket> Place { get; }

    internal TaskCompletionSource<bool>? Admitted { get; set; }

    internal long MemoryBytes { get; set; }

    internal (long All, long Working) BeginTicks { get; set; }

    internal long AdmittedAt { get; set; }

    internal bool HadNoQueue { get; set; }

    /// <summary>Ends a write that was applied. Only such a write shows how long the store's queue is.</summary>
    public void Succeed() => _gate.End(this, hasSucceeded: true);

    /// <inheritdoc/>
    public void Dispose() => _gate.End(this, hasSucceeded: false);
}
