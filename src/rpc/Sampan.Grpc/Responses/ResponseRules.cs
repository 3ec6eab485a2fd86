namespace Sampan.Grpc.Responses;

/// <summary>Decides who gets bytes of a <see cref="ResponseBudget"/>. See <c>docs/internals/rpc.md</c>.</summary>
/// <param name="TotalBytes">The size of the budget.</param>
internal readonly record struct ResponseRules(long TotalBytes)
{
    private const int PieceBytes = 64 * 1024;

    /// <summary>Whether a connection may get more bytes now.</summary>
    /// <param name="bytes">The bytes that it wants.</param>
    /// <param name="kind">What it wants them for.</param>
    /// <param name="held">The bytes that it has, and those that all connections have.</param>
    /// <param name="isNext">Whether no other connection is ahead of it.</param>
    public bool Admits(long bytes, ResponseKind kind, (long Own, long All) held, bool isNext)
    {
        var own = held.Own + bytes;
        var all = held.All + bytes;
        if (kind is ResponseKind.Write or ResponseKind.AppliedWrite && own <= TotalBytes / 8)
        {
            return all <= TotalBytes;
        }

        if (own <= TotalBytes / 32)
        {
            return all <= TotalBytes / 8 * 7;
        }

        if (bytes <= PieceBytes)
        {
            return own <= TotalBytes / 16 * 9 && all <= TotalBytes / 4 * 3;
        }

        if (own <= TotalBytes / 16)
        {
            return all <= TotalBytes / 8 * 5;
        }

        return isNext && !HasItsShare(held.Own) && all <= TotalBytes / 8 * 3;
    }

    /// <summary>Whether a connection with these bytes waits for itself, and not for others.</summary>
    public bool HasItsShare(long ownBytes) => ownBytes >= TotalBytes / 4;

    /// <summary>Returns what a response counts as. A huge one fits once, and not twice.</summary>
    public long ChargeOf(long sizeBytes) => Math.Min(sizeBytes, TotalBytes / 4);

    /// <summary>Whether stalled connections must be closed.</summary>
    /// <param name="stalledBytes">The bytes that they have.</param>
    /// <param name="allBytes">The bytes that all connections have.</param>
    /// <param name="isAnotherWaiting">Whether a connection waits that is not stalled and lacks its share.</param>
    public bool Closes(long stalledBytes, long allBytes, bool isAnotherWaiting) =>
        stalledBytes >= TotalBytes / 16 && (isAnotherWaiting || allBytes > TotalBytes);
}
