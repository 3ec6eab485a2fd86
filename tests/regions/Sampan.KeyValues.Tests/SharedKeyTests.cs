using Sampan.KeyValues.Tests.Fixture;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: sequences and locks share their keys with data, and neither destroys the other.</summary>
public sealed class SharedKeyTests
{
    // Created within the test, whose synchronization context it removes.
    private ThreeRegions Three => field ??= new();

    private KeyValueStore Store => Three.Store;

    [Theory]
    [InlineData("i/", false, 4)]
    [InlineData("i/", true, 4)]
    [InlineData("", false, 6)]
    [InlineData("", true, 6)]
    public async Task Deletion_of_a_range_keeps_sequences_but_no_other_number(string prefix, bool isAtomic, int count)
    {
        string[] sequences = ["i/a", "i/m", "i/n", "i/z" + new string('z', 4093)];
        await Store.WriteAsync(Put("a", "1"), Add("i/b", 5), Put("i/c", "x"), Put("i/y", "7"), Put("z", "1"));
        await Store.NextAsync("i/was");
        await Store.PutAsync("i/was", "data");

        // A client of version 0.4 only adds to the key.
        await Store.AddAsync("i/m", 10);
        foreach (var sequence in sequences)
        {
            await Store.NextAsync(sequence, count: 10);
        }

        // A second deletion would miss the sequences if the first one had deleted their records.
        Assert.Equal((count, 0), (await DeleteAsync(), await DeleteAsync()));

        Assert.Equal(21, await Store.AddAsync("i/m", 1));
        var numbers = await Task.WhenAll(sequences.Select(key => Store.NextAsync(key).AsTask()));
        Assert.Equal([11, 22, 11, 11], numbers);
        Assert.Equal(sequences.Length, await Store.CountAsync("i/"));

        Task<long> DeleteAsync()
        {
            var (other, end) = (Three.NewStore(), prefix.Length == 0 ? "" : "i0");
            return isAtomic
                ? other.TransactAsync(transaction => transaction.DeleteRangeAsync(prefix, end).AsTask())
                : other.DeleteRangeAsync(prefix, end).AsTask();
        }
    }

    [Fact]
    public async Task Sequence_that_the_caller_deletes_begins_again_and_is_kept_again()
    {
        await Store.NextAsync("i/a", count: 5);
        await Store.DeleteAsync("i/a");
        Assert.Equal(1, await Store.NextAsync("i/a"));

        await Store.DeletePrefixAsync("sampan-sequence/i/");
        await Store.DeletePrefixAsync("i/");
        Assert.Equal(1, await Store.NextAsync("i/a"));

        await Store.DeletePrefixAsync("i/");
        Three.Regions.Requests = 0;
        Assert.Equal((2, 1), (await Store.NextAsync("i/a"), Three.Regions.Requests));
    }

    [Theory]
    [InlineData("append", false)]
    [InlineData("append", true)]
    [InlineData("keep", false)]
    [InlineData("keep", true)]
    [InlineData("if new", true)]
    [InlineData("own time", true)]
    public async Task Data_of_another_client_does_not_expire_with_a_lock(string kind, bool isReleased)
    {
        var held = await Store.LockAsync("a");
        Three.Pass(4);
        await Three.NewStore().WriteAsync(kind switch
        {
            "append" => Append("a", "data"),
            "keep" => Put("a", "data").KeepExpiry(),
            "if new" => Put("a", "data").ExpireIfNew(TimeSpan.FromDays(1)),
            _ => Put("a", "data").ExpireAfter(TimeSpan.FromSeconds(20)),
        });

        if (isReleased)
        {
            await held.DisposeAsync();
        }

        Three.Pass(60);
        await Store.PutAsync("b", "advances the time");

        Assert.Equal(kind == "own time" ? null : "data", (await Store.GetAsync("a"))?.Value.ToString());
    }
}
