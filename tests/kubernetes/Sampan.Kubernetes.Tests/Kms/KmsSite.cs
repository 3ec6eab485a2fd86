using System.CommandLine;
using System.Runtime.Versioning;
using Sampan.Cli.Commands;
using Sampan.Kubernetes.Kms;
using Sampan.Secrets;
using Sampan.TestClusters;

namespace Sampan.Kubernetes.Tests.Kms;

/// <summary>The key files and the key prefix of one test. Commands and plug-ins run in this process.</summary>
[SupportedOSPlatform("linux")]
internal sealed class KmsSite : IDisposable
{
    private readonly EtcdClientOptions _options;

    public KmsSite(Cluster cluster, string? root = null, string? user = null)
    {
        ReaderFiles.Write(Folder);
        (Cluster, Root) = (cluster, root ?? $"/{Path.GetFileName(Folder)}");
        _options = new EtcdClientOptions
        {
            Endpoints = [$"{cluster.Addresses[0]}"],
            Root = Root,
            RequestTimeout = TimeSpan.FromMinutes(1),
        };
        Connection = new(user is null ? _options : _options with { UserName = user, Password = "secret" });
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("sampan-kms").FullName;

    public Cluster Cluster { get; }

    public string Root { get; }

    public EtcdConnection Connection { get; }

    /// <summary>Creates a site with the readers node1 and recovery.</summary>
    public static async Task<KmsSite> CreateAsync(SharedClusters clusters, ServerKind kind = ServerKind.Sampan)
    {
        var site = new KmsSite(await clusters.GetAsync(kind));
        await site.SucceedAsync("create ~/node1.pub ~/recovery.pub");
        return site;
    }

    /// <summary>Runs <c>sampan kms</c>. In the command and in its output, a tilde stands for the folder.</summary>
    public async Task<(int Code, string Said)> RunAsync(string command, CancellationToken stop = default)
    {
        await using var said = new StringWriter();
        var words = command.Split(' ').Select(word => word.Replace("~", Folder, StringComparison.Ordinal));
        var code = await SampanCommand.RunAsync(
            ["kms", .. words, "--endpoints", $"{Cluster.Addresses[0]}", "--root", Root],
            new InvocationConfiguration { Output = said, Error = said, ProcessTerminationTimeout = null },
            stop);
        return (code, said.ToString().Replace(Folder, "~", StringComparison.Ordinal));
    }

    public async Task<string> SucceedAsync(string command)
    {
        var (code, said) = await RunAsync(command);
        Assert.True(code == 0, said);
        return said;
    }

    public Task<KmsRecords> ReadAsync() => KmsRecords.ReadAsync(Connection, CancellationToken.None);

    public async Task<string> RotateAsync() => (await new KmsEditor(Connection).RotateAsync(CancellationToken.None)).Id;

    public PrivateKey KeyOf(string reader) => PrivateKey.Load($"{Folder}/{reader}.key");

    /// <summary>Starts a plug-in that connects to another address, and does not wait for it.</summary>
    public RunningPlugin Start(string reader, string endpoint) => new(
        _options with { Endpoints = [endpoint], RequestTimeout = TimeSpan.FromMilliseconds(100) },
        KeyOf(reader),
        $"{Folder}/{reader}.sock");

    public async Task<RunningPlugin> ServeAsync(string reader)
    {
        var plugin = new RunningPlugin(_options, KeyOf(reader), $"{Folder}/{reader}.sock");
        await plugin.LoggedAsync("answers the API server");
        return plugin;
    }

    /// <summary>Waits until a value below a prefix contains a text. With null, waits until there is no key.</summary>
    public async Task UntilAsync(string prefix, string? text)
    {
        await using var cache = new KeyRangeCache(Connection, EtcdRange.Prefix($"{Root}/{prefix}"));
        while (true)
        {
            var values = (await cache.ReadNextAsync(CancellationToken.None)).Keys.All.Values;
            if (text is null ? !values.Any() : values.Any(key => key.Text.Contains(text, StringComparison.Ordinal)))
            {
                return;
            }
        }
    }

    public void Dispose()
    {
        Connection.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
