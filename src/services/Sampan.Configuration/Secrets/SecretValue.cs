using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;

namespace Sampan.Secrets;

/// <summary>A value of a document that is stored as <c>jwe:</c> and a <see cref="Jwe"/>.</summary>
internal sealed class SecretValue(string document, string name, string stored)
{
    /// <summary>The beginning of the stored text. New ordinary values may not have it.</summary>
    public const string Prefix = "jwe:";

    /// <summary>What is shown in the place of the value.</summary>
    public const string Hidden = "(secret)";

    /// <summary>Follows the name in the reason of a rejection.</summary>
    public const string Unreadable = "cannot be decrypted.";

    private const int Format = 1;

    /// <summary>The full name, such as <c>Db:Password</c>.</summary>
    public string Name => name;

    /// <summary>Equal for two values only if one key gives the same result for both.</summary>
    public (string Document, string Name, string Stored) Identity => (document, name, stored);

    /// <summary>The fingerprints of its readers. Empty if it is damaged, or another library has omitted them.</summary>
    public IReadOnlyList<string> Fingerprints =>
        field ??= [.. Jwe.FingerprintsOf(Json).Where(SecretReader.IsFingerprint)];

    /// <summary>Whether it is well-formed and names this document and name. Only a key can prove that.</summary>
    public bool IsInPlace => Jwe.IsWellFormed(Json, PlaceOf(document, name));

    private string Json => stored[Prefix.Length..];

    /// <summary>
    /// Whether a stored value is a secret. The brace is required because documents of earlier versions can have
    /// ordinary values with the prefix.
    /// </summary>
    public static bool IsSecret([NotNullWhen(true)] string? stored) =>
        stored?.StartsWith(Prefix + "{", StringComparison.Ordinal) == true;

    /// <summary>Returns the secrets among the values of a document.</summary>
    public static List<SecretValue> AllOf(string document, IEnumerable<KeyValuePair<string, string?>> values) =>
    [
        .. values.Select(value => IsSecret(value.Value) ? new SecretValue(document, value.Key, value.Value) : null)
            .OfType<SecretValue>(),
    ];

    /// <summary>Returns the text to store.</summary>
    /// <exception cref="SecretException">The value is too large.</exception>
    public static string Encrypt(string document, string name, string value, IReadOnlyList<SecretReader> readers) =>
        Encoding.UTF8.GetBytes(value) is { Length: <= SecretLimits.ValueBytesMax } plain
            ? Prefix + Jwe.Encrypt(plain, PlaceOf(document, name), readers)
            : throw TooLarge(name);

    /// <summary>Returns the error for a value above the limit.</summary>
    public static SecretException TooLarge(string name) => new(
        $"The value of {PlainText.Name(name)} is too large; a secret may have {SecretLimits.ValueBytesMax} bytes.");

    /// <summary>Whether it names its readers, and this one is not among them.</summary>
    public bool Excludes(string fingerprint) =>
        Fingerprints.Count > 0 && !Fingerprints.Contains(fingerprint, StringComparer.Ordinal);

    /// <summary>Returns the value, or null if it is changed, copied from another place, or not for this key.</summary>
    public string? Decrypt(PrivateKey key) =>
        !Excludes(key.Fingerprint) && Jwe.Decrypt(Json, PlaceOf(document, name), key) is { } plain
        && Utf8.IsValid(plain)
            ? Encoding.UTF8.GetString(plain)
            : null;

    /// <summary>Like <see cref="Decrypt"/>, for a command.</summary>
    /// <exception cref="SecretException">The value cannot be decrypted.</exception>
    public string Require(PrivateKey key) => Decrypt(key) ?? throw new SecretException(
        $"{PlainText.Name(name)} cannot be decrypted: " + (Excludes(key.Fingerprint)
            ? $"it is not encrypted for the key {key.Fingerprint}; see `sampan config readers list {document}`."
            : $"it was changed or copied; set it again with `sampan config set {document} --secret NAME`."));

    /// <summary>
    /// Returns the text that is authenticated with a value. Case does not matter in names. Only ASCII is folded,
    /// because the result must be the same in every runtime.
    /// </summary>
    public static string PlaceOf(string document, string name) => $"sampan/config/{Format}/{document}/"
        + string.Concat(name.Select(letter => char.IsAscii(letter) ? char.ToLowerInvariant(letter) : letter));
}
