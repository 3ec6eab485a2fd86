using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a write that its caller has left behind never overwrites the next one of the client.</summary>
public sealed class UnsettledWriteTests
{
    // Created within the test, whose synchronization context it removes.
    private ThreeRegions Three => field ??= new();

    private KeyValueStore Store => Three.Store;

    public static TheoryData<string, string, bool> Pairs()
    {
        var pairs = new TheoryData<string, string, bool>();
        foreach (var first in (string[])["put", "step", "two keys", "alone", "two regions", "transaction", "range"])
        {
            foreach (var next in (string[])["put", "two regions", "transaction", "range"])
            {
                pairs.Add(first, next, true);
                pairs.Add(first, next, false);
            }
        }

        return pairs;
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task Next_write_is_the_last_one(string first, string next, bool isCanceled)
    {
        await Store.WriteAsync(Put("a", "0"), Put("y", "0"));

        // While an earlier command is unanswered, its session accepts a late copy of all later ones.
        var open = new TaskCompletionSource();
        Three.Regions.AnswerDelay = open.Task;
        var earlier = Store.PutAsync("c", "0").AsTask();
        Three.Regions.AnswerDelay = Task.CompletedTask;
        var delayed = DelayChangesOfA();
        using var cancellation = new CancellationTokenSource();
        var left = WriteAsync(first, "old", cancellation.Token);
        if (isCanceled)
        {
            cancellation.Cancel();
        }
        else
        {
            Three.Step(9000);
        }

        Assert.NotNull(await Record.ExceptionAsync(() => left));
        Three.Regions.Refuse = _ => null;
        var writing = WriteAsync(next, "new", default);
        for (var second = 0; second < 8 && !writing.IsCompleted; second++)
        {
            Three.Step(200);
            Three.Pass(1);
        }

        Assert.True(writing.IsCompletedSuccessfully, $"{writing.Exception}");
        Three.Step(200);
        Three.Regions.Apply(0, delayed[0]);

        Assert.Equal(next == "range" ? null : "new", (await Store.GetAsync("a"))?.Value.ToString());
        open.SetResult();
        await earlier;
    }

    [Fact]
    public async Task Late_copy_has_no_effect_after_the_key_has_left_and_returned()
    {
        await Store.PutAsync("a", "0");
        var delayed = DelayChangesOfA();
        var left = Store.PutAsync("a", "old").AsTask();
        Three.Step(6000);
        Assert.Equal(RequestOutcome.Unknown, (await Assert.ThrowsAsync<RaftException>(() => left)).Outcome);
        Three.Regions.Refuse = _ => null;

        Three.Regions.Move(0, 1, "a", "h");
        await Store.GetAsync("a");
        await Store.PutAsync("a", "new");
        Three.Regions.Move(1, 0, "a", "h");
        Three.Regions.Apply(0, delayed[0]);

        Assert.Equal("a=new", await Three.ListAsync());
    }

    [Fact]
    public async Task Only_writes_of_the_same_key_wait_and_they_fail_without_an_effect()
    {
        await Store.WriteAsync(Put("a", "0"), Put("b", "0"));
        DelayChangesOfA();
        using var cancellation = new CancellationTokenSource();
        var left = WriteAsync("alone", "old", cancellation.Token);
        cancellation.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left);
        Three.Regions.Refuse = _ => null;
        Three.Delay(TransactionStepKind.Forget);

        var same = Store.PutAsync("a", "new").AsTask();
        Assert.True(Store.WriteAsync(Check("a"), Put("c", "1")).AsTask().IsCompletedSuccessfully);
        Three.Step(6000);

        Assert.Equal(RequestOutcome.NotApplied, (await Assert.ThrowsAsync<RaftException>(() => same)).Outcome);
        await Store.PutAsync("a", "again");
        Assert.Equal("a=again b=0 c=1", await Three.ListAsync());
    }

    [Fact]
    public async Task Unavailable_region_leaves_a_limited_number_of_commands()
    {
        await Store.PutAsync("a", "0");
        Three.Regions.Refuse = _ => new RaftException(RaftErrorCode.Stopped, RequestOutcome.Unknown, "no answer");
        var unknown = 0;
        for (var i = 0; i < 300; i++)
        {
            var failure = await Assert.ThrowsAsync<RaftException>(() => Store.PutAsync($"a{i}", "1").AsTask());
            unknown += failure.Outcome == RequestOutcome.Unknown ? 1 : 0;
        }

        Three.Regions.Refuse = _ => null;
        await Store.PutAsync("b", "1");

        Assert.Equal(256, unknown);
    }

    // The network keeps these commands, so their caller gets no answer and retries.
    private List<byte[]> DelayChangesOfA()
    {
        var delayed = new List<byte[]>();
        Three.Regions.Refuse = command =>
        {
            var operations = RegionFormat.OperationsOf(command) ?? [];
            if (!operations.Exists(one => one.IsChange && one.Keys.Contains("a"u8)))
            {
                return null;
            }

            delayed.Add(command.ToArray());
            return new RaftException(RaftErrorCode.ConnectionLost, RequestOutcome.Unknown, "no answer");
        };
        return delayed;
    }

    private Task WriteAsync(string kind, string value, CancellationToken cancellation) => kind switch
    {
        "put" => Store.PutAsync("a", value, cancellation).AsTask(),
        "step" => Store.WriteAsync([Put("a", value).KeepExpiry()], cancellation).AsTask(),
        "two keys" => Store.WriteAsync([Put("a", value), Put("b", value)], cancellation).AsTask(),

        // So many operations share no batch, which would continue without its caller.
        "alone" => Store.WriteAsync([.. Enumerable.Repeat(Put("a", value), 40), Put("b", value)], cancellation)
            .AsTask(),
        "two regions" => Store.WriteAsync([Put("a", value), Put($"y/{value}", value)], cancellation).AsTask(),
        "range" => Store.DeletePrefixAsync("a", cancellation).AsTask(),
        _ => Store.TransactAsync(
            async transaction =>
            {
                await transaction.CountAsync($"z/{value}");
                transaction.Put("a", value);
            },
            TimeSpan.FromMinutes(1),
            cancellation),
    };
}
