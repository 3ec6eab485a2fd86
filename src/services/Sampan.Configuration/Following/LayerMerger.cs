using Microsoft.Extensions.Logging;
using Sampan.Documents;
using Sampan.Secrets;

namespace Sampan.Following;

/// <summary>Merges the layers of an instance, and decrypts their secrets in memory. One thread at a time.</summary>
/// <remarks>
/// A service must be able to decrypt all secrets of its own document. In its other documents, secrets for other readers
/// are omitted. Otherwise, one secret in a shared document would stop every service that does not need the secret.
/// </remarks>
internal sealed class LayerMerger : IDisposable
{
    private const string Setting = nameof(SampanConfigurationOptions.SecretKeyFile);

    private readonly SampanConfigurationOptions _options;
    private readonly PrivateKey? _key;

    // The results of the last merge. A release is merged several times, and the next one has mostly the same secrets.
    private Dictionary<(string Document, string Name, string Stored), string?> _known = [];

    /// <summary>Reads the private key, if the options name one.</summary>
    /// <exception cref="ArgumentException">The key file cannot be used.</exception>
    public LayerMerger(SampanConfigurationOptions options, ILogger logger)
    {
        _options = options;
        try
        {
            _key = options.SecretKeyFile is { } path ? PrivateKey.Load(path) : null;
        }
        catch (SecretException exception)
        {
            throw Wrong(Setting, $"wrong: {exception.Message}");
        }

        if (_key?.Warning is { } warning)
        {
            Log.KeyFileExposed(logger, warning);
        }
    }

    /// <summary>Returns the values of the layers. Later layers override earlier ones.</summary>
    public MergedValues Merge(IReadOnlyList<LayerValues> layers)
    {
        Decrypt([.. _options.Documents.SelectMany((document, i) => SecretValue.AllOf(document, layers[i].Values))]);
        var merged = new MergedValues();
        for (var i = 0; i < layers.Count; i++)
        {
            // The layers after the documents are existing etcd keys, which have no secrets.
            var document = _options.Documents.ElementAtOrDefault(i);
            foreach (var (name, value) in layers[i].Values)
            {
                if (document is null || !SecretValue.IsSecret(value))
                {
                    merged.Values[name] = value;
                }
                else if (_known.GetValueOrDefault((document, name, value)) is { } plain)
                {
                    merged.Values[name] = plain;
                    merged.Decrypted.Add(name);
                }
                else if (!IsOwn(document)
                    && (_key is null || new SecretValue(document, name, value).Excludes(_key.Fingerprint)))
                {
                    merged.Omitted.Add(name);
                }
                else
                {
                    merged.Unreadable.Add((document, name));
                }
            }
        }

        return merged;
    }

    /// <summary>
    /// Fails if the key is the reason why secrets of the main releases cannot be decrypted. Such an instance may not
    /// start with older values: it would be ready, and a rolling update would replace all instances that work.
    /// </summary>
    /// <exception cref="ArgumentException">The key is missing, or is not that of a reader.</exception>
    public async Task CheckKeyAsync(
        IReadOnlyList<LayerValues> main, EtcdConnection connection, CancellationToken cancellation)
    {
        var merged = Merge(main);
        var own = merged.Unreadable.Select(secret => secret.Document).FirstOrDefault(IsOwn);
        var isUseless = _key is not null && merged.Decrypted.Count == 0
            && merged.Omitted.Count + merged.Unreadable.Count > 0;
        if (own is null && !isUseless)
        {
            return;
        }

        if (_key is null)
        {
            throw Wrong(
                Setting, $"not set, but the document {own} has secrets; set it to the private key of a reader.");
        }

        var documents = own is null ? _options.Documents : [own];
        foreach (var document in documents)
        {
            var readers = await new DocumentReader(connection, document).ReadReadersAsync(cancellation)
                .ConfigureAwait(false);
            if (readers.Any(reader => string.Equals(reader.Fingerprint, _key.Fingerprint, StringComparison.Ordinal)))
            {
                return;
            }
        }

        throw Wrong(
            Setting,
            $"\"{_options.SecretKeyFile}\", but its key {_key.Fingerprint} belongs to no reader of "
            + $"{string.Join(" or ", documents)}; see `sampan config readers list {documents[^1]}`.");
    }

    /// <summary>Returns the error for a last-good file whose secrets this instance needs and cannot decrypt.</summary>
    public ArgumentException CannotRestore(string mistake) => Wrong(
        Setting,
        $"{(_key is null ? "not set" : $"\"{_options.SecretKeyFile}\"")}, so the last-good file cannot be used: "
        + mistake);

    /// <inheritdoc/>
    public void Dispose() => _key?.Dispose();

    private static ArgumentException Wrong(string setting, string problem) => new($"{setting} is {problem}", setting);

    private bool IsOwn(string document) => string.Equals(
        document,
        _options.Documents.Contains(_options.ServiceName) ? _options.ServiceName : _options.Documents[^1],
        StringComparison.Ordinal);

    private void Decrypt(List<SecretValue> secrets)
    {
        if (_key is not { } key)
        {
            return;
        }

        var plain = new string?[secrets.Count];
#pragma warning disable RS0030 // Each secret costs milliseconds of CPU time, and the application's start waits for all.
        Parallel.For(0, secrets.Count, i =>
            plain[i] = _known.TryGetValue(secrets[i].Identity, out var known) ? known : secrets[i].Decrypt(key));
#pragma warning restore RS0030
        _known = secrets.Zip(plain).ToDictionary(pair => pair.First.Identity, pair => pair.Second);
    }
}
