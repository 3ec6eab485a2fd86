using Sampan.Composition;
using Sampan.Hosting.Tests;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport.Network;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: stores with certificates work together, and refuse all others.</summary>
public sealed class CertificateTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-certificates-").FullName;
    private readonly TestAuthority _authority = new("authority");
    private readonly Dictionary<ulong, string> _addresses = FreePorts.Take(3)
        .Select((setting, index) => (Store: (ulong)index + 1, setting.Value))
        .ToDictionary(one => one.Store, one => one.Value ?? string.Empty);

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Level", "Slow")]
    public async Task Stores_with_certificates_replicate(int count)
    {
        var stores = await Task.WhenAll(
            Enumerable.Range(1, count).Select(store => StartAsync(OptionsOf((ulong)store, count))));
        var sums = stores.Select(store => store.Group<Counter>().ProposeAsync(new Counter.Add(1)).AsTask());
        Assert.Equal(Enumerable.Range(1, count).Select(sum => (long)sum), (await Task.WhenAll(sums)).Order());
        foreach (var store in stores)
        {
            await store.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_without_certificates_does_not_take_part()
    {
        await using var one = await StartAsync(OptionsOf(1, 2));
        var options = OptionsOf(2, 2);
        options.Certificates = null;
        options.RequestTimeout = TimeSpan.FromMilliseconds(100);
        await using var two = await StartAsync(options);
        const string Reason = "requires TLS, but this store has no certificates";
        while (two.Obstacle?.Contains(Reason, StringComparison.Ordinal) != true)
        {
            await Assert.ThrowsAsync<RaftException>(
                async () => await two.Group<Counter>().ProposeAsync(new Counter.Add(1)));
        }
    }

    [Fact]
    public async Task Wrong_files_fail_the_start_before_anything_is_opened()
    {
        var options = OptionsOf(1, 2);
        _authority.Save(Path.Combine(_folder, "other"), "store-1");
        var files = options.Certificates ?? new SampanCertificates();
        files.Key = Path.Combine(_folder, "other", "key.pem");
        var failure = await Assert.ThrowsAsync<ArgumentException>(() => StartAsync(options));
        Assert.Contains($"private key in {files.Key}", failure.Message, StringComparison.Ordinal);
        Assert.Contains($"certificate in {files.Certificate}", failure.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataPath));
    }

    [Theory]
    [InlineData("store-1:7001")]
    [InlineData("192.0.2.7:7001")]
    [InlineData("0.0.0.0:7001")]
    public async Task A_port_beyond_loopback_needs_certificates_or_a_decision(string address)
    {
        var options = OptionsOf(1, 1);
        options.Stores[1] = address;
        OptionRules.CheckPort(options);
        OptionRules.CheckPort(options with { Certificates = SampanCertificates.None });

        options.Certificates = null;
        var failure = await Assert.ThrowsAsync<ArgumentException>("Certificates", () => StartAsync(options));
        Assert.Contains("set Sampan:Certificates to None", failure.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataPath));
    }

    [Theory]
    [InlineData("127.0.0.1:7001")]
    [InlineData("localhost:7001")]
    [InlineData(null)]
    public void A_store_on_loopback_or_without_a_port_needs_no_decision(string? address)
    {
        SampanOptions options = address is null ? new() : new() { Stores = { [1] = address, [2] = "store-2:7001" } };
        Assert.Null(Record.Exception(() => OptionRules.CheckPort(options)));
    }

    [Fact]
    public void Files_that_code_adds_to_None_are_not_ignored()
    {
        var options = new SampanOptions { Certificates = SampanCertificates.None };
        options.Certificates.Certificate = "none.pem";
        Assert.Throws<ArgumentException>("Certificates:Certificate", options.Validate);
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private SampanOptions OptionsOf(ulong store, int count)
    {
        var folder = Path.Combine(_folder, $"{store}");
        _authority.Save(folder, $"store-{store}");
        return new SampanOptions
        {
            Store = store,
            Stores = _addresses.Where(one => one.Key <= (ulong)count).ToDictionary(),
            Founders = [.. _addresses.Keys.Take(count)],
            DataPath = Path.Combine(folder, "data"),
            ElectionTimeout = TimeSpan.FromMilliseconds(500),
            RequestTimeout = TimeSpan.FromMinutes(1),
            Certificates = new SampanCertificates
            {
                Certificate = Path.Combine(folder, "certificate.pem"),
                Key = Path.Combine(folder, "key.pem"),
                Authority = Path.Combine(folder, "authority.pem"),
            },
        };
    }

    private static Task<SampanStore> StartAsync(SampanOptions options) =>
        SampanStore.StartAsync(options, groups => groups.AddGroup<Counter>(1).Command<Counter.Add>("add"));
}
