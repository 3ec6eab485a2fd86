using System.Runtime.Versioning;
using Google.Protobuf;
using Sampan.Cli.Commands;
using Sampan.Kubernetes.Kms;
using Sampan.Protocol.Etcd;
using Sampan.Secrets;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Kubernetes.Tests.Kms;

/// <summary>Purpose: the commands keep every key readable for exactly the readers, and refuse bad input.</summary>
[SupportedOSPlatform("linux")]
[Trait("Level", "Slow")]
public sealed class KmsCommandTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string Serve = "serve --private-key ~/node1.key --socket ";
    private const string Recovery = " --private-key ~/recovery.key";
    private const string LongName = "a23456789012345678901234567890123456789012345678901234567890";

    [Theory]
    [InlineData("create ~/node2.pub", "already has a key for node1, recovery")]
    [InlineData("serve --socket ~/s --private-key ~/node2.key", "belongs to none of the readers (node1, recovery)")]
    [InlineData("serve --socket ~/s --private-key ~/node1.pub", "is a public key, but the private key is needed")]
    [InlineData(Serve + "~/empty", "~/empty (--socket): the path exists and is not a socket")]
    [InlineData(Serve + "~/link", "is not a socket")]
    [InlineData(Serve + "~", "is not a socket")]
    [InlineData(Serve + "~/no/s", "its directory does not exist")]
    [InlineData(Serve + "unix://~/s", "without unix://")]
    [InlineData(Serve + "@~/s", "abstract socket")]
    [InlineData(Serve + "~/" + LongName + LongName, "at most 107 bytes")]
    [InlineData(Serve + "~/s --listen-metrics-address x", "--listen-metrics-address is 'x'")]
    [InlineData("readers add ~/node2.pub", "See `sampan kms readers add --help`")]
    [InlineData("readers list --key ~/node1.key", "--cert")]
    [InlineData("readers add ~/node2.pub --private-key ~/node2.key", "belongs to none of the readers")]
    [InlineData("readers add ~/node3.pub ~/node2.key" + Recovery, "is a private key, but a public key is needed")]
    [InlineData("readers add ~/node1.new" + Recovery, "already a reader named node1")]
    [InlineData("readers add ~/" + LongName + Recovery, "the limit is 59 characters")]
    [InlineData("readers remove node1 node9" + Recovery, "no reader 'node9'; the readers are node1, recovery")]
    [InlineData("readers remove recovery" + Recovery, "use the private key of a reader that remains")]
    public async Task Bad_input_gets_one_line_and_changes_nothing(string command, string expected)
    {
        using var site = await KmsSite.CreateAsync(clusters);
        await File.WriteAllTextAsync($"{site.Folder}/empty", string.Empty);
        File.CreateSymbolicLink($"{site.Folder}/link", "nowhere");
        File.Copy($"{site.Folder}/node2.pub", $"{site.Folder}/node1.new");
        File.Copy($"{site.Folder}/node2.pub", $"{site.Folder}/{LongName}");
        var before = await StateAsync();
        var (code, said) = await site.RunAsync(command);
        Assert.Contains(expected, Assert.Single(said.TrimEnd().Split('\n')), StringComparison.Ordinal);
        Assert.Equal(1, code);
        Assert.Equal(before, await StateAsync());

        async Task<HashSet<string>> StateAsync() =>
        [
            .. Directory.GetFileSystemEntries(site.Folder),
            .. (await site.Connection.ReadAsync(EtcdRange.Prefix(site.Root), CancellationToken.None)).All.Values
                .Select(key => $"{key.Key} {key.ModRevision}"),
        ];
    }

    [Fact]
    public async Task Commands_ask_for_create_which_succeeds_once_and_warns_about_a_single_reader()
    {
        using var site = new KmsSite(await clusters.GetAsync(ServerKind.Sampan));
        foreach (var command in (string[])["rotate", "status", "readers", "readers remove a" + Recovery, Serve + "~/s"])
        {
            var (code, said) = await site.RunAsync(command);
            Assert.True(code == 1 && said.Contains("run `sampan kms create", StringComparison.Ordinal), said);
        }

        var results = await Task.WhenAll(Enumerable.Range(1, 3).Select(i => site.RunAsync($"create ~/node{i}.pub")));
        var created = Assert.Single(results, result => result.Code == 0);
        var reader = Assert.Single((await site.ReadAsync()).Readers);
        Assert.Contains($"warning: {reader.Name} is the only reader", created.Said, StringComparison.Ordinal);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Concurrent_changes_update_more_keys_than_fit_into_a_transaction(ServerKind kind)
    {
        using var site = await KmsSite.CreateAsync(clusters, kind);
        var records = await site.ReadAsync();
        await Task.WhenAll(Enumerable.Range(0, 130).Select(_ => KmsKey.Create(records.Readers))
            .Select(key => site.Cluster.PutAsync(records.PathOfKey(key.Id), key.Sealed)));
        await Task.WhenAll(
            site.SucceedAsync("readers add ~/node2.pub" + Recovery),
            site.SucceedAsync("rotate"),
            site.SucceedAsync("readers remove node1" + Recovery),
            site.SucceedAsync("readers add ~/node3.pub" + Recovery),
            site.SucceedAsync("rotate"));

        records = await site.ReadAsync();
        Assert.Equal(("node2, node3, recovery", 134), (KmsRecords.NamesOf(records.Readers), records.Keys.Count));
        using var added = site.KeyOf("node3");
        var fingerprints = records.Readers.Select(reader => reader.Fingerprint);
        Assert.All(records.Keys, key => Assert.Equal(fingerprints, Jwe.FingerprintsOf(key.Value)));
        Assert.All(records.Keys, key => Assert.NotNull(KmsKey.Open(key.Key, key.Value, added)));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Status_counts_the_secrets_of_all_pages_by_their_protection(ServerKind kind)
    {
        using var site = await KmsSite.CreateAsync(clusters, kind);
        var status = $"status --prefix {site.Root}/secrets/";
        var elsewhere = await site.RunAsync(status);
        Assert.True(elsewhere.Code == 1 && elsewhere.Said.Contains("--etcd-prefix", StringComparison.Ordinal));
        await site.Cluster.PutAsync($"{site.Root}/namespaces/default", "k8s");
        Assert.Contains("There are no secrets below", await site.SucceedAsync(status), StringComparison.Ordinal);
        var (earlier, current) = (await site.RotateAsync(), await site.RotateAsync());
        await Task.WhenAll(Enumerable.Range(0, 101).Select(i => PutAsync($"{i}", EncryptedWith(current))));
        Assert.Contains("All secrets use the current key", await site.SucceedAsync(status), StringComparison.Ordinal);

        byte[][] others =
        [
            EncryptedWith(earlier), EncryptedWith("0123456789abcdef"), EncryptedWith("\e[2J"), [.. "k8s\0plain"u8],
            EncryptedWith(current)[..25], [.. "k8s:enc:aescbc:v1:key1:"u8], [.. "k8s:enc:kms:v2:"u8], [],
        ];
        await Task.WhenAll(others.Select((value, i) => PutAsync($"other{i}", value)));
        var (code, said) = await site.RunAsync(status);
        Assert.Equal(1, code);
        Assert.All(
            [
                $@"{current} \(current\)\W+101 ", $@"{earlier} \(earlier\)\W+1 ", @"cdef \(not in the cluster\)\W+1 ",
                @"another provider\W+4 ", @"not encrypted\W+2 ", "101 of 109", "kubectl replace", "earlier backups",
            ],
            pattern => Assert.Matches(pattern, said));

        Task PutAsync(string name, byte[] value) => site.Cluster.CallAsync<PutRequest, PutResponse>(
            new() { Key = ByteString.CopyFromUtf8($"{site.Root}/secrets/{name}"), Value = ByteString.CopyFrom(value) });

        static byte[] EncryptedWith(string id) =>
        [
            .. "k8s:enc:kms:v2:any:"u8,
            .. new EncryptedObject { KeyId = id, Annotations = { ["key.kms.sampan"] = ByteString.Empty } }
                .ToByteArray(),
        ];
    }

    [Fact]
    public async Task Wrong_records_harm_only_themselves()
    {
        using var site = await KmsSite.CreateAsync(clusters);
        var reader = (await site.ReadAsync()).Readers[0].ToJson();
        await site.Cluster.PutAsync($"{site.Root}/kms/readers/copy", reader);
        await WrongRecords.WriteAsync(
            site.Cluster,
            site.Root,
            """kms/readers/* {"format":1,"publicKey":"AAAA"}""",
            """kms/keys/000000000000* {"protected":"e30","recipients":[{}]}""");
        await site.Cluster.PutAsync($"{site.Root}/kms/current", "\e[2J");

        var rotated = await site.SucceedAsync("rotate");
        Assert.Contains("for node1, recovery.", rotated, StringComparison.Ordinal);
        var (code, added) = await site.RunAsync("readers add ~/node2.pub" + Recovery);
        Assert.True(code == 1 && added.Contains("private key: 0000", StringComparison.Ordinal), added);
        await using var plugin = await site.ServeAsync("node2");
        Assert.Equal("seed", await plugin.DecryptAsync(await plugin.EncryptAsync("seed")));
        await site.Cluster.PutAsync($"{site.Root}/namespaces/default", "k8s");
        var said = rotated + added + await site.SucceedAsync("readers")
            + await site.SucceedAsync($"status --prefix {site.Root}/secrets/")
            + string.Concat(plugin.Lines.All);
        WrongRecords.AssertPlain(said);
        Assert.DoesNotContain(WrongRecords.EndOfLongText, said);
    }

    [Theory]
    [InlineData("sampan-kms.service")]
    [InlineData("kms-pod.yaml")]
    public void The_deployed_flags_exist_and_name_the_socket_of_the_API_server(string file)
    {
        var flags = File.ReadAllText($"{RepositoryRoot.Path}/deploy/{file}").Split(' ', '\n')
            .Select(word => word.Split('=')).Where(parts => parts is [['-', '-', ..], _])
            .ToDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal);
        var serve = SampanCommand.Parse(["kms", "serve"]).CommandResult.Command;
        var known = serve.Parents.OfType<System.CommandLine.Command>().Append(serve).SelectMany(one => one.Options);
        Assert.Empty(flags.Keys.Except(known.Select(option => option.Name), StringComparer.Ordinal));
        var configuration = File.ReadAllText($"{RepositoryRoot.Path}/deploy/kms-encryption.yaml");
        Assert.Contains($"\"unix://{flags["--socket"]}\"", configuration, StringComparison.Ordinal);
    }
}
