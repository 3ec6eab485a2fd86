namespace Sampan.Secrets;

/// <summary>A reader as the cluster stores it. The reader's name is the last part of the record's key.</summary>
internal sealed record ReaderRecord
{
    /// <summary>The format that this version reads and writes.</summary>
    public const int CurrentFormat = 1;

    /// <summary>The number of the format.</summary>
    public required int Format { get; init; }

    /// <summary>The RSA key as a SubjectPublicKeyInfo in Base64, like the body of a PEM file.</summary>
    public required string PublicKey { get; init; }
}
