using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Server.Gateways.Registry;

namespace Sampan.Server.Gateways.Tests;

/// <summary>A registry whose keys a test changes.</summary>
internal sealed class FakeRegistry : IRegistrySource
{
    private readonly Channel<IReadOnlyList<RegistryChange>> _changes =
        Channel.CreateUnbounded<IReadOnlyList<RegistryChange>>();

    /// <summary>
    /// Returns a follower that has read these instances of services, as in
    /// <c>orders http://10.0.0.7:80 #tag =weight</c>.
    /// </summary>
    public static async Task<RegistryFollower> FollowAsync(params string[] instances)
    {
        var registry = new FakeRegistry();
        registry.Change([.. instances.Select(instance => instance.Split(' ')).Select(
            parts => ($"services/{parts[0]}/{parts[1]}", RecordOf(parts[1..])))]);
        var follower = new RegistryFollower(registry, "/sampan", TimeProvider.System, NullLogger.Instance);
        follower.Start();
        await follower.HasRead;
        return follower;
    }

    /// <summary>Changes keys at once. Null deletes one.</summary>
    public void Change(params (string Key, string? Value)[] changes) => _changes.Writer.TryWrite(
        [.. changes.Select(change => new RegistryChange(
            $"/sampan/{change.Key}",
            change.Value is null ? (ReadOnlyMemory<byte>?)null : Encoding.UTF8.GetBytes(change.Value)))]);

    public Task<IReadOnlyList<RegistryChange>> ReadNextAsync(CancellationToken cancellation) =>
        _changes.Reader.ReadAsync(cancellation).AsTask();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static string RecordOf(string[] parts)
    {
        var uris = parts.Where(part => part[0] is not ('#' or '='))
            .Select(uri => $"\"{new Uri(uri).Scheme}\":\"{uri}\"");
        var tags = parts.Where(part => part[0] == '#').Select(tag => $"\"{tag[1..]}\"");
        var weight = parts.FirstOrDefault(part => part[0] == '=')?[1..] ?? "null";
        return $$$"""
            {"uris":{ {{{string.Join(',', uris)}}} },
            "consul":{"id":"a","tags":[{{{string.Join(',', tags)}}}],"weight":{{{weight}}}}}
            """;
    }
}
