namespace Sampan;

/// <summary>
/// Files in PEM format for mutual TLS between stores. When they change, new connections use the new content.
/// </summary>
/// <remarks>
/// A store accepts only stores whose certificate was issued by an authority of <see cref="Authority"/>, for server and
/// client authentication. The certificate of a store must also be valid for its address in
/// <see cref="SampanOptions.Stores"/> (subject alternative name).
/// </remarks>
public sealed record SampanCertificates
{
    private bool _isStatedNone;

    /// <summary>
    /// States that the stores connect without TLS, because only they can reach their ports. In the configuration, set
    /// <c>Certificates</c> to <c>None</c>.
    /// </summary>
    public static SampanCertificates None => new() { _isStatedNone = true };

    /// <summary>The certificate of this store, and the intermediate ones, if any.</summary>
    public string Certificate { get; set; } = string.Empty;

    /// <summary>The private key of the certificate, without a password.</summary>
    public string Key { get; set; } = string.Empty;

    /// <summary>The root certificates of the authorities that issue the stores' certificates.</summary>
    public string Authority { get; set; } = string.Empty;

    /// <summary>Whether this is <see cref="None"/>, and no code has added a file.</summary>
    internal bool IsNone => _isStatedNone && Certificate.Length == 0 && Key.Length == 0 && Authority.Length == 0;
}
