using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Sampan.Secrets;

/// <summary>
/// JSON Web Encryption (RFC 7516) in its JSON form. Each value has a random AES-256-GCM key, which is encrypted with
/// RSA-OAEP-256 for each reader. The <c>kid</c> of a recipient is the reader's fingerprint.
/// </summary>
internal static class Jwe
{
    private const string KeyAlgorithm = "RSA-OAEP-256", ContentAlgorithm = "A256GCM";
    private const int KeyBytes = 32, NonceBytes = 12, TagBytes = 16;

    /// <summary>Encrypts a value. Returns one line of JSON.</summary>
    /// <param name="plain">The value.</param>
    /// <param name="aad">Names the place of the value, so that a copy in another place is refused. Not secret.</param>
    /// <param name="readers">The readers that can decrypt the value; at least one.</param>
    public static string Encrypt(ReadOnlySpan<byte> plain, string aad, IReadOnlyList<SecretReader> readers)
    {
        ArgumentOutOfRangeException.ThrowIfZero(readers.Count, nameof(readers));
        SecretReader.Validate(readers);
        var header = Encode($$"""{"alg":"{{KeyAlgorithm}}","enc":"{{ContentAlgorithm}}"}""");
        var (key, nonce) = (RandomNumberGenerator.GetBytes(KeyBytes), RandomNumberGenerator.GetBytes(NonceBytes));
        var (ciphertext, tag) = (new byte[plain.Length], new byte[TagBytes]);
        using var aes = new AesGcm(key, TagBytes);
        aes.Encrypt(nonce, plain, ciphertext, tag, Authenticated(header, aad));

        // All values are Base64url or hexadecimal, so none needs an escape.
        var recipients = string.Join(',', readers.Select(reader =>
            $$"""{"header":{"kid":"{{reader.Fingerprint}}"},"encrypted_key":"{{Encode(reader.Wrap(key))}}"}"""));
        CryptographicOperations.ZeroMemory(key);
        return $$"""{"protected":"{{header}}","recipients":[{{recipients}}],"aad":"{{Encode(aad)}}","iv":"""
            + $$"""
                "{{Encode(nonce)}}","ciphertext":"{{Encode(ciphertext)}}","tag":"{{Encode(tag)}}"}
                """;
    }

    /// <summary>
    /// Decrypts a value. Returns null if the text is malformed or changed, has another <paramref name="aad"/>, or is
    /// not for this key. The cases are not distinguished, as section 11.5 of the RFC requires.
    /// </summary>
    public static byte[]? Decrypt(string json, string aad, PrivateKey key) => Parse(json, root =>
    {
        if (!root.GetProperty("aad").ValueEquals(Encode(aad)))
        {
            return null;
        }

        // Other libraries may omit the kid or choose their own. Then each recipient is tried.
        return RecipientsOf(root)
            .Where(recipient => recipient.IsSupported)
            .OrderByDescending(recipient => string.Equals(recipient.Id, key.Fingerprint, StringComparison.Ordinal))
            .Select(recipient => Open(root, aad, key.Unwrap(recipient.EncryptedKey)))
            .FirstOrDefault(plain => plain is not null);
    });

    /// <summary>
    /// Returns the fingerprints of the readers that a value names, or nothing if it is malformed. They are not
    /// authenticated: use them for advice, not to decide whether a key may be trusted.
    /// </summary>
    public static IReadOnlyList<string> FingerprintsOf(string json) =>
        Parse(json, root => RecipientsOf(root).Select(recipient => recipient.Id).OfType<string>().ToList()) ?? [];

    /// <summary>Whether a value has this <paramref name="aad"/> and all parts that decryption needs.</summary>
    public static bool IsWellFormed(string json, string aad) => Parse(json, root =>
        root.GetProperty("aad").ValueEquals(Encode(aad)) && RecipientsOf(root).Any(recipient => recipient.IsSupported)
        && Decode(root, "iv").Length == NonceBytes && Decode(root, "tag").Length == TagBytes
            ? Decode(root, "ciphertext")
            : null) is not null;

    private static byte[]? Open(JsonElement root, string aad, byte[]? unwrapped)
    {
        // With a random key in the place of a wrong one, both failures take the same path.
        var key = unwrapped is { Length: KeyBytes } ? unwrapped : RandomNumberGenerator.GetBytes(KeyBytes);
        try
        {
            var ciphertext = Decode(root, "ciphertext");
            var plain = new byte[ciphertext.Length];
            using var aes = new AesGcm(key, TagBytes);
            var authenticated = Authenticated(root.GetProperty("protected").GetString(), aad);
            aes.Decrypt(Decode(root, "iv"), ciphertext, Decode(root, "tag"), plain, authenticated);
            return plain;
        }
        catch (CryptographicException)
        {
            return null;
        }
        finally
        {
            CryptographicOperations.ZeroMemory(key);
        }
    }

    private static IEnumerable<(string? Id, bool IsSupported, byte[] EncryptedKey)> RecipientsOf(JsonElement root)
    {
        using var shared = JsonDocument.Parse(Decode(root, "protected"));

        // In the flattened form, the members of the only recipient are at the top level.
        var all = root.TryGetProperty("recipients", out var list)
            ? list.EnumerateArray().Take(SecretLimits.ReadersMax)
            : [root];
        foreach (var recipient in all)
        {
            // The RFC forbids a name in more than one of the three headers. ToDictionary throws for it.
            var header = shared.RootElement.EnumerateObject()
                .Concat(MembersOf(root, "unprotected")).Concat(MembersOf(recipient, "header"))
                .ToDictionary(member => member.Name, member => member.Value.ToString(), StringComparer.Ordinal);
            var isSupported = header.GetValueOrDefault("alg") is KeyAlgorithm
                && header.GetValueOrDefault("enc") is ContentAlgorithm
                && !header.ContainsKey("zip") && !header.ContainsKey("crit");
            yield return (header.GetValueOrDefault("kid"), isSupported, Decode(recipient, "encrypted_key"));
        }
    }

    private static T? Parse<T>(string json, Func<JsonElement, T?> read)
        where T : class
    {
        try
        {
            using var parsed = JsonDocument.Parse(json, new JsonDocumentOptions { AllowDuplicateProperties = false });
            return read(parsed.RootElement);
        }
        catch (Exception exception) when (exception is JsonException or FormatException or ArgumentException
            or InvalidOperationException or KeyNotFoundException)
        {
            return null;
        }
    }

    private static JsonProperty[] MembersOf(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out var found) ? [.. found.EnumerateObject()] : [];

    private static byte[] Authenticated(string? header, string aad) =>
        Encoding.ASCII.GetBytes($"{header}.{Encode(aad)}");

    private static byte[] Decode(JsonElement parent, string name) =>
        Base64Url.DecodeFromChars(parent.GetProperty(name).GetString());

    private static string Encode(string text) => Encode(Encoding.UTF8.GetBytes(text));

    private static string Encode(byte[] bytes) => Base64Url.EncodeToString(bytes);
}
