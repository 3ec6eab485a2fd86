using Sampan.Secrets;

namespace Sampan.Documents;

/// <summary>The values and readers of a document while a command changes them.</summary>
/// <remarks>Invariant: each reader can decrypt each secret of a draft that is published.</remarks>
internal sealed class DocumentDraft(string document, Release main, IReadOnlyList<SecretReader> readers)
{
    /// <summary>The values as they are stored, so secrets are encrypted.</summary>
    public SortedDictionary<string, string?> Values { get; } = SettingNames.Sort(main.Values);

    /// <summary>The readers for which secrets are encrypted.</summary>
    public IReadOnlyList<SecretReader> Readers { get; private set; } = readers;

    /// <summary>The origin of the exported file that has these values; null if there is none.</summary>
    public string? Import { get; set; }

    /// <inheritdoc cref="Release.Shape"/>
    public string? Shape { get; set; } = main.Shape;

    /// <summary>The secrets among the values.</summary>
    public List<SecretValue> Secrets => SecretValue.AllOf(document, Values);

    /// <summary>The names of the secrets that are also encrypted for a reader that was removed.</summary>
    public List<string> Exposed =>
    [
        .. Secrets.Where(secret => secret.Fingerprints
                .Except(Readers.Select(reader => reader.Fingerprint), StringComparer.Ordinal).Any())
            .Select(secret => secret.Name),
    ];

    /// <summary>Returns the error for a secret in a document without readers.</summary>
    public static PublishException NoReaders(string document) => new(
        $"{document} has no readers, so no key could decrypt a secret; add them with "
        + $"`sampan config readers add {document} {document}.pub recovery.pub`.");

    /// <summary>Encrypts a value for all readers.</summary>
    public void SetSecret(string name, string value)
    {
        var stored = Readers.Count > 0
            ? SecretValue.Encrypt(document, name, value, Readers)
            : throw NoReaders(document);

        // The name is authenticated, so the stored name must have this spelling.
        Values.Remove(name);
        Values[name] = stored;
    }

    /// <summary>Replaces the readers, and encrypts all secrets for them. Without secrets, no key is needed.</summary>
    public void SetReaders(IReadOnlyList<SecretReader> next, PrivateKey? key)
    {
        SecretReader.Validate(next);
        Readers = next;
        foreach (var secret in Secrets)
        {
            if (next.Count == 0)
            {
                throw new PublishException(
                    $"The secrets of {document} need at least one reader; add another reader first, or remove the "
                    + $"secrets with `sampan config set {document} --unset NAME`.");
            }

            SetSecret(secret.Name, secret.Require(key ?? throw new PublishException(
                $"The secrets of {document} must be encrypted again; give the private key of a current reader, as "
                + "in --private-key recovery.key.")));
        }
    }

    /// <summary>Returns a reader that cannot decrypt a secret, or null.</summary>
    public SecretReader? FindExcluded(SecretValue secret) =>
        Readers.FirstOrDefault(reader => secret.Excludes(reader.Fingerprint));

    /// <summary>Checks the values that differ from those of the main release.</summary>
    /// <exception cref="PublishException">A value would expose a secret, or could not be decrypted.</exception>
    public void Validate()
    {
        foreach (var (name, value) in Values)
        {
            var before = main.Values.GetValueOrDefault(name);
            if (!string.Equals(before, value, StringComparison.Ordinal)
                && FindProblem(name, before, value) is { } problem)
            {
                throw new PublishException(
                    $"{PlainText.Name(name)} {problem}; set it with "
                    + $"`sampan config set {document} --secret {PlainText.Name(name)}`.");
            }
        }
    }

    private string? FindProblem(string name, string? before, string? value)
    {
        if (!SecretValue.IsSecret(value))
        {
            return SecretValue.IsSecret(before) ? "is a secret, and plain text can replace it only after --unset"
                : value?.StartsWith(SecretValue.Prefix, StringComparison.Ordinal) == true
                    ? $"begins with {SecretValue.Prefix}, which is reserved for secrets"
                : null;
        }

        var secret = new SecretValue(document, name, value);
        return !secret.IsInPlace ? "is a damaged secret, or was encrypted for another name or document"
            : Readers.Count == 0 ? throw NoReaders(document)
            : FindExcluded(secret) is { } reader ? $"is not encrypted for the reader {reader.Name}"
            : null;
    }
}
