namespace Sampan.MultiRaft.Abstractions;

/// <summary>Reads the attached files of a snapshot that is being sent (<see cref="IAttachedFiles"/>).</summary>
internal interface IAttachedSource : IDisposable
{
    /// <summary>
    /// Fills <paramref name="into"/> with bytes of a file. The arguments come from another store, so the method throws
    /// <see cref="StorageDamagedException"/> if the snapshot does not name this range, as it does for a damaged file.
    /// </summary>
    void Read(string file, long offsetBytes, Span<byte> into);
}
