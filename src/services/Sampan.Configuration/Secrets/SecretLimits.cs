namespace Sampan.Secrets;

/// <summary>The limits of encrypted values and their keys.</summary>
internal static class SecretLimits
{
    /// <summary>The number of readers. Each one makes every value longer.</summary>
    public const int ReadersMax = 16;

    /// <summary>The size of a value before it is encrypted.</summary>
    public const int ValueBytesMax = 64 * 1024;

    /// <summary>The smallest RSA key that RFC 7518 allows.</summary>
    public const int KeyBitsMin = 2048;

    /// <summary>The largest RSA key. A key of twice the size takes eight times as long to decrypt.</summary>
    public const int KeyBitsMax = 8192;
}
