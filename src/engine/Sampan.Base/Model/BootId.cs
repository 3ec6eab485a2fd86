namespace Sampan.Model;

/// <summary>
/// 64 random bits per process start. They distinguish answers to this process run of a store from answers to an earlier
/// one.
/// </summary>
public readonly record struct BootId(ulong Value)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Value:x16}";
}
