using System.Globalization;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;

namespace Sampan.Lives.Tests.Loads;

/// <summary>
/// Counts the statements of each account in a key, and sends each statement with the write that counts it. So the
/// messages of an account are exactly 1, 2, 3 and so on, up to its count (I-108).
/// </summary>
internal sealed class Statements(World world, Cluster cluster) : Load
{
    private static readonly string[] _names = ["statements", "copies"];
    private static readonly Bytes[] _accounts = [.. Transfers.Accounts.Select(account => (Bytes)$"{account}/count")];

    public Messages[] Topics { get; } = [.. _names.Select(name => new Messages(world, cluster, name, partitions: 3))];

    protected override async Task<long> WriteAsync(Clients member, int number)
    {
        var accounts = world.Shuffle(_accounts)[..world.Choose([1, 1, 2, 3])];
        var isRefused = world.Random.Chance(1, 8);
        var failure = await Record.ExceptionAsync(() => member.Keys.TransactAsync(async keys =>
        {
            foreach (var account in accounts)
            {
                var count = NumberOf((await keys.GetAsync(account))?.Value) + 1;
                keys.Put(account, $"{count}");
                Array.ForEach(_names, topic => keys.Send(topic, account, $"{count} {number}"));
            }

            var check = KeyWrite.Check($"{world.Choose(["account/", "z"])}absent");
            keys.Write(isRefused ? check.IfPresent() : check.IfAbsent());
        }));
        RefusedException.Unless(failure is not KeyConditionException, "the write was meant to fail");
        return failure is null ? 0 : throw failure;
    }

    protected override async Task<Dictionary<int, long>> ReadAsync(Clients member)
    {
        var found = new Dictionary<int, long>();
        foreach (var topic in Topics)
        {
            var before = await member.Keys.GetAsync(_accounts);
            var messages = (await topic.ListAsync(member))
                .ToLookup(one => new Bytes(one.Key!.Value), one => $"{new Bytes(one.Value!.Value)}".Split(' '));
            var after = await member.Keys.GetAsync(_accounts);
            foreach (var (i, account) in _accounts.Index())
            {
                int[] counts = [.. messages[account].Select(words => NumberOf(words[0]))];
                Assert.Equal(Enumerable.Range(1, counts.Length), counts);
                Assert.True(counts.Length <= NumberOf(after[i]?.Value), $"{account} has a message without its write.");
                RefusedException.Unless(counts.Length >= NumberOf(before[i]?.Value), $"{account} lacks a message");
                messages[account].ToList().ForEach(words => found[NumberOf(words[1])] = 0);
            }
        }

        return found;
    }

    private static int NumberOf(Bytes? text) => int.Parse($"{text ?? "0"}", CultureInfo.InvariantCulture);
}
