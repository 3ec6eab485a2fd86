using Microsoft.AspNetCore.Connections;
using Sampan.Server.Health;
using Sampan.Server.Queue;
using Sampan.Testing;

namespace Sampan.Server.Tests.Health;

/// <summary>A member reports what it runs out of.</summary>
public sealed class ShortageTests
{
    [Theory]
    [InlineData(100_000, 5000, "")]
    [InlineData(1000, 900, "")]
    [InlineData(100_000, 900, "disk_low warning")]
    [InlineData(100_000, 0, "disk_full critical")]
    public async Task Few_inodes_are_a_problem(ulong total, ulong free, string expected)
    {
        var resources = new MemberResources("a");

        await resources.NoteAsync((total, free));

        Assert.Equal(expected, string.Concat(resources.Find().Select(one => $"{one.Code} {one.SeverityName}")));
    }

    [Fact]
    public async Task Many_connections_are_a_problem_until_they_end()
    {
        var (resources, end) = (new MemberResources("a") { ConnectionsMax = 5 }, new TaskCompletionSource());
        await using var connection = new DefaultConnectionContext();
        var served = Enumerable.Range(0, 4).Select(_ => resources.CountAsync(connection, _ => end.Task)).ToArray();
        Assert.StartsWith("Member a has 4 connections", Assert.Single(resources.Find()).Text, StringComparison.Ordinal);

        end.SetResult();
        await Task.WhenAll(served);
        Assert.Empty(resources.Find());
    }

    [Fact]
    public void A_queue_that_stores_nothing_is_critical_until_a_write_succeeds()
    {
        var time = new ManualTime();
        var failures = new RecentFailures(time);
        failures.Count("KafkaStorageError", isWrite: true);
        Assert.Empty(failures.Find("a"));

        time.Advance(TimeSpan.FromSeconds(10));
        failures.Count(error: null, isWrite: false);
        failures.Count("KafkaStorageError", isWrite: true);
        Assert.Equal(Severity.Critical, Assert.Single(failures.Find("a")).Severity);

        failures.Count(error: null, isWrite: true);
        Assert.Empty(failures.Find("a"));
    }
}
