using Sampan.Documents;
using Sampan.Secrets;

namespace Sampan.Cli.Config;

/// <summary>A document of a running cluster, for one run of <c>sampan config</c>.</summary>
internal sealed record ConfigDocument(
    string Name,
    EtcdConnection Connection,
    DocumentReader Reader,
    DocumentPublisher Publisher,
    TimeProvider Time,
    TextWriter Output,
    TextWriter Error,
    CancellationToken Cancellation)
{
    // Running instances answer within milliseconds. One that is paused must not hold the command.
    private static readonly TimeSpan _answerTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Writes a line for the administrator.</summary>
    public Task SayAsync(string line) => Running.WriteLineAsync(Output, PlainText.Line(line));

    /// <summary>Writes a warning to standard error.</summary>
    public Task WarnAsync(string line) =>
        Running.WriteLineAsync(Error, $"{Running.Prefix}warning: {PlainText.Line(line)}");

    /// <summary>Writes a sentence that ends with the names of the readers. Warns if there is only one.</summary>
    public async Task SayReadersAsync(string beginning, IReadOnlyList<SecretReader> readers)
    {
        var names = readers.Select(reader => reader.Name).Order(StringComparer.Ordinal).DefaultIfEmpty("none");
        await SayAsync($"{beginning} {string.Join(", ", names)}.");
        if (readers is [var only])
        {
            await WarnAsync($"{only.Name} is the only reader. If its private key is lost, so are the secrets.");
        }
    }

    /// <summary>Reads the private key, if a path is given.</summary>
    public async Task<PrivateKey?> LoadKeyAsync(string? path)
    {
        var key = path is null ? null : PrivateKey.Load(path);
        if (key?.Warning is { } warning)
        {
            await WarnAsync(warning);
        }

        return key;
    }

    /// <summary>Warns of the secrets that a rollback or an import has brought back for a removed reader.</summary>
    public async Task WarnOfRemovedReadersAsync(IEnumerable<string> secrets)
    {
        foreach (var name in secrets)
        {
            await WarnAsync($"A removed reader can decrypt {name}, so change this secret.");
        }
    }

    /// <summary>Reports that a release is for all instances, and how many of them use it.</summary>
    /// <exception cref="PublishException">An instance has rejected the release.</exception>
    public async Task ReportAsync(int release)
    {
        using var limit = new CancellationTokenSource(_answerTimeout, Time);
        var instances = await Reader.WaitForAsync(release, limit.Token, Cancellation);
        var users = instances.Count(instance => instance.Uses(Name, release));
        var isFinal = instances.All(instance => instance.Uses(Name, release) || instance.Rejects(Name, release));
        await SayAsync(
            $"Release {release} of {Name} is for all instances"
            + (instances.Count == 0 ? "." : $"; {users} of {instances.Count} use it{(isFinal ? "." : " so far.")}"));
        if (instances.FirstOrDefault(instance => instance.Rejects(Name, release)) is { } refusing)
        {
            var reason = refusing.Record.Rejected[Name].Reason;
            var isFirst = (await Reader.ReadReleaseAsync(release, Cancellation)).Base == 0;
            throw new PublishException(
                $"{PlainText.Name(refusing.Instance)} has rejected the release: "
                + $"{PlainText.Line(reason)} "
                + (reason.EndsWith(SecretValue.Unreadable, StringComparison.Ordinal)
                    ? $"Its SecretKeyFile must be the key of a reader; see `sampan config readers list {Name}`."
                    : isFirst ? $"`sampan config set {Name} NAME=VALUE` corrects it."
                    : $"`sampan config rollback {Name}` returns to the previous one."));
        }
    }
}
