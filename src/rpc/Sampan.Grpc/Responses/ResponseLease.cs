using Microsoft.AspNetCore.Connections.Features;

namespace Sampan.Grpc.Responses;

/// <summary>
/// The bytes of one response in a <see cref="ResponseBudget"/>; none at first. Each method replaces the earlier
/// reservation. One task uses a lease, and any thread can dispose it. A disposed lease gets no more bytes.
/// </summary>
internal sealed class ResponseLease(ResponseBudget budget, string connectionId, IConnectionLifetimeFeature? connection)
    : IDisposable
{
    /// <summary>A response of up to this size needs no reservation. Its call costs more memory than that.</summary>
    public const int SmallBytes = 4096;

    /// <summary>What the client is told if a reservation is refused.</summary>
    public const string Refusal = "too many bytes of large responses are being sent; read fewer keys at a time";

    /// <summary>The size of the largest response that the member's memory allows.</summary>
    public long SizeBytesMax => budget.ResponseBytesMax;

    internal string ConnectionId => connectionId;

    internal IConnectionLifetimeFeature? Connection => connection;

    // The lock of the budget guards the properties from here on.
    internal ResponseClient? Client { get; set; }

    internal long ChargedBytes { get; set; }

    internal long SizeBytes { get; set; }

    internal bool IsSending { get; set; }

    internal bool IsDisposed { get; set; }

    internal ResponseWait? Wait { get; set; }

    /// <summary>Reserves the bytes of a response of known size, if that needs no wait.</summary>
    public bool TryReserve(long sizeBytes, ResponseKind kind) => budget.TryReserve(this, sizeBytes, kind);

    /// <summary>Reserves the bytes of a response of known size. Returns false if it has waited too long.</summary>
    public ValueTask<bool> ReserveAsync(long sizeBytes, ResponseKind kind, CancellationToken cancellation) =>
        budget.ReserveAsync(this, new ResponseWant(sizeBytes, kind, IsEstimate: false), cancellation);

    /// <summary>
    /// Reserves the bytes that a request may return, before it runs. They are taken back if the request takes long.
    /// Returns false if it has waited too long.
    /// </summary>
    public ValueTask<bool> ExpectAsync(long sizeBytes, ResponseKind kind, CancellationToken cancellation) =>
        budget.ReserveAsync(this, new ResponseWant(sizeBytes, kind, IsEstimate: true), cancellation);

    /// <summary>
    /// Runs a read within the budget. An answer that exceeds its reservation and does not fit is dropped, and read
    /// again with a larger reservation. Returns null if it has waited too long.
    /// </summary>
    public async ValueTask<T?> ReadAsync<T>(
        long expectedBytes, Func<Task<T>> read, Func<T, long> measure, CancellationToken cancellation)
        where T : class
    {
        while (await ExpectAsync(expectedBytes, ResponseKind.Read, cancellation).ConfigureAwait(false))
        {
            // The answer is in no variable of this method, which would keep it during the next wait.
            if (KeepIfItFits(await read().ConfigureAwait(false), measure, ref expectedBytes) is { } kept)
            {
                return kept;
            }
        }

        return null;
    }

    /// <summary>Counts bytes that already exist, even if they exceed the budget.</summary>
    public void Count(long sizeBytes) => budget.Count(this, sizeBytes, isSending: false);

    /// <summary>Counts bytes that wait for the client, even if they exceed the budget.</summary>
    public void Send(long sizeBytes) => budget.Count(this, sizeBytes, isSending: true);

    /// <summary>Notes that the client has accepted a part of the response.</summary>
    public void NoteAccepted(long bytes) => budget.NoteAccepted(this, bytes);

    /// <inheritdoc/>
    public void Dispose() => budget.End(this);

    private T? KeepIfItFits<T>(T answer, Func<T, long> measure, ref long sizeBytes)
        where T : class
    {
        sizeBytes = measure(answer);
        return TryReserve(sizeBytes, ResponseKind.Read) ? answer : null;
    }
}
