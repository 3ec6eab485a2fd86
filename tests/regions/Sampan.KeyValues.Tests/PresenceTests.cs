using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

public sealed class PresenceTests
{
    [Theory]
    [InlineData("a", "b")]
    [InlineData("a", "z")]
    [InlineData("z", "a")]
    public async Task Each_operation_needs_its_key_to_exist(string other, string key)
    {
        KeyWrite[] writes =
        [
            Put(key, "1").IfPresent(), Add(key, 1).IfPresent(), Append(key, "1").IfPresent(), Delete(key).IfPresent(),
            Check(key).IfPresent(), Add(key, 1).IfPresent().IfAtLeast(0), Add(key, 1).IfAtLeast(0).IfPresent(),
            Add(key, 1).IfPresent().IfAtMost(9), Add(key, 1).IfAtMost(9).IfPresent(),
        ];
        foreach (var write in writes)
        {
            var three = new ThreeRegions();
            Assert.Equal(1, (await three.Store.WriteAsync(Add(other, -1), write)).FailedCondition);
            await three.Store.PutAsync(key, "5", TimeSpan.FromSeconds(1));
            three.Pass(seconds: 2);
            Assert.Equal(0, (await three.Store.WriteAsync(write, Add(other, -1))).FailedCondition);
            Assert.Empty(await three.ListAsync());

            await three.Store.PutAsync(key, "5");
            Assert.True((await three.Store.WriteAsync(Add(other, -1), write)).Succeeded);
        }
    }

    [Theory]
    [InlineData("y", 0, 9, "The key \"y\" does not exist.")]
    [InlineData("z", 6, 9, "The condition on \"z\" does not hold.")]
    [InlineData("z", 0, 4, "The condition on \"z\" does not hold.")]
    [InlineData("z", 5, 5, null)]
    public async Task Transaction_tells_a_missing_key_from_a_wrong_number(string key, int min, int max, string? reason)
    {
        var three = new ThreeRegions();
        await three.Store.PutAsync("z", "5");

        var failure = await Record.ExceptionAsync(() => three.Store.TransactAsync(transaction =>
        {
            transaction.Add("a", -1);
            transaction.Write(Check(key).IfPresent().IfAtLeast(min));
            transaction.Write(Add(key, 1).IfAtMost(max).IfPresent());
            return Task.CompletedTask;
        }));

        Assert.Equal((reason, reason is null ? "a=-1 z=6" : "z=5"), (failure?.Message, await three.ListAsync()));
    }

    [Fact]
    public void No_condition_replaces_another()
    {
        Assert.Throws<InvalidOperationException>(() => Check("a").IfPresent().IfAbsent());
        Assert.Throws<InvalidOperationException>(() => Check("a").IfValue("1").IfPresent());
        Assert.Throws<InvalidOperationException>(() => Check("a").IfAtLeast(1).IfPresent().IfAtMost(2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_hold_of_version_0_4_refuses_only_writes_with_the_condition(bool joinsRequests)
    {
        var three = new ThreeRegions();
        await three.NewStore().WriteAsync(Put("a", "5"), Put("z", "5"));
        three.Regions.JoinsRequests = joinsRequests;
        three.Regions.Refuse = command => RegionFormat.SplitCommand(command).Kind == RegionCommandKind.PresenceSteps
            ? new RaftException(RaftErrorCode.UnknownCommand, RequestOutcome.NotApplied, "new formats are held back")
            : null;

        var first = three.Store.WriteAsync(Add("a", -1), Add("z", 1).IfPresent()).AsTask();
        var plain = three.Store.WriteAsync(Add("b", 1), Add("y", 1)).AsTask();
        three.Regions.RunPosted();
        var second = three.Store.WriteAsync(Add("a", -1).IfPresent(), Add("z", 1)).AsTask();
        three.Regions.RunPosted();

        Assert.True(Task.WhenAll(first, second, plain).IsCompleted);
        Assert.Equal(RequestOutcome.NotApplied, (await Assert.ThrowsAsync<RaftException>(() => first)).Outcome);
        Assert.Equal(RequestOutcome.NotApplied, (await Assert.ThrowsAsync<RaftException>(() => second)).Outcome);
        Assert.Equal("a=5 b=1 y=1 z=5", await three.ListAsync());
    }
}
